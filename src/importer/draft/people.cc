#include "importer/draft/people.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>

#include "agreement/taxonomy.h"
#include "importer/draft/categories.h"
#include "importer/draft/nouns.h"

namespace holdfast::importer::draft {
namespace {

PersonNoun noun_of(const SourceTable& table) {
  const PersonNoun own = person_noun(table_noun(table.name));
  if (own != PersonNoun::none || table.path.empty() || table.primary_key.size() != 1) return own;
  // A file's name is often arbitrary, so the name of its id counts too.
  const auto identified = identified_by(table.columns[table.primary_key.front()].name);
  return identified && !identified->empty() ? person_noun(identified->back()) : own;
}

/// The kinds of identifying data that a table has.
struct Identity {
  bool name = false, first_name = false, last_name = false, birth = false, email = false, username = false,
       password = false, credentials = false, any = false;
  /// An organisation has a name, an e-mail address and a telephone too, but not these.
  bool is_personal() const { return (first_name && last_name) || birth || ((email || username) && password); }
};

Identity identity_of(const SourceTable& table) {
  Identity out;
  for (const SourceColumn& column : table.columns) {
    const auto category = category_by_name(column.name, column.type, true);
    if (!category) continue;
    out.name |= category->name == "user.name";
    out.first_name |= category->name == "user.name.first";
    out.last_name |= category->name == "user.name.last";
    out.birth |= category->name == "user.demographic.date_of_birth";
    out.email |= category->name == "user.contact.email";
    out.username |= category->name == "user.account.username";
    out.password |= category->name == "user.authorization.password";
    out.credentials |= category->name == "user.authorization.credentials";
  }
  out.any = !identifying_columns(table).empty();
  return out;
}

/// "oauth_clients" and "user_agents" are named like people too, so a longer name needs more evidence.
bool is_named_like_people(const SourceTable& table, const Identity& identity) {
  const PersonNoun noun = noun_of(table);
  if (noun != PersonNoun::person && noun != PersonNoun::staff) return false;
  if (identity.any) return true;
  if (!topic_of(table.name).category.empty()) return false;
  // A client with a secret is an OAuth application.
  if (identity.credentials && is_same_noun(table_noun(table.name), "client")) return false;
  if (table_words(table.name).size() == 1) return noun == PersonNoun::person || identity.name;
  return table.path.empty() ? is_listed_noun(table_noun(table.name), "user customer person employee")
                            : noun == PersonNoun::person;
}

/// Why the table may list people, before its foreign keys are considered.
std::optional<std::string> reason_for_people(const SourceTable& table, bool is_only_candidate) {
  if (!table.unusable.empty() || table.primary_key.empty() || !table.all_usable(table.primary_key)) return std::nullopt;
  if (table.is_of_people) return table.use == Use::owned ? "the test accounts are its rows" : "--people names it";
  if (table.is_implied) return "its ids are in the files";
  if (table.owner_column || !table.seen_owners.empty()) return std::nullopt;
  const PersonNoun noun = noun_of(table);
  if (noun == PersonNoun::none && !topic_of(table.name).category.empty()) return std::nullopt;
  const Identity identity = identity_of(table);
  const bool by_name = is_named_like_people(table, identity);
  const bool is_login =
      identity.username || identity.last_name || (identity.email && !is_same_noun(table_noun(table.name), "account"));
  if (!by_name && !identity.is_personal() && !(noun == PersonNoun::possible && is_login) &&
      !(is_only_candidate && has_personal_columns(table))) {
    return std::nullopt;
  }
  std::vector<std::string> columns = identifying_columns(table);
  if (columns.empty()) return by_name ? "its name or its id suggests this" : "its columns describe a person";
  columns.resize(std::min<std::size_t>(columns.size(), 3));
  return fmt::format("it has {}", fmt::join(columns, ", "));
}

/// True if the table only resembles a list of people, and the database has a better one.
bool is_lookalike(const Source& source, const SourceTable& table) {
  if (table.is_of_people || !source.is_database()) return false;
  const Identity identity = identity_of(table);
  // The login of a mail server or a repository is not a person's.
  const bool is_connection =
      noun_of(table) == PersonNoun::none && identity.password &&
      std::ranges::any_of(table.columns, [](const SourceColumn& column) {
        return any_listed(split_words(column.name), "host hostname port server") || column.name == "url";
      });
  const bool is_bare = split_words(table.name).size() > 1 && !identity.any && !identity.name && !identity.password;
  const Words id = identified_by(table.columns[table.primary_key.front()].name).value_or(Words());
  return std::ranges::any_of(source.tables, [&](const SourceTable& other) {
    if (&other == &table || noun_of(other) != PersonNoun::person) return false;
    if (table_words(other.name).size() > 1 && !has_password(other)) return false;
    const bool is_longer = split_words(table.name).size() > split_words(other.name).size();
    const auto refers_to_other = [&](const SourceColumn& column) {
      return names_table(identified_by(column.name).value_or(Words()), other.name);
    };
    // "user_exports" with a "user_id" lists what users have.
    if (is_longer && !identity.password && table_words(table.name).size() == 1 &&
        is_same_noun(table_noun(table.name), table_noun(other.name)) &&
        std::ranges::any_of(table.columns, refers_to_other))
      return true;
    // "banned_users", and "profiles" with the key "user_id", describe the rows of "users".
    return is_connection ||
           (is_bare && (is_longer || table_words(table.name).size() > 1 || has_password(other)) &&
            is_same_noun(table_noun(table.name), table_noun(other.name))) ||
           (noun_of(table) == PersonNoun::possible && !identity.is_personal() && other.unusable.empty() &&
            names_table(id, other.name));
  });
}

/// True if the rows belong to people of another table: as their profile, their contacts or their memberships.
bool belongs_to_others(const Source& source, std::size_t at, const std::set<std::size_t>& candidates) {
  const SourceTable& table = source.tables[at];
  if (table.is_of_people) return false;
  const PersonNoun noun = noun_of(table);
  const Identity identity = identity_of(table);
  const bool has_own_people =
      (noun == PersonNoun::person || noun == PersonNoun::staff) && (identity.any || identity.name);
  return std::ranges::any_of(table.foreign_keys, [&](const ForeignKey& key) {
    if (key.target == at || !candidates.contains(key.target)) return false;
    if (is_same_person(source, table, key)) return true;
    const std::string& column = table.columns[key.columns.back()].name;
    // An "external_login_user" with a "user_id" is another login of that user.
    if (table.all_required(key.columns) && !identity.password && is_same_noun(table_noun(table.name), "user") &&
        identified_by(column) == Words{"user"})
      return true;
    // A "user_registration" with a "user_id" repeats that user's details.
    const Words words = table_words(table.name);
    if (noun == PersonNoun::none && words.size() > 1 && identified_by(column) == Words{words.front()}) return true;
    const Relation relation = relation_of(column);
    const bool may_own = relation == Relation::unknown || relation == Relation::owner;
    return !has_own_people && may_own &&
           (!identity.any || table.all_required(key.columns) || table.is_unique(key.columns));
  });
}

/// True for the account or profile to which each row of the users points, if --people names those.
bool is_part_of_named_people(const Source& source, std::size_t at) {
  const SourceTable& table = source.tables[at];
  if (!source.is_database() || table.is_of_people || !is_listed_noun(table_noun(table.name), "account profile"))
    return false;
  const auto holds_it = [&](const SourceTable& named) {
    return named.is_of_people && is_same_noun(table_noun(named.name), "user") &&
           std::ranges::any_of(named.foreign_keys, [&](const ForeignKey& key) {
             return key.target == at && named.is_unique(key.columns) && is_same_person(source, named, key);
           });
  };
  return std::ranges::count_if(source.tables, holds_it) == 1;
}

std::vector<PersonTable> find_candidates(const Source& source, bool is_last_try) {
  std::vector<PersonTable> out;
  std::set<std::size_t> candidates;
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    auto reason = reason_for_people(source.tables[at], is_last_try);
    if (!reason || is_lookalike(source, source.tables[at]) || is_part_of_named_people(source, at)) continue;
    out.push_back({at, *std::move(reason), noun_of(source.tables[at]) == PersonNoun::staff});
    candidates.insert(at);
  }
  // Of two tables that refer to each other, one must stay.
  std::erase_if(out, [&](const PersonTable& each) {
    return belongs_to_others(source, each.table, candidates) && candidates.erase(each.table) > 0;
  });
  return out;
}

std::size_t count_keys_to(const Source& source, std::size_t target) {
  std::size_t count = 0;
  for (const SourceTable& table : source.tables) {
    count += static_cast<std::size_t>(std::ranges::count(table.foreign_keys, target, &ForeignKey::target));
  }
  return count;
}

bool has_uuids(const SourceTable& table) {
  return table.primary_key.size() == 1 && table.columns[table.primary_key.front()].sql_type == "uuid";
}

/// The usable columns whose names suggest a category that `is_wanted` accepts.
std::vector<std::string> columns_by_category(const SourceTable& table, bool (*is_wanted)(const std::string&)) {
  std::vector<std::string> out;
  for (const SourceColumn& column : table.columns) {
    const auto category = category_by_name(column.name, column.type, false);
    if (category && column.unusable.empty() && is_wanted(category->name)) out.push_back(column.name);
  }
  return out;
}

}  // namespace

std::vector<std::string> identifying_columns(const SourceTable& table) {
  return columns_by_category(table, [](const std::string& name) {
    return agreement::covers("user.name", name) || name == "user.contact.email" ||
           name == "user.contact.phone_number" || name == "user.account.username" ||
           name == "user.demographic.date_of_birth";
  });
}

std::vector<std::string> device_columns(const SourceTable& table) {
  return columns_by_category(table, [](const std::string& name) { return agreement::covers("user.device", name); });
}

bool has_personal_columns(const SourceTable& table) {
  const auto is_personal = [](const SourceColumn& column) {
    return category_by_name(column.name, column.type, true).has_value();
  };
  return !identifying_columns(table).empty() || std::ranges::count_if(table.columns, is_personal) > 1;
}

bool describes_persons(const SourceTable& table) { return identity_of(table).is_personal(); }

bool has_password(const SourceTable& table) { return identity_of(table).password; }

bool is_same_person(const Source& source, const SourceTable& table, const ForeignKey& key) {
  if (!table.all_required(key.columns)) return false;
  const std::string& column = table.columns[key.columns.back()].name;
  if (relation_of(column) != Relation::unknown && relation_of(column) != Relation::owner) return false;
  if (table.is_unique(key.columns)) return true;
  // Logins often lack the constraint. An organisation's account has several users, and no user name.
  const SourceTable& target = source.tables[key.target];
  const std::string noun = table_noun(target.name);
  return is_same_noun(table_noun(table.name), "user") && table.is_unique_in_sample(key.columns) &&
         (is_listed_noun(noun, "person profile") || (is_same_noun(noun, "account") && identity_of(target).username));
}

std::vector<PersonTable> find_person_tables(const Source& source) {
  std::vector<PersonTable> out = find_candidates(source, false);
  if (out.empty() && !source.is_database()) out = find_candidates(source, true);
  // The first table's ids have no prefix. "--people contacts" only adds to the people who log in, and must not change
  // their ids.
  const bool adds_to_logins = std::ranges::any_of(out, [&](const PersonTable& each) {
    const SourceTable& table = source.tables[each.table];
    return !table.is_of_people && noun_of(table) == PersonNoun::person && has_password(table);
  });
  std::ranges::stable_sort(out, std::greater(), [&](const PersonTable& each) {
    const SourceTable& table = source.tables[each.table];
    const bool has_noun = noun_of(table) != PersonNoun::none;
    const bool is_named = table.is_of_people && !adds_to_logins;
    return std::tuple(table.use == Use::owned, !each.is_staff, has_noun || is_named, has_noun && is_named,
                      count_keys_to(source, each.table));
  });
  Names prefixes;
  for (std::size_t i = 1; source.is_database() && i < out.size(); ++i) {
    const SourceTable& table = source.tables[out[i].table];
    if (!has_uuids(table)) out[i].id_prefix = prefixes.take(table.label, "person") + "-";
  }
  return out;
}

}  // namespace holdfast::importer::draft
