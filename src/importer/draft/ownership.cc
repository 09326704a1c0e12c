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
#include "importer/draft/links.h"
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

/// True for a table whose rows people act through.
bool is_named_like_identity(const SourceTable& table) { return is_identity_noun(table_noun(table.name)); }

/// True for comments, likes and reports, which one person attaches to another person's row.
bool holds_contributions(const SourceTable& table) {
  return is_listed(topic_of(table.name).category, "user.content user.content.private user.behavior user.social");
}

bool records_visits(const SourceTable& table) {
  return is_listed_noun(table_noun(table.name), "view viewer visit visitor click");
}

/// True for the "profile_id" of "profile_views", if another column names the visitor.
bool names_what_was_visited(const Source& source, const SourceTable& table, const ForeignKey& key) {
  const Words words = table_words(table.name);
  if (!records_visits(table) ||
      identified_by(table.columns[key.columns.back()].name) != Words(words.begin(), words.end() - 1))
    return false;
  return std::ranges::any_of(table.foreign_keys, [&](const ForeignKey& other) {
    const Words role = identified_by(table.columns[other.columns.back()].name).value_or(Words());
    return other != key && (any_listed(role, "viewer visitor") ||
                            (role == Words{"user"} && is_named_like_identity(source.tables[key.target])));
  });
}

/// The columns that may describe another person than the owner of the parent row, such as the guest who wrote a
/// comment.
std::vector<std::string> columns_about_others(const SourceTable& table, const ForeignKey& parent) {
  std::vector<std::string> out = identifying_columns(table);
  std::ranges::copy(device_columns(table), std::back_inserter(out));
  const bool is_feedback = is_listed_noun(table_noun(table.name), "comment review reply rating answer");
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    const SourceColumn& column = table.columns[at];
    if (!column.unusable.empty() || (!is_text(column.type) && !may_name_person(column.name)) ||
        std::ranges::count(parent.columns, at) > 0 || std::ranges::count(out, column.name) > 0)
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
    const bool is_author = table.is_configuration && column.sql_type == "integer";
    const bool reveals = is_secret(category) || is_sensitive(category) || agreement::covers("user.contact", category) ||
                         agreement::covers("user.device", category) || category == "user.content.private" ||
                         category == "user.financial.bank_account" || hints_at_person(column.name) ||
                         column.name == "address" || column.names_people;
    if (reveals && !is_author && column.unusable.empty()) out.push_back(column.name);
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
      if (!is_free) continue;
      if (const SourceTable& table = source.tables[at]; !table.seen_owners.empty() && !table.owner_column) {
        owners_[at] = by_observation(at, table.seen_owners.front());
        if (owners_[at]) continue;
      }
      std::optional<Candidate> best = best_candidate(at);
      const bool may_be_held = !best || (best->score != kChosen && is_named_like_identity(source.tables[at]) &&
                                         !stands_for_person(best->path.front().target));
      std::optional<Candidate> held = may_be_held ? by_holder(at) : std::nullopt;
      owners_[at] = held ? std::move(held) : std::move(best);
      // The test accounts' rows contradict each path, so the rules may propose one, but must not delete by it.
      if (owners_[at] && source.tables[at].use == Use::mentioned && !source.tables[at].owner_column)
        owners_[at]->may_be_shared = true;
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
    add_owned(at, *owner);
    for (const ForeignKey& key : source.tables[at].seen_owners) {
      const bool is_other_kind = key != owner->path.front() && key.columns == owner->path.front().columns;
      if (const auto other = is_other_kind ? by_observation(at, key) : std::nullopt) add_owned(at, *other);
    }
  }
}

void Ownership::add_owned(std::size_t at, const Candidate& owner) {
  bool is_single = true;
  std::size_t from = at;
  for (const ForeignKey& key : owner.path)
    is_single &= source_.tables[std::exchange(from, key.target)].is_unique(key.columns);
  const ForeignKey& first = owner.path.front();
  owned_.push_back(
      {.table = at,
       .path = owner.path,
       .is_one_per_person = is_single,
       .is_pointed_at = first.is_reversed,
       .may_have_several_owners = first.is_reversed && !source_.tables[first.target].is_unique(first.target_columns),
       .may_be_shared = owner.may_be_shared,
       .doubt = owner.doubt});
}

std::optional<Ownership::Candidate> Ownership::by_observation(std::size_t at, const ForeignKey& key) const {
  const SourceTable& table = source_.tables[at];
  const std::optional<Candidate>& parent = owners_[key.target];
  Candidate out{{key}, kChosen};
  if (!person_table(key.target)) {
    if (!parent || parent->path.size() >= kPathMax || std::ranges::count(parent->path, at, &ForeignKey::target) > 0)
      return std::nullopt;
    out.path.insert(out.path.end(), parent->path.begin(), parent->path.end());
  }
  // The test accounts may not have tried to join each other's teams.
  out.may_be_shared = table.use == Use::shared || is_group(table, false);
  return table.all_usable(key.columns) ? std::optional(out) : std::nullopt;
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

/// A user's account, the account's actor, and a user's row of "customers" or "members" all stand for that user.
bool Ownership::stands_for_person(std::size_t at) const {
  if (person_table(at)) return true;
  const std::optional<Candidate>& owner = owners_[at];
  if (!owner || owner->path.size() >= kPathMax) return false;
  const SourceTable& table = source_.tables[at];
  const ForeignKey& key = owner->path.front();
  if (key.is_reversed) return !owner->may_be_shared;
  const std::string noun = table_noun(table.name);
  const SourceTable& parent = source_.tables[key.target];
  if (is_named_like_identity(table) && !owner->may_be_shared &&
      (person_table(key.target) || is_named_like_identity(parent)) &&
      (table.is_unique(key.columns) || key.names_target ||
       is_named_like(table.columns[key.columns.back()].name, parent)))
    return true;
  return person_noun(noun) != PersonNoun::none &&
         ((owner->path.size() == 1 && is_listed_noun(noun, "member participant")) ||
          is_same_person(source_, table, key));
}

/// True for a team or a room, which has members besides its owner.
bool Ownership::is_group(const SourceTable& table, bool is_named_after_owner) const {
  constexpr std::string_view kGroups =
      "team group organization organisation org company tenant workspace space room channel community "
      "forum department club guild category";
  if (!is_named_after_owner && is_listed_noun(table_noun(table.name), kGroups)) return true;
  for (std::size_t at = 0; at < source_.tables.size(); ++at) {
    const SourceTable& other = source_.tables[at];
    for (const ForeignKey& key : other.foreign_keys) {
      if (&source_.tables[key.target] != &table || &other == &table || other.is_unique(key.columns) ||
          !is_named_like(other.columns[key.columns.back()].name, table))
        continue;
      if (person_table(at)
              ? topic_of(table.name).category.empty()
              : !is_named_like_identity(table) && person_noun(table_noun(table.name)) == PersonNoun::none &&
                    is_listed_noun(table_noun(other.name), "member membership participant collaborator"))
        return true;
    }
  }
  return false;
}

std::optional<Path> Ownership::path_to_person(const ForeignKey& key) const {
  if (person_table(key.target)) return Path{key};
  const std::optional<Candidate>& owner = owners_[key.target];
  if (!owner || !stands_for_person(key.target)) return std::nullopt;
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
  const bool named = key.names_target || is_named_like(column, source_.tables[key.target]);
  if (names_what_was_visited(source_, table, key)) return Candidate{std::move(out.path), kAddresseeRole};
  // A channel with both an account and an actor has an actor of its own, to which no account points.
  const auto names_holder = [&](const ForeignKey& other) {
    return other.target == out.path[1].target &&
           is_named_like(table.columns[other.columns.back()].name, source_.tables[other.target]);
  };
  if (out.path.size() > 1 && out.path[1].is_reversed && std::ranges::any_of(table.foreign_keys, names_holder))
    return std::nullopt;
  switch (named ? Relation::unknown : relation_of(column)) {
    case Relation::incidental:
      return std::nullopt;
    case Relation::creator:
      if (topic_of(table.name).category.empty() && !required && !key.cascades()) return std::nullopt;
      out.may_be_shared =
          !holds_contributions(table) || is_listed_noun(table_noun(table.name), "event conversation chat");
      out.score += kCreatorRole;
      break;
    case Relation::addressee:
      out.score += kAddresseeRole;
      break;
    case Relation::unknown:
      out.score += named ? kNamedLikeTable : kUnknownRole;
      // The "head_id" of a faculty does not own it, nor does the optional "featured_user_id" of a page.
      out.may_be_shared = !named && !key.cascades() && key.declared && table.primary_key != key.columns &&
                          (hints_at_person(column) ? !required && identified_by(column).value_or(Words()).size() > 1
                                                   : !required || topic_of(table.name).category.empty());
      break;
    case Relation::owner:
      out.score += kOwnerRole;
      break;
  }
  out.may_be_shared = out.may_be_shared || is_group(table, named);
  if (out.may_be_shared) {
    out.doubt = fmt::format(
        "the person in {} may only have entered or may only manage the rows, yet gets them in their export. If so, use "
        "--exclude. If the rows are theirs alone, use --owner",
        column);
  }
  if (is_same_person(source_, table, key) && !table.is_unique(key.columns)) {
    out.doubt = fmt::format(
        "each row is assumed to be the same person as its {}. If several people share one, use --people", column);
  }
  if (key.is_guessed() && !named && !source_.tables[key.target].is_implied) {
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
  // The devices of a video's anonymous viewers must not be in the uploader's export.
  if (records_visits(table) && topic_of(parent.name).category == "user.content" && !device_columns(table).empty())
    return std::nullopt;
  const Words words = table_words(table.name);
  const std::string noun = table_noun(parent.name);
  const bool is_close = std::ranges::any_of(words, [&](const std::string& word) { return is_same_noun(word, noun); });
  const bool required = table.all_required(key.columns) || key.cascades();
  const std::string& column = table.columns[key.columns.back()].name;
  // An optional "cover_image_id" does not make a row the property of whoever uploaded the image.
  const bool named = key.names_target || is_named_like(column, parent);
  const Relation relation = named ? Relation::unknown : relation_of(column);
  if (!required && !is_close && !named && relation != Relation::owner) return std::nullopt;
  if (relation == Relation::owner && holds_contributions(table)) out.score = kOwnerRole;
  if (relation == Relation::addressee) out.score = kAddresseeRole;
  if (!leads_to_staff(out.path)) out.score += kNotStaff;
  out.score +=
      (is_close ? kCloseParent : 0) + (required ? kRequiredParent : 0) + (owner->doubt.empty() ? 0 : kDoubtfulParent);
  if (const auto own = columns_about_others(table, key); !own.empty()) {
    out.doubt = fmt::format("its rows are assigned to the person of {}, but {} may be about somebody else",
                            parent.label, fmt::join(own, ", "));
  } else if (relation != Relation::owner &&
             is_listed_noun(table_noun(table.name), "comment reply review rating like vote reaction viewer visitor")) {
    out.doubt = fmt::format(
        "its rows are assigned to the person of {}, but may come from other people. If so, use --owner or --exclude",
        parent.label);
  } else if (!required && !is_close) {
    out.doubt = fmt::format("only the optional {} connects it to a person. If it holds no personal data, use --exclude",
                            column);
  }
  // An order's shipping address has a name too, but a comment's name is its writer's.
  out.may_be_shared = (!out.doubt.empty() && (!is_close || holds_contributions(table))) || is_group(table, true);
  return out;
}

/// Follows a unique foreign key backwards, as from an actor to the account that has its id.
std::optional<Ownership::Candidate> Ownership::by_holder(std::size_t at) const {
  const SourceTable& table = source_.tables[at];
  if (!source_.is_database() || topic_of(table.name).category == "user.contact.address") return std::nullopt;
  std::optional<Candidate> out;
  for (std::size_t from = 0; from < source_.tables.size(); ++from) {
    const SourceTable& holder = source_.tables[from];
    for (const ForeignKey& key : holder.foreign_keys) {
      if (key.target != at || from == at || !holder.all_usable(key.columns) || !holder.is_unique(key.columns)) continue;
      std::optional<Path> path = path_to_person(key.reversed(from));
      if (!path || std::ranges::count(*path, at, &ForeignKey::target) > 0) continue;
      if (out) return std::nullopt;  // One collection cannot follow two holders.
      out = Candidate{*std::move(path)};
      out->may_be_shared = !is_named_like_identity(table) && identifying_columns(table).empty() &&
                           topic_of(table.name).category != "user.account.settings";
      if (out->may_be_shared) {
        out->doubt = fmt::format("only {} connects it to a person. If it holds no personal data, use --exclude",
                                 holder.label_of(key.columns.back()));
      }
    }
  }
  return out;
}

/// Warns if the rows could as well belong to the person whom another column leads to.
void Ownership::note_rival(const SourceTable& table, Candidate& best, const Candidate& rival) const {
  const ForeignKey &own = best.path.front(), &other = rival.path.front();
  if (best.score == kChosen || own == other) return;
  const bool is_indirect = !stands_for_person(own.target) && !leads_to_staff(rival.path);
  const bool may_be_writer = is_indirect && (stands_for_person(other.target) || holds_contributions(table));
  best.may_be_shared = best.may_be_shared || (is_indirect && stands_for_person(other.target));
  const auto is_either_parent = [&](const ForeignKey& key) {
    return key.cascades() && !table.all_required(key.columns) && !stands_for_person(key.target);
  };
  if (is_either_parent(own) && is_either_parent(other)) {
    best.doubt = fmt::format(
        "a row may have either {0} or {1}, but only {0} is followed. The other rows and their files are outside "
        "exports and the mirror's checks. To follow {1} instead, use --owner",
        table.columns[own.columns.back()].name, table.columns[other.columns.back()].name);
    return;
  }
  // People are often not meant to know whose lists they are on.
  const bool may_be_listed = is_listed_noun(table_noun(source_.tables[other.target].name), "list circle") &&
                             person_noun(table_noun(table.name)) != PersonNoun::none;
  // A ticket's owner is often the agent, and its creator the customer.
  const bool may_be_creator = !own.declared && table.columns[own.columns.back()].name == "owner" &&
                              relation_of(table.columns[other.columns.back()].name) == Relation::creator;
  best.may_be_shared = best.may_be_shared || may_be_creator;
  if (!may_be_writer && !may_be_listed && !may_be_creator && (rival.score < best.score || !best.doubt.empty())) return;
  best.doubt = fmt::format("its rows are assigned to the person in {}. If they belong to the person in {}, use --owner",
                           table.columns[own.columns.back()].name, table.columns[other.columns.back()].name);
}

std::optional<Ownership::Candidate> Ownership::best_candidate(std::size_t at) const {
  const SourceTable& table = source_.tables[at];
  std::vector<Candidate> candidates;
  int people_in_row = 0;
  for (const ForeignKey& key : table.foreign_keys) {
    if (!is_importable(table, key) || key.target == at) continue;
    std::optional<Path> path = path_to_person(key);
    if (path && std::ranges::count(*path, at, &ForeignKey::target) > 0) continue;
    const bool is_person = path.has_value();
    std::optional<Candidate> next = path ? by_person(table, key, *std::move(path)) : by_parent(at, key);
    if (!next) continue;
    people_in_row += is_person ? 1 : 0;
    candidates.push_back(*std::move(next));
  }
  if (candidates.empty()) return std::nullopt;
  // A comment is its writer's, however close it is to its parent.
  const auto is_parent = [this](const Candidate& each) { return !stands_for_person(each.path.front().target); };
  const auto is_writer = [&](const Candidate& each) {
    return !is_parent(each) && !leads_to_staff(each.path) &&
           relation_of(table.columns[each.path.front().columns.back()].name) != Relation::addressee;
  };
  if (holds_contributions(table) && std::ranges::any_of(candidates, is_writer))
    std::erase_if(candidates, [&](const Candidate& each) { return is_parent(each) && each.score != kChosen; });
  std::optional<Candidate> best = *std::ranges::max_element(candidates, {}, &Candidate::score);
  for (const Candidate& rival : candidates) note_rival(table, *best, rival);
  const auto names_user = [](const SourceColumn& column) {
    return joined(split_words(column.name)).ends_with("userid") && relation_of(column.name) == Relation::unknown;
  };
  if (best->score == kChosen || (people_in_row < 2 && std::ranges::count_if(table.columns, names_user) < 2))
    return best;
  if (const auto devices = device_columns(table); !devices.empty()) {
    if (!best->doubt.empty()) best->doubt += "; ";
    best->doubt += fmt::format(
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
      owned_.push_back({.table = at,
                        .path = {key.reversed(each.table)},
                        .is_one_per_person = true,
                        .is_pointed_at = true,
                        .may_have_several_owners = true,
                        .may_be_shared = !is_personal});
    }
  }
}

/// True if foreign keys lead from the table to rows of people, or to a table that is named like their accounts.
bool Ownership::reaches_person(std::size_t table) const {
  std::set<std::size_t> seen{table};
  for (std::vector<std::size_t> open{table}; !open.empty();) {
    const std::size_t at = open.back();
    open.pop_back();
    if (std::ranges::count(owned_, at, &Owned::table) > 0 || is_named_like_identity(source_.tables[at])) return true;
    for (const ForeignKey& key : source_.tables[at].foreign_keys) {
      if (seen.insert(key.target).second) open.push_back(key.target);
    }
  }
  return false;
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
    const SourceColumn& own = table.columns[column];
    if (!own.candidates.empty()) {
      return fmt::format("{} may hold ids of {}. Say which with --owner {}=TABLE.COLUMN", own.name,
                         describe_candidates(own), shell_word(table.label_of(column)));
    }
    const bool may_link = !table.is_configuration && is_listed(own.sql_type, "integer uuid") &&
                          !is_linked(table, column) && may_link_to_person(own.name);
    if (!(may_link || may_name_person(own.name)) || table.primary_key == Columns{column}) continue;
    return fmt::format("{} may name a person, but matches no table of people. If it holds their ids, use --owner {}",
                       table.columns[column].name, shell_word(table.label_of(column)));
  }
  if (const auto own = identifying_columns(table); !own.empty()) {
    return fmt::format(
        "the draft found no link to a person, but personal data in {}. If it lists people, use --people {}. If a "
        "column holds a person's id, use --owner",
        fmt::join(own, ", "), shell_word(table.label + (table.primary_key.empty() ? "=ID_COLUMN" : "")));
  }
  if (const auto own = revealing_columns(table); !own.empty()) {
    return fmt::format(
        "it may have personal data or secrets in {}, which no erasure will reach. If a column holds a person's id, use "
        "--owner",
        fmt::join(own, ", "));
  }
  for (const ForeignKey& key : table.foreign_keys) {
    if (key.target == at || !reaches_person(key.target)) continue;
    return fmt::format(
        "{} may lead to a person through {}, but no export or erasure will reach its rows. If they are "
        "personal, use --owner",
        table.columns[key.columns.back()].name, source_.tables[key.target].label);
  }
  return std::string(table.is_configuration ? kSeemsConfiguration : kNoLinkToPerson);
}

}  // namespace holdfast::importer::draft
