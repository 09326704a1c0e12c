#include "importer/observe/links.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <tuple>

#include "importer/draft/keys.h"
#include "importer/draft/link_evidence.h"
#include "importer/draft/nouns.h"
#include "importer/draft/sql_text.h"

namespace holdfast::importer::observe {
namespace {

using draft::Seen;

bool is_placeholder(std::string_view value) { return value.empty() || value == "0" || value == "-1"; }

bool can_hold_ids(const draft::SourceColumn& column) {
  return column.unusable.empty() && draft::is_listed(column.sql_type, "integer text uuid bytea numeric");
}

/// The one row that stands for each account, if the table has such rows.
std::optional<std::array<Row, 2>> rows_of_accounts(const SourceTable& table, const TableActivity& activity,
                                                   const Recording& recording) {
  std::array<Row, 2> out;
  for (std::size_t account = 0; account < out.size(); ++account) {
    std::vector<const Row*> made, named;
    for (const MadeRow& each : activity.made) {
      if (each.maker != account) continue;
      made.push_back(&each.versions.back());
      const auto has_it = [&](const auto& cell) { return cell && has_name(*cell, recording.accounts[account]); };
      if (std::ranges::any_of(each.versions.back(), has_it)) named.push_back(made.back());
    }
    // An organisation that the account founds can be a later row of the same table.
    if (named.empty() && !(table.is_of_people && made.size() == 1)) return std::nullopt;
    out[account] = named.empty() ? *made.front() : *named.front();
  }
  return out;
}

std::size_t count_columns_with(const Activity& activity, const std::optional<std::string>& value) {
  std::set<Issuer> found;
  for (std::size_t table = 0; table < activity.size(); ++table) {
    for (const MadeRow& each : activity[table].made) {
      for (std::size_t at = 0; at < each.versions.back().size(); ++at) {
        if (each.versions.back()[at] == value) found.insert({table, at});
      }
    }
  }
  return found.size();
}

/// Finds the links of one column.
class ColumnLinks {
 public:
  ColumnLinks(const Source& source, const Recording& recording, const Activity& activity, const Issued& issued,
              Issuer own)
      : source_(source), recording_(recording), activity_(activity), issued_(issued), own_(own) {
    for (const MadeRow& each : activity[own.table].made) {
      for (const Row& row : each.versions) {
        if (!is_placeholder(cell_text(row, own.column))) cells_.push_back({&row, each.maker});
      }
    }
  }

  std::vector<ForeignKey> find() const {
    if (std::ranges::none_of(cells_, [this](const Cell& each) { return issuer_of(each) != nullptr; })) return {};
    const std::optional<Issuer> only = common_target(cells_);
    std::vector<ForeignKey> best;
    std::tuple<bool, std::size_t, std::ptrdiff_t> best_rank;
    for (std::size_t at = 0; at < table().columns.size(); ++at) {
      if (at == own_.column || !table().columns[at].unusable.empty()) continue;
      const auto [keys, rank] = by_kinds(at);
      // In production, ids repeat across tables. So a link keeps its kind even if the test saw only one.
      if (keys.empty() || (only && !std::get<0>(rank)) || (!best.empty() && rank <= best_rank)) continue;
      best = keys;
      best_rank = rank;
    }
    return best.empty() && only ? std::vector{key_to(*only)} : best;
  }

 private:
  struct Cell {
    const Row* row;
    std::size_t maker;
  };
  const SourceTable& table() const { return source_.tables[own_.table]; }

  const Issuer* issuer_of(const Cell& cell) const {
    const auto found = issued_.find(std::string(cell_text(*cell.row, own_.column)));
    return found == issued_.end() || found->second == own_ ? nullptr : &found->second;
  }

  ForeignKey key_to(const Issuer& target) const {
    return {.columns = {own_.column}, .target = target.table, .target_columns = {target.column}, .declared = false};
  }

  /// The column that issued one of the values, and that has or had all of them.
  std::optional<Issuer> common_target(const std::vector<Cell>& cells) const {
    std::set<Issuer> targets;
    for (const Cell& cell : cells) {
      if (const Issuer* const issuer = issuer_of(cell)) targets.insert(*issuer);
    }
    if (targets.size() != 1) return std::nullopt;
    const auto [to, id] = *targets.begin();
    std::set<std::string_view> known;
    for (const Row& row : activity_[to].earlier) known.insert(cell_text(row, id));
    // A row can be gone before the turn ends, as in a queue.
    const auto misses = std::ranges::count_if(cells, [&](const Cell& cell) {
      return issuer_of(cell) == nullptr && !known.contains(cell_text(*cell.row, own_.column));
    });
    return 4 * misses <= std::ssize(cells) ? std::optional(*targets.begin()) : std::nullopt;
  }

  /// A link for each value of the column `at`. The rank says whether names show that it is a type, then how many cells
  /// it explains, and with how few values.
  std::pair<std::vector<ForeignKey>, std::tuple<bool, std::size_t, std::ptrdiff_t>> by_kinds(std::size_t at) const {
    std::map<std::string_view, std::vector<Cell>> groups;
    for (const Cell& cell : cells_) groups[cell_text(*cell.row, at)].push_back(cell);
    const draft::Words words = draft::split_words(table().columns[at].name);
    const bool is_type = draft::is_polymorphic(table(), own_.column) &&
                         (draft::joined(words).ends_with("type") || draft::joined(words).ends_with("typeid"));
    std::vector<ForeignKey> keys;
    std::size_t explained = 0;
    bool is_named = is_type;
    for (const auto& [value, cells] : groups) {
      const std::optional<Issuer> target = is_constant(value, recording_) ? common_target(cells) : std::nullopt;
      if (!target) continue;
      const std::string& name = source_.tables[target->table].name;
      const bool names_target = draft::names_table({draft::table_noun(value)}, name) && !names_itself(name);
      const bool has_both = std::ranges::count(cells, cells.front().maker, &Cell::maker) < std::ssize(cells);
      if (!is_type && !names_target && !has_both) continue;
      is_named = is_named || names_target;
      explained += cells.size();
      keys.push_back(key_to(*target));
      keys.back().kind = {at, std::string(value)};
    }
    return {keys, {is_named, explained, -std::ssize(groups)}};
  }

  /// A "user_id" names a user, even beside a role with the value "user".
  bool names_itself(const std::string& target) const {
    const draft::Words words = draft::linked_words(table().columns[own_.column].name);
    return !words.empty() &&
           (draft::names_table({words.back()}, target) || draft::may_link_to_person(table().columns[own_.column].name));
  }

  const Source& source_;
  const Recording& recording_;
  const Activity& activity_;
  const Issued& issued_;
  Issuer own_;
  std::vector<Cell> cells_;
};

/// Anybody can write a thing's title into a row, so equal titles are no key. A "project_name" is meant as one.
bool only_shares_title(const SourceTable& table, const ForeignKey& key, const SourceTable& target) {
  const draft::SourceColumn &own = table.columns[key.columns.back()],
                            &other = target.columns[key.target_columns.back()];
  const auto is_title = [](const draft::SourceColumn& column) {
    const draft::Words words = draft::split_words(column.name);
    return !words.empty() && draft::is_listed(words.back(), "name filename title subject label slug");
  };
  const auto names_target = [&target](const std::string& word) { return draft::names_table({word}, target.name); };
  return !target.is_of_people && draft::is_listed(other.sql_type, "text bytea") && (is_title(own) || is_title(other)) &&
         std::ranges::none_of(draft::split_words(own.name), names_target);
}

Seen judge_link(const SourceTable& table, const ForeignKey& key, const TableActivity& from, const TableActivity& to) {
  std::map<Row, std::size_t> makers;
  for (const MadeRow& each : to.made) {
    for (const Row& row : each.versions) makers.emplace(cells_of(row, key.target_columns), each.maker);
  }
  Seen out = Seen::no;
  for (const MadeRow& each : from.made) {
    for (const Row& row : each.versions) {
      const auto target = uses(key, row) ? makers.find(cells_of(row, key.columns)) : makers.end();
      if (target == makers.end()) continue;
      // An app can add an account's one row of settings when somebody else first looks at it.
      if (target->second != each.maker && !table.is_unique(key.columns)) return Seen::mention;
      out = Seen::owning;
    }
  }
  return out;
}

}  // namespace

bool uses(const ForeignKey& key, const Row& row) {
  return (!key.kind || cell_text(row, key.kind->column) == key.kind->value) &&
         std::ranges::none_of(key.columns, [&row](std::size_t at) { return is_placeholder(cell_text(row, at)); });
}

Result<People> find_people(const Source& source, const Recording& recording, const Activity& activity) {
  std::optional<People> best;
  std::tuple<bool, std::size_t, bool> best_rank;
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    const SourceTable& table = source.tables[at];
    const auto rows = table.primary_key.size() == 1 ? rows_of_accounts(table, activity[at], recording) : std::nullopt;
    if (!rows || !table.unusable.empty()) continue;
    const std::tuple rank(table.is_of_people, count_columns_with(activity, (*rows)[0][table.primary_key.front()]),
                          !draft::is_linked(table, table.primary_key.front()));
    if (best && rank <= best_rank) continue;
    best = People{at, *rows};
    best_rank = rank;
  }
  if (best) return *best;
  return fail(Code::invalid, "cli.draft.people", source.name,
              fmt::format("no table got a row for {} and one for {}, each in its own step. Check that the URL names "
                          "the app's database, or name the table of accounts with --people",
                          recording.accounts[0].name, recording.accounts[1].name));
}

Issued issued_ids(const Source& source, const Recording& recording, const Activity& activity, std::size_t people) {
  constexpr std::size_t kTextBytesMin = 8, kNumberDigitsMin = 15;
  // Several tables have one value if a key is a link too, as that of a profile.
  using Rank = std::tuple<std::int64_t, bool, bool, std::size_t>;
  std::unordered_map<std::string, Rank> ranks;
  Issued out;
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    const SourceTable& table = source.tables[at];
    for (std::size_t id = 0; id < table.columns.size(); ++id) {
      if (!can_hold_ids(table.columns[id]) || !table.is_unique({id}) || draft::is_linked(table, id)) continue;
      const auto counter = std::ranges::find_if(recording.counters, [&](const Counter& each) {
        return each.table == draft::sql_name(table) && each.column == table.columns[id].name;
      });
      for (const MadeRow& each : activity[at].made) {
        const std::string value(cell_text(each.versions.back(), id));
        const bool is_number = value.find_first_not_of("0123456789") == std::string::npos;
        const bool is_counted =
            counter != recording.counters.end() && std::strtoll(value.c_str(), nullptr, 10) >= counter->start;
        if (!is_counted && value.size() < (is_number ? kNumberDigitsMin : kTextBytesMin)) continue;
        const Rank rank(is_counted ? counter->start : 0, at == people, table.primary_key == Columns{id},
                        activity[at].made.size());
        if (const auto [known, is_new] = ranks.emplace(value, rank); is_new || known->second < rank) {
          known->second = rank;
          out[value] = {at, id};
        }
      }
    }
  }
  return out;
}

void add_links(Source& source, const Recording& recording, const Activity& activity, const Issued& issued) {
  std::vector<std::vector<ForeignKey>> by_names(source.tables.size());
  for (std::size_t from = 0; from < source.tables.size(); ++from) {
    SourceTable& table = source.tables[from];
    std::vector<ForeignKey> found;
    for (std::size_t at = 0; at < table.columns.size(); ++at) {
      if (!can_hold_ids(table.columns[at]) || draft::is_linked(table, at)) continue;
      for (ForeignKey& key : ColumnLinks(source, recording, activity, issued, {from, at}).find()) {
        const SourceTable& target = source.tables[key.target];
        if (only_shares_title(table, key, target)) continue;
        (key.target_columns == target.primary_key ? found : by_names[from]).push_back(std::move(key));
      }
    }
    std::ranges::copy(found, std::back_inserter(table.foreign_keys));
  }
  for (std::size_t from = 0; from < source.tables.size(); ++from) {
    SourceTable& table = source.tables[from];
    // Beside an id, a user name or an address is only a copy. An actor has the id of the account with its name.
    for (const ForeignKey& key : by_names[from]) {
      const SourceTable& target = source.tables[key.target];
      const bool is_twin =
          table.is_unique(key.columns) && std::ranges::any_of(target.foreign_keys, [&](const ForeignKey& back) {
            return back.target == from && target.is_unique(back.columns);
          });
      if (key.target != from && table.foreign_keys.empty() && !is_twin) table.foreign_keys.push_back(key);
    }
    for (ForeignKey& key : table.foreign_keys) key.seen = judge_link(table, key, activity[from], activity[key.target]);
  }
}

}  // namespace holdfast::importer::observe
