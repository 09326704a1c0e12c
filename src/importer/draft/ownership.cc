#include "importer/draft/ownership.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "agreement/taxonomy.h"
#include "base/plain.h"
#include "disclosure/unicode.h"
#include "importer/draft/categories.h"
#include "importer/draft/keys.h"
#include "importer/draft/nouns.h"

namespace holdfast::importer::draft {
namespace {

constexpr std::size_t kPathMax = 6;

// The weights with which a table's foreign keys compete to name its owner. A customer outweighs a clerk whatever the
// column is called, and a person in the row outweighs the owner of a parent row.
constexpr int kChosen = 100, kNotStaff = 6, kRequired = 2;
constexpr int kNamedLikeTable = 7, kOwnerRole = 6, kCreatorRole = 4, kUnknownRole = 3, kAddresseeRole = 1;
constexpr int kParent = 2, kCloseParent = 2, kRequiredParent = 1, kDoubtfulParent = -2;

bool is_named_like(const std::string& column, const SourceTable& target) {
  return names_table(identified_by(column).value_or(split_words(column)), target.name) ||
         (target.primary_key.size() == 1 && target.columns[target.primary_key.front()].name == column);
}

/// The columns that may describe another person than the owner of the parent row, such as the guest who wrote a
/// comment.
std::vector<std::string> columns_about_others(const SourceTable& table, const ForeignKey& parent) {
  std::vector<std::string> out = identifying_columns(table);
  std::ranges::copy(device_columns(table), std::back_inserter(out));
  const bool is_feedback = is_listed_noun(table_noun(table.name), "comment review reply rating answer");
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    const SourceColumn& column = table.columns[at];
    if (!column.unusable.empty() || !is_text(column.type) || std::ranges::count(parent.columns, at) > 0 ||
        std::ranges::count(out, column.name) > 0)
      continue;
    if (relation_of(column.name) == Relation::owner || (is_feedback && split_words(column.name) == Words{"name"}))
      out.push_back(column.name);
  }
  return out;
}

/// The columns whose names or values suggest personal data or secrets, although they may identify nobody.
std::vector<std::string> revealing_columns(const SourceTable& table) {
  std::vector<std::string> out;
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    const SourceColumn& column = table.columns[at];
    const std::string category = category_of(table, at, false).name;
    const bool reveals = is_secret(category) || is_sensitive(category) || agreement::covers("user.contact", category) ||
                         agreement::covers("user.device", category) || category == "user.content.private" ||
                         category == "user.financial.bank_account" || hints_at_person(column.name) ||
                         column.name == "address";
    if (reveals && column.unusable.empty()) out.push_back(column.name);
  }
  return out;
}

/// True if the two files can share an id. Numbers are counted up, so they will meet even if they do not yet.
bool ids_may_clash(const SourceTable& one, const SourceTable& other) {
  const auto& ids = one.columns[one.primary_key.front()].sample;
  const auto& other_ids = other.columns[other.primary_key.front()].sample;
  const auto is_number = [](const std::string& id) {
    return disclosure::trimmed(id).find_first_not_of("0123456789") == std::string_view::npos;
  };
  if (ids.empty() || other_ids.empty()) return true;
  if (std::ranges::any_of(ids, is_number) && std::ranges::any_of(other_ids, is_number)) return true;
  const std::set<std::string_view> known(ids.begin(), ids.end());
  return std::ranges::any_of(other_ids, [&](const std::string& id) { return known.contains(id); });
}

}  // namespace

Ownership::Ownership(const Source& source)
    : source_(source), people_(find_person_tables(source)), owners_(source.tables.size()) {
  if (!source.is_database()) drop_clashing_files();
  // Each round follows the foreign keys one table further.
  for (std::size_t round = 0; round < kPathMax; ++round) {
    for (std::size_t at = 0; at < owners_.size(); ++at) {
      const bool is_free =
          source.tables[at].unusable.empty() && !person_table(at) && std::ranges::count(clashing_, at) == 0;
      if (is_free) owners_[at] = best_candidate(at);
    }
  }
  for (const PersonTable& each : people_) {
    if (!source.tables[each.table].is_implied)
      owned_.push_back({.table = each.table, .path = {}, .is_one_per_person = true});
  }
  for (std::size_t at = 0; at < owners_.size(); ++at) {
    const std::optional<Candidate>& owner = owners_[at];
    if (!owner) {
      add_pointed_at(at);
      continue;
    }
    bool is_single = true;
    std::size_t from = at;
    for (const ForeignKey& key : owner->path)
      is_single &= source.tables[std::exchange(from, key.target)].is_unique(key.columns);
    owned_.push_back({.table = at, .path = owner->path, .is_one_per_person = is_single, .doubt = owner->doubt});
  }
}

/// The import cannot put a prefix before the ids of a file, and two people with one id would become one subject.
void Ownership::drop_clashing_files() {
  std::vector<PersonTable> kept;
  for (PersonTable& each : people_) {
    const auto clashes = [&](const PersonTable& other) {
      return ids_may_clash(source_.tables[each.table], source_.tables[other.table]);
    };
    if (std::ranges::any_of(kept, clashes)) {
      clashing_.push_back(each.table);
    } else {
      kept.push_back(std::move(each));
    }
  }
  people_ = std::move(kept);
}

const PersonTable* Ownership::person_table(std::size_t table) const {
  const auto found = std::ranges::find(people_, table, &PersonTable::table);
  return found == people_.end() ? nullptr : &*found;
}

bool Ownership::is_importable(const SourceTable& table, const ForeignKey& key) const {
  if (!table.all_usable(key.columns)) return false;
  return source_.is_database() ||
         (person_table(key.target) && key.target_columns == source_.tables[key.target].primary_key);
}

std::optional<Path> Ownership::path_to_person(const ForeignKey& key) const {
  if (person_table(key.target)) return Path{key};
  const SourceTable& target = source_.tables[key.target];
  const std::optional<Candidate>& owner = owners_[key.target];
  if (!owner || owner->path.size() >= kPathMax || person_noun(table_noun(target.name)) == PersonNoun::none)
    return std::nullopt;
  // A row of "customers" that belongs to a user, or a user's row of "members", stands for that user.
  const bool is_membership = owner->path.size() == 1 && is_listed_noun(table_noun(target.name), "member participant");
  if (!is_membership && !is_same_person(source_, target, owner->path.front())) return std::nullopt;
  Path out{key};
  out.insert(out.end(), owner->path.begin(), owner->path.end());
  return out;
}

bool Ownership::leads_to_staff(const Path& path) const {
  return std::ranges::any_of(path, [this](const ForeignKey& key) {
    const PersonTable* people = person_table(key.target);
    return people ? people->is_staff : person_noun(table_noun(source_.tables[key.target].name)) == PersonNoun::staff;
  });
}

std::optional<Ownership::Candidate> Ownership::by_person(const SourceTable& table, const ForeignKey& key,
                                                         Path path) const {
  const std::string& column = table.columns[key.columns.back()].name;
  const bool required = table.all_required(key.columns);
  Candidate out{std::move(path), required ? kRequired : 0};
  if (!leads_to_staff(out.path)) out.score += kNotStaff;
  if (table.owner_column && std::ranges::count(key.columns, *table.owner_column) > 0)
    return Candidate{std::move(out.path), kChosen};
  const bool named = is_named_like(column, source_.tables[key.target]);
  switch (named ? Relation::unknown : relation_of(column)) {
    case Relation::incidental:
      return std::nullopt;
    case Relation::creator:
      if (topic_of(table.name).category.empty()) {
        if (!required && !key.cascades) return std::nullopt;
        out.doubt = fmt::format(
            "the person in {} may only have entered the rows, and their erasure removes them. If so, use --exclude",
            column);
      }
      out.score += kCreatorRole;
      break;
    case Relation::addressee:
      out.score += kAddresseeRole;
      break;
    case Relation::unknown:
      out.score += named ? kNamedLikeTable : kUnknownRole;
      break;
    case Relation::owner:
      out.score += kOwnerRole;
      break;
  }
  if (is_same_person(source_, table, key) && !table.is_unique(key.columns)) {
    out.doubt = fmt::format(
        "each row is assumed to be the same person as its {}. If several people share one, use --people", column);
  }
  if (!key.declared && !named && !source_.tables[key.target].is_implied) {
    out.doubt = fmt::format("only its {} that {} holds ids of {}", key.by_values ? "values suggest" : "name suggests",
                            column, source_.tables[key.target].label);
  }
  return out;
}

std::optional<Ownership::Candidate> Ownership::by_parent(std::size_t at, const ForeignKey& key) const {
  const SourceTable &table = source_.tables[at], &parent = source_.tables[key.target];
  const std::optional<Candidate>& owner = owners_[key.target];
  if (!owner || key.target == at || owner->path.size() >= kPathMax ||
      std::ranges::count(owner->path, at, &ForeignKey::target) > 0)
    return std::nullopt;
  Candidate out{{key}, kParent};
  out.path.insert(out.path.end(), owner->path.begin(), owner->path.end());
  if (table.owner_column && std::ranges::count(key.columns, *table.owner_column) > 0)
    return Candidate{std::move(out.path), kChosen};
  const Words words = table_words(table.name);
  const std::string noun = table_noun(parent.name);
  const bool is_close = std::ranges::any_of(words, [&](const std::string& word) { return is_same_noun(word, noun); });
  const bool required = table.all_required(key.columns) || key.cascades;
  const std::string& column = table.columns[key.columns.back()].name;
  // An optional "cover_image_id" does not make a row the property of whoever uploaded the image.
  if (!required && !is_close && !is_named_like(column, parent)) return std::nullopt;
  if (!leads_to_staff(out.path)) out.score += kNotStaff;
  out.score +=
      (is_close ? kCloseParent : 0) + (required ? kRequiredParent : 0) + (owner->doubt.empty() ? 0 : kDoubtfulParent);
  if (const auto own = columns_about_others(table, key); !own.empty()) {
    out.doubt = fmt::format("its rows are assigned to the person of {}, but {} may be about somebody else",
                            parent.label, fmt::join(own, ", "));
  } else if (!required && !is_close) {
    out.doubt = fmt::format("only the optional {} connects it to a person. If it holds no personal data, use --exclude",
                            column);
  }
  return out;
}

std::optional<Ownership::Candidate> Ownership::best_candidate(std::size_t at) const {
  const SourceTable& table = source_.tables[at];
  std::optional<Candidate> best;
  int people_in_row = 0;
  for (const ForeignKey& key : table.foreign_keys) {
    if (!is_importable(table, key) || key.target == at) continue;
    std::optional<Path> path = path_to_person(key);
    if (path && std::ranges::count(*path, at, &ForeignKey::target) > 0) continue;
    const bool is_person = path.has_value();
    std::optional<Candidate> next = path ? by_person(table, key, *std::move(path)) : by_parent(at, key);
    if (!next) continue;
    people_in_row += is_person ? 1 : 0;
    if (!best || next->score > best->score) {
      best = std::move(next);
    } else if (next->score == best->score && best->doubt.empty()) {
      best->doubt =
          fmt::format("its rows are assigned to the person in {}. If they belong to the person in {}, use --owner",
                      table.columns[best->path.front().columns.back()].name, table.columns[key.columns.back()].name);
    }
  }
  if (!best || !best->doubt.empty() || best->score == kChosen || people_in_row < 2) return best;
  if (const auto devices = device_columns(table); !devices.empty()) {
    best->doubt = fmt::format(
        "its rows are assigned to the person in {}, but {} may be about another person in the row. If so, use --owner",
        table.columns[best->path.front().columns.back()].name, fmt::join(devices, ", "));
  }
  return best;
}

/// An address or profile is personal data even if the foreign key is in the people's table.
void Ownership::add_pointed_at(std::size_t at) {
  const SourceTable& table = source_.tables[at];
  if (!source_.is_database() || !table.unusable.empty() || person_table(at)) return;
  const bool is_personal =
      topic_of(table.name).category == "user.contact.address" || is_listed_noun(table_noun(table.name), "profile");
  for (const PersonTable& each : people_) {
    const SourceTable& people = source_.tables[each.table];
    for (const ForeignKey& key : people.foreign_keys) {
      if (key.target != at || !people.all_usable(key.columns) || !(is_personal || people.is_unique(key.columns)))
        continue;
      const ForeignKey back{
          .columns = key.target_columns, .target = each.table, .target_columns = key.columns, .declared = false};
      owned_.push_back({.table = at, .path = {back}, .is_one_per_person = true, .is_pointed_at = true});
    }
  }
}

std::string Ownership::why_left_out(std::size_t at) const {
  const SourceTable& table = source_.tables[at];
  if (!table.unusable.empty()) return table.unusable;
  if (std::ranges::count(clashing_, at) > 0) {
    return fmt::format(
        "its people may have the same ids as those of {}, and would be merged with them. Put a prefix before its ids, "
        "in all files",
        source_.tables[people_.front().table].label);
  }
  for (const ForeignKey& key : table.foreign_keys) {
    const std::string& column = table.columns[key.columns.back()].name;
    if (std::ranges::count(clashing_, key.target) > 0) {
      return fmt::format("{} names people of {}, which was left out", column, source_.tables[key.target].label);
    }
    if (is_importable(table, key) && path_to_person(key)) {
      return fmt::format("it names a person only in {}, who does not seem to own the row. If they do, use --owner {}",
                         column, shell_word(table.label_of(key.columns.back())));
    }
    if (!source_.is_database() && (person_table(key.target) || owners_[key.target])) {
      return fmt::format(
          "it reaches a person only through {} of {}, and the import cannot join files. Add the person's id as a "
          "column",
          column, source_.tables[key.target].label);
    }
  }
  for (std::size_t column = 0; column < table.columns.size(); ++column) {
    if (is_polymorphic(table, column)) {
      return fmt::format(
          "{} can point into any table, so its rows may belong to people. Add a collection and a query yourself",
          table.columns[column].name);
    }
    if (!may_name_person(table.columns[column].name) || table.primary_key == Columns{column}) continue;
    return fmt::format("{} may name a person, but matches no table of people. If it holds their ids, use --owner {}",
                       table.columns[column].name, shell_word(table.label_of(column)));
  }
  if (const auto own = identifying_columns(table); !own.empty()) {
    return fmt::format(
        "it has no link to a person, but has personal data in {}. If it lists people, use --people {}. If a "
        "column holds a person's id, use --owner",
        fmt::join(own, ", "), shell_word(table.label + (table.primary_key.empty() ? "=ID_COLUMN" : "")));
  }
  if (const auto own = revealing_columns(table); !own.empty()) {
    return fmt::format(
        "it may have personal data or secrets in {}, which no erasure will reach. If a column holds a person's id, use "
        "--owner",
        fmt::join(own, ", "));
  }
  return std::string(kNoLinkToPerson);
}

}  // namespace holdfast::importer::draft
