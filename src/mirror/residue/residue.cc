#include "mirror/residue/residue.h"

#include <fmt/format.h>
#include <unicode/unistr.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "base/ascii.h"
#include "base/plain.h"
#include "mirror/residue/links.h"
#include "mirror/source/watchdog.h"

namespace holdfast::mirror {
namespace {

bool is_bigint(std::string_view id) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(id.data(), id.data() + id.size(), number);
  return error == std::errc() && end == id.data() + id.size();
}

bool is_uuid(std::string_view id) { return id.size() == 36 && std::ranges::count(id, '-') == 4; }

constexpr std::size_t kDistinctiveIdBytesMin = 12;

/// A number such as a Snowflake id is worth a search in every column of integers, whatever its name.
std::map<std::string, std::uint32_t> long_numbers(std::map<std::string, std::uint32_t> ids) {
  std::erase_if(ids,
                [](const auto& each) { return each.first.size() < kDistinctiveIdBytesMin || !is_bigint(each.first); });
  return ids;
}

/// The spellings of an id that is no coincidence wherever it stands, as in JSON, an array or an oddly named column.
std::vector<std::string> distinctive_forms(std::string id) {
  constexpr std::size_t kHexDigits = 32;
  if (id.size() < kDistinctiveIdBytesMin) return {};
  if (is_uuid(id)) std::erase(id, '-');
  std::vector<std::string> out{id};
  if (id.size() != kHexDigits) return out;
  for (const std::size_t at : {8U, 13U, 18U, 23U}) id.insert(at, "-");
  out.push_back(id);
  return out;
}

/// An old app stores UTF-8 in a column of latin1, from which MySQL returns it garbled.
void add_garbled(std::vector<std::string>& texts) {
  for (const std::string& text : std::vector(texts)) {
    std::string garbled;
    icu::UnicodeString(text.data(), static_cast<std::int32_t>(text.size()), "windows-1252").toUTF8String(garbled);
    if (garbled != text) texts.push_back(std::move(garbled));
  }
}

/// The matcher knows each person's values at their index, and then their ids in the same order.
class ResiduePass {
 public:
  ResiduePass(const Mapping& mapping, const SearchScope& scope, const std::vector<SearchedPerson>& people,
              ResidueMatcher& matcher, const std::function<void(std::uint64_t)>& progress)
      : mapping_(mapping), scope_(scope), people_(people), matcher_(matcher), progress_(progress) {
    for (std::uint32_t at = 0; at < people.size(); ++at) {
      if (!people[at].table.empty()) ids_[people[at].table].emplace(people[at].id, at);
      for (const auto& [table, id] : people[at].identifiers.intermediates) ids_[table].emplace(id, at);
    }
  }

  Result<Residue> run() {
    std::set<std::string> seen;
    // The second round finds a table into which a migration has moved rows meanwhile.
    for (int round = 0; round < 2; ++round) {
      std::vector<std::string> tables;
      HF_CHECK(with_retries([&](Connection& source) -> Result<void> {
        HF_TRY(tables, engine_.searched_tables(source));
        return {};
      }));
      for (const std::string& table : tables) {
        if (seen.insert(table).second) HF_CHECK(search_table(table));
      }
    }
    for (const IdColumn& link : loose_links_) HF_CHECK(search_orphans(link));
    return result();
  }

 private:
  using Kind = ResidueMatcher::Kind;
  struct Counts {
    std::array<std::int64_t, 4> by_kind{};
    std::int64_t& operator[](Kind kind) { return by_kind.at(static_cast<std::size_t>(kind)); }
  };
  using RowsByPerson = std::unordered_map<std::uint32_t, Counts>;
  struct IdColumn {
    std::string from, table, name;
    bool is_integer = false;
    bool operator<(const IdColumn& other) const { return std::tie(from, name) < std::tie(other.from, other.name); }
  };
  /// The primary keys that a link's name and type fit.
  struct Keys {
    std::set<IdColumn> columns;
    bool lists_people = false, leads_to_people = false;  ///< true if one of their tables does
  };
  static constexpr int kAttemptsIfLocked = 8, kAttemptsIfChanged = 3;
  static constexpr std::chrono::milliseconds kRetryStep{250}, kWorkTime{80}, kRestTime{20};
  static constexpr std::size_t kBytesPerClockRead = 64u << 10;

  /// The search in columns of ids has the last word where it has found the person.
  void add_embedded_ids() {
    for (const auto& [place, counts] : embedded_) {
      if (scope_.followed_links.contains(place) || mapping_.ignores(place.first + "." + place.second)) continue;
      for (const auto& [person, rows] : counts) {
        Counts own;
        own[people_[person].account == SearchedPerson::Account::anonymised ? Kind::possible : Kind::value] = rows;
        found_[place].try_emplace(person, own);
      }
    }
  }

  Residue result() {
    add_embedded_ids();
    // A name in a table of people has gone to another account, unless the person still has theirs.
    std::set<std::uint32_t> renamed;
    for (auto& [place, counts] : found_) {
      const Kind of_word = holds_user_names(place.second) ? Kind::name : Kind::possible;
      for (auto& [person, rows] : counts) {
        rows[of_word] += rows[Kind::word];
        const bool is_gone = people_[person].account == SearchedPerson::Account::gone;
        if (is_gone && rows[Kind::name] > 0 && scope_.people_tables.contains(place.first)) renamed.insert(person);
      }
    }
    Residue out{std::vector<Residue::OfPerson>(people_.size()), {unsearched_.begin(), unsearched_.end()}, orphans_};
    for (auto& [place, counts] : found_) {
      const auto& [table, column] = place;
      const bool is_unrelated = mapping_.ignores(table, column) && !links_.contains(place);
      for (auto& [person, rows] : counts) {
        rows[renamed.contains(person) ? Kind::possible : Kind::value] += rows[Kind::name];
        if (rows[Kind::value] > 0) {
          out.people[person].matches.push_back({table, column, rows[Kind::value]});
        } else if (!is_unrelated) {
          out.people[person].possible.push_back({table, column, rows[Kind::possible]});
        }
      }
    }
    return out;
  }

  /// After a failure, it runs `work` again on a new connection.
  Result<void> with_retries(const std::function<Result<void>(Connection&)>& work) {
    for (int attempt = 1;; ++attempt) {
      if (!watchdog_) {
        HF_TRY(Connection source, connect_to_source(mapping_));
        HF_CHECK(engine_.prepare_search(source));
        HF_TRY(watchdog_, Watchdog::start(mapping_, source));
        source_ = std::make_unique<Connection>(std::move(source));
      }
      const Result<void> outcome = work(*source_);
      if (outcome) return {};
      Error error = watchdog_->explain(outcome.error());
      watchdog_.reset();
      source_.reset();
      if (attempt >= (error.code == Code::unavailable ? kAttemptsIfLocked : kAttemptsIfChanged))
        return std::unexpected(std::move(error));
      std::this_thread::sleep_for(kRetryStep * attempt);
    }
  }

  Result<void> search_table(const std::string& handle) {
    std::string name;
    Result<void> outcome = with_retries([&](Connection& source) -> Result<void> {
      return matcher_.is_empty() ? Result<void>() : search_texts(source, handle, name);
    });
    if (outcome && !ids_.empty())
      outcome = with_retries([&](Connection& source) { return search_ids(source, handle, name); });
    if (progress_) progress_(rows_);
    if (outcome || name.empty() || outcome.error().code == Code::unavailable) return outcome;
    unsearched_.insert(name);  // One damaged table must not hide the matches in the others.
    return {};
  }

  Result<void> search_texts(Connection& source, const std::string& handle, std::string& name) {
    HF_TRY(const auto columns, engine_.text_columns(source, handle));
    if (columns.empty()) return {};  // It has no text, or has been dropped.
    name = to_plain(columns.front().table);
    std::vector<SearchedColumn> readable;
    std::vector<std::string> denied;
    for (const SearchedColumn& column : columns) {
      if (column.is_readable == true) readable.push_back(column);
      if (column.is_readable == false) denied.push_back(column.name);
    }
    texts_[columns.front().from] = readable;
    if (!readable.empty()) HF_CHECK(scan(source, handle, name, readable));
    for (const std::string& column : denied)
      unsearched_.insert(readable.empty() ? name : name + '.' + to_plain(column));
    return {};
  }

  /// The counts are kept only if all columns were read.
  Result<void> search_ids(Connection& source, const std::string& handle, std::string& name) {
    HF_TRY(const auto columns, engine_.id_columns(source, handle));
    std::map<std::string, RowsByPerson> counts;
    for (const SearchedColumn& each : columns) {
      LinkColumn column{each.table, each.name, each.target, each.is_primary_key};
      name = to_plain(column.table);
      if (const auto joined = scope_.joined_tables.find({each.table, each.name}); joined != scope_.joined_tables.end())
        column.target = joined->second;
      if (each.is_readable == true) note_id_column(column, each.from, each.is_integer, each.is_uuid);
      // A table that is declared unrelated must still not link to the person.
      if (scope_.followed_links.contains({column.table, column.name}) ||
          mapping_.ignores(column.table + "." + column.name))
        continue;
      for (const auto& [table, ids] : ids_) {
        const bool is_of_people = scope_.people_tables.contains(table);
        column.has_uuids = is_uuid(ids.begin()->first) && (each.is_uuid || (!each.is_integer && names_id(column.name)));
        const LinkKind kind = link_kind(column, table, scope_.people_tables);
        const bool is_any_number = kind == LinkKind::none && each.is_integer && column.target.empty();
        const auto numbers = is_any_number ? long_numbers(ids) : std::map<std::string, std::uint32_t>();
        if ((kind == LinkKind::none && numbers.empty()) ||
            (!is_of_people && column.table == table && column.is_primary_key))
          continue;
        if (each.is_readable == false && !unsearched_.contains(name))
          unsearched_.insert(name + '.' + to_plain(column.name));
        if (each.is_readable != true) continue;
        HF_TRY(const auto groups, count_ids(source, each, is_any_number ? numbers : ids));
        for (const auto& [person, count] : groups) {
          // An anonymised account keeps its id by design, and a persona may have gone to somebody else.
          const bool is_sure = is_of_people && kind == LinkKind::certain &&
                               people_[person].account != SearchedPerson::Account::anonymised;
          counts[to_plain(column.name)][person][is_sure ? Kind::value : Kind::possible] += count;
        }
      }
    }
    for (const auto& [column, rows_by_person] : counts) {
      keep(name, column, rows_by_person);
      links_.emplace(name, column);
    }
    return {};
  }

  void note_id_column(const LinkColumn& column, const std::string& from, bool is_integer, bool has_uuids) {
    const IdColumn noted{from, column.table, column.name, is_integer};
    if (const std::string stem = column.is_primary_key ? table_stem(column.table) : ""; !stem.empty()) {
      Keys& keys = primary_keys_[{stem, is_integer}];
      keys.columns.insert(noted);
      keys.lists_people = keys.lists_people || scope_.people_tables.contains(column.table);
      keys.leads_to_people =
          keys.leads_to_people || scope_.mapped_tables.contains(column.table) || lists_personas(column.table);
    }
    if (column.target.empty() && (is_integer || has_uuids || names_id(column.name)) &&
        !scope_.mapped_tables.contains(column.table) && !mapping_.ignores(column.table, column.name))
      loose_links_.insert(noted);
  }

  /// A name such as "item_id" can fit several tables, so an orphan's value must be missing in each.
  Result<void> search_orphans(const IdColumn& link) {
    const auto found = primary_keys_.find({linked_stem(link.name), link.is_integer});
    // The search for the person's id has covered a link to people.
    if (found == primary_keys_.end() || found->second.lists_people || !found->second.leads_to_people) return {};
    const std::set<IdColumn>& keys = found->second.columns;
    // PostgreSQL cannot compare a UUID with a text, and MySQL would lose its index by a cast.
    const char* const cast = link.is_integer || mapping_.engine() == Engine::mysql ? "" : "::text";
    const std::string value = "c." + quote_identifier(link.name) + cast;
    std::string has_text;
    for (const SearchedColumn& column : texts_[link.from]) {
      if (!names_id(column.name))
        has_text += fmt::format(" OR {} <> ''", as_text(mapping_.engine(), "c." + quote_identifier(column.name)));
    }
    if (has_text.empty()) return {};
    const auto count_missing = [&](Connection& source, auto begin, auto end) -> Result<std::int64_t> {
      std::string sql = fmt::format("SELECT count(*) FROM {} c WHERE {} {} AND (false{})", link.from, value,
                                    link.is_integer ? "> 0" : "<> ''", has_text);
      for (const IdColumn& key : std::ranges::subrange(begin, end))
        sql += fmt::format(" AND NOT EXISTS (SELECT 1 FROM {} p WHERE p.{}{} = {})", key.from,
                           quote_identifier(key.name), cast, value);
      HF_TRY(const auto rows, source.query(sql));
      return to_number(rows.at(0)[0]);
    };
    // Where each tenant has the same tables, a neighbour by name has the rows, and the others need not be asked.
    auto first = keys.lower_bound(link), last = first;
    if (first != keys.begin()) --first;
    if (last != keys.end()) ++last;
    Result<void> outcome = with_retries([&](Connection& source) -> Result<void> {
      HF_TRY(std::int64_t count, count_missing(source, first, last));
      if (count > 0 && (first != keys.begin() || last != keys.end())) {
        HF_TRY(count, count_missing(source, keys.begin(), keys.end()));
      }
      if (count > 0) orphans_.push_back({to_plain(link.table), to_plain(link.name), count});
      return {};
    });
    if (outcome || outcome.error().code == Code::unavailable) return outcome;
    unsearched_.insert(to_plain(link.table));
    return {};
  }

  static Result<std::map<std::uint32_t, std::int64_t>> count_ids(Connection& source, const SearchedColumn& column,
                                                                 const std::map<std::string, std::uint32_t>& ids) {
    const std::string name = quote_identifier(column.name), text = as_text(source.engine(), name);
    // The app's own queries find "ANN " by "ann" there. Not every character set can compare other ids than ASCII.
    const bool is_loose = column.is_inexact && std::ranges::all_of(ids, [](const auto& each) {
                            return std::ranges::all_of(each.first, [](unsigned char c) { return c < 0x80; });
                          });
    const std::string loose = source.engine() == Engine::mysql ? name : "lower(" + text + ")";
    ValueList list{column.is_integer ? name : is_loose ? loose : text, {}, column.is_integer};
    std::map<std::string, std::uint32_t> by_lower_case;
    for (const auto& [id, person] : ids) {
      if (is_loose) by_lower_case.emplace(ascii_lower(id), person);
      if (!column.is_integer || is_bigint(id))
        list.values.push_back(is_loose && source.engine() != Engine::mysql ? ascii_lower(id) : id);
    }
    const Selection rows = select_among(source.engine(), {list});
    HF_TRY(const auto groups,
           source.query(fmt::format("SELECT {}, count(*) FROM {} WHERE {} GROUP BY 1", text, column.from, rows.where),
                        rows.parameters));
    std::map<std::uint32_t, std::int64_t> out;
    for (const auto& group : groups) {
      const std::string id = group[0].value_or("");
      const auto alike = by_lower_case.find(ascii_lower(id.substr(0, id.find_last_not_of(' ') + 1)));
      if (ids.contains(id) || alike != by_lower_case.end())
        out[ids.contains(id) ? ids.at(id) : alike->second] += to_number(group[1]);
    }
    return out;
  }

  void keep(const std::string& table, const std::string& column, const RowsByPerson& counts) {
    for (const auto& [person, rows] : counts) {
      if (const auto count = static_cast<std::uint32_t>(people_.size()); person >= count) {
        embedded_[{table, column}][person - count] += rows.by_kind.front();
        continue;
      }
      Counts& kept = found_[{table, column}][person];
      std::ranges::transform(kept.by_kind, rows.by_kind, kept.by_kind.begin(), std::plus());
    }
  }

  /// Bytes arrive as a backslash, an x and hexadecimal digits. An array of them stays as it is.
  std::string_view as_searched(std::string_view cell, bool has_bytes) {
    if (!has_bytes || !cell.starts_with("\\x")) return cell;
    decoded_ = from_hex(cell.substr(2)).value_or("");
    return decoded_;
  }

  /// The counts are kept only if the whole table was read.
  Result<void> scan(Connection& source, const std::string& handle, const std::string& name,
                    const std::vector<SearchedColumn>& columns) {
    std::vector<RowsByPerson> counts(columns.size());
    HF_CHECK(engine_.scan(source, handle, columns, [&](std::span<const Cell> cells) {
      std::size_t bytes = 0;
      for (std::size_t i = 0; i < columns.size(); ++i) {
        bytes += cells[i].text.size() + 1;
        for (const auto& [person, kind] : matcher_.find(as_searched(cells[i].text, columns[i].has_bytes)))
          ++counts[i][person][kind];
        // Sixteen bytes are the usual form of a UUID in MySQL.
        if (!columns[i].has_bytes || cells[i].text.size() != 34) continue;
        for (const auto& [person, kind] : matcher_.find(cells[i].text.substr(2))) ++counts[i][person][kind];
      }
      ++rows_;
      throttle(bytes);
    }));
    for (std::size_t i = 0; i < columns.size(); ++i) keep(name, to_plain(columns[i].name), counts[i]);
    return {};
  }

  /// While the client rests, the socket fills and the database waits too.
  void throttle(std::size_t bytes) {
    bytes_ += bytes;
    if (bytes_ < kBytesPerClockRead) return;
    bytes_ = 0;
    if (std::chrono::steady_clock::now() - rested_at_ < kWorkTime) return;
    if (progress_) progress_(rows_);
    std::this_thread::sleep_for(kRestTime);
    rested_at_ = std::chrono::steady_clock::now();
  }

  const Mapping& mapping_;
  const SourceEngine& engine_ = engine_of(mapping_.engine());
  const SearchScope& scope_;
  const std::vector<SearchedPerson>& people_;
  ResidueMatcher& matcher_;
  const std::function<void(std::uint64_t)>& progress_;
  std::unique_ptr<Connection> source_;
  std::unique_ptr<Watchdog> watchdog_;
  std::map<std::pair<std::string, std::string>, RowsByPerson> found_;  ///< by table and column
  std::map<std::string, std::map<std::string, std::uint32_t>> ids_;    ///< the people's indexes, by table and id
  std::map<std::pair<std::string, std::string>, std::map<std::uint32_t, std::int64_t>> embedded_;  ///< ids in texts
  std::set<std::pair<std::string, std::string>> links_;        ///< the columns in which an id was found
  std::map<std::pair<std::string, bool>, Keys> primary_keys_;  ///< by their table's stem, and whether they are integers
  std::set<IdColumn> loose_links_;                             ///< those of unmapped tables that have no foreign key
  std::map<std::string, std::vector<SearchedColumn>> texts_;   ///< by what to select from
  std::vector<ResidueMatch> orphans_;
  std::set<std::string> unsearched_;
  std::string decoded_;
  std::uint64_t rows_ = 0, bytes_ = 0;
  std::chrono::steady_clock::time_point rested_at_ = std::chrono::steady_clock::now();
};

}  // namespace

Result<Residue> search_residue(const Mapping& mapping, const SearchScope& scope,
                               const std::vector<SearchedPerson>& people,
                               const std::function<void(std::uint64_t rows)>& progress) {
  std::vector<Identifiers> identifiers;
  std::ranges::transform(people, std::back_inserter(identifiers), &SearchedPerson::identifiers);
  for (Identifiers& each : identifiers) {
    if (mapping.engine() != Engine::mysql) break;
    for (auto* const texts : {&each.values, &each.user_names, &each.names}) add_garbled(*texts);
  }
  for (const SearchedPerson& each : people) identifiers.push_back({distinctive_forms(each.id)});
  ResidueMatcher matcher(identifiers);
  return ResiduePass(mapping, scope, people, matcher, progress).run();
}

}  // namespace holdfast::mirror
