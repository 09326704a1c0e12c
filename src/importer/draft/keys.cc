#include "importer/draft/keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>

#include "disclosure/unicode.h"
#include "importer/draft/categories.h"
#include "importer/draft/key_values.h"
#include "importer/draft/links.h"
#include "importer/draft/nouns.h"
#include "importer/draft/ownership.h"
#include "importer/draft/people.h"
#include "importer/table/column_names.h"

namespace holdfast::importer::draft {
namespace {

using ColumnTest = std::function<bool(std::size_t)>;

std::optional<std::size_t> first_column(const SourceTable& table, const ColumnTest& test) {
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    if (table.columns[at].unusable.empty() && test(at)) return at;
  }
  return std::nullopt;
}

/// What the column identifies. A telephone number or a postal code identifies no row.
std::optional<Words> entity_of(const SourceTable& table, std::size_t at) {
  const SourceColumn& column = table.columns[at];
  // The import's own name for the id. In any other place it is more probably the subject of a message.
  if (at == 0 && folded(column.name) == "subject") return Words{"subject"};
  if (!is_text(column.type) && column.type != FieldType::integer) return std::nullopt;
  auto identified = identified_by(column.name);
  if (!identified) {
    Words words = split_words(column.name);
    // A column "users" holds their number.
    const bool is_noun = words.size() == 1 && !words.front().ends_with('s') && words.front() != "people" &&
                         person_noun(words.front()) != PersonNoun::none;
    // A column "customer" holds ids, unless it holds names.
    const auto is_spaced = [](const std::string& value) {
      return disclosure::trimmed(value).find(' ') != std::string_view::npos;
    };
    if (is_noun && std::ranges::none_of(column.sample, is_spaced)) return words;
  }
  return identified && !category_by_name(column.name, column.type, false) ? identified : std::nullopt;
}

bool is_person_id(const SourceTable& table, std::size_t at) {
  const auto entity = entity_of(table, at);
  if (at == 0 && entity == Words{"subject"}) return true;
  return entity && entity->size() == 1 && person_noun(entity->front()) != PersonNoun::none;
}

bool is_email(const SourceTable& table, std::size_t at) {
  const auto category = category_by_name(table.columns[at].name, table.columns[at].type, false);
  return category && category->name == "user.contact.email";
}

bool is_plain_id(std::string_view column) { return is_listed(joined(split_words(column)), "id uuid guid pk"); }

/// True for "roles_users" with a "role_id": its "user_id" is not its own id.
bool is_join_table(const SourceTable& table) {
  Words words = table_words(table.name);
  if (words.size() != 2) return false;
  return std::ranges::all_of(words, [&](const std::string& word) {
    return std::ranges::any_of(table.columns, [&](const SourceColumn& column) {
      return is_same_noun(joined(identified_by(column.name).value_or(Words())), word);
    });
  });
}

/// A unique column can serve as the people's id even if it allows NULL. An e-mail address changes, so it comes last.
void use_unique_column_as_id(SourceTable& table) {
  const ColumnTest fits = [&](std::size_t at) {
    return table.is_unique({at}) && table.is_unique_in_sample({at}) && !is_secret(category_of(table, at, true).name);
  };
  auto found = first_column(table, [&](std::size_t at) { return fits(at) && !is_email(table, at); });
  if (!found) found = first_column(table, fits);
  if (!found) return;
  table.primary_key = {*found};
  table.doubts.push_back(
      fmt::format("it has no primary key, so the unique column {} is its id. The import rejects a row without one",
                  table.columns[*found].name));
}

void infer_primary_key(SourceTable& table) {
  if (!table.primary_key.empty() && table.all_usable(table.primary_key)) return;
  table.primary_key.clear();
  const bool of_people = table.is_of_people || person_noun(table_noun(table.name)) != PersonNoun::none;
  for (const Columns& key : table.unique_keys) {
    // A subject's id cannot be withheld.
    if (of_people && key.size() == 1 && is_secret(category_of(table, key.front(), true).name)) continue;
    if (table.primary_key.empty() && table.all_required(key) && table.all_usable(key)) table.primary_key = key;
  }
  if (!table.primary_key.empty()) return;
  const ColumnTest is_plain = [&](std::size_t at) { return is_plain_id(table.columns[at].name); };
  const ColumnTest is_named = [&](std::size_t at) {
    const auto entity = entity_of(table, at);
    return entity && identified_by(table.columns[at].name) && names_table(*entity, table.name) && !is_join_table(table);
  };
  const ColumnTest is_bare = [&](std::size_t at) { return entity_of(table, at) == Words(); };
  for (const ColumnTest& test : {is_plain, is_named, is_bare}) {
    const auto found = first_column(table, [&](std::size_t at) { return test(at) && table.is_unique_in_sample({at}); });
    if (found && table.primary_key.empty()) table.primary_key = {*found};
  }
  if (table.primary_key.empty() && of_people) use_unique_column_as_id(table);
  if (!table.primary_key.empty() || !of_people) return;
  if (const auto found = first_column(table, [&](std::size_t at) { return is_plain(at) || is_named(at); })) {
    table.primary_key = {*found};
    table.doubts.emplace_back(fmt::format(
        "{} is empty or repeats in some rows. The import rejects a row without an id, and merges rows with the same "
        "one",
        table.columns[*found].name));
  }
}

/// The target's own column of this name. A foreign key of the target is not its own.
std::optional<std::size_t> namesake_in(const SourceTable& target, const std::string& name) {
  return first_column(target, [&](std::size_t at) {
    return folded(target.columns[at].name) == folded(name) && !is_linked(target, at);
  });
}

std::string missing_ids_doubt(const Source& source, const SourceColumn& column, const SourceTable& target) {
  return fmt::format("{} has ids that {} lacks. {}", column.name, target.label,
                     source.is_database()
                         ? "An unknown owner's rows are not imported, and an unknown reference stays empty"
                         : "If they are deleted people, remove their rows before the import");
}

/// Adds the foreign key if names, types and values allow it.
bool try_link(Source& source, std::size_t from, std::size_t at, std::size_t to) {
  SourceTable& table = source.tables[from];
  const SourceTable& target = source.tables[to];
  const SourceColumn& column = table.columns[at];
  if (target.primary_key.size() != 1) return false;
  // An "original_author_id" is an id in the system from which the row was migrated.
  if (any_listed(split_words(column.name), "original external remote legacy") && names_person_by_role(column.name))
    return false;
  // With both "id" and "customer_number" in the target, a "customer_number" does not mean the primary key.
  const auto namesake = namesake_in(target, column.name);
  const bool means_namesake = namesake && to != from && !names_person_by_role(column.name);
  // A "member_num" can be a count, whose values match small ids by chance.
  if (source.is_database() && !namesake && column.type == FieldType::integer &&
      any_listed(split_words(column.name), "num number"))
    return false;
  const std::size_t id = means_namesake ? *namesake : target.primary_key.front();
  if (from == to && id == at) return false;
  if (source.is_database() && (!target.is_unique({id}) || column.sql_type != target.columns[id].sql_type)) return false;
  const IdMatches matches = match_ids(column, target, id);
  if (matches.missing > matches.found + (source.is_database() ? matches.placeholders : 0)) return false;
  if (matches.missing > 0) table.doubts.push_back(missing_ids_doubt(source, column, target));
  table.foreign_keys.push_back({.columns = {at}, .target = to, .target_columns = {id}, .declared = false});
  return true;
}

/// A "customer_number" among users is their own number, even if there is a table of customers.
bool is_own_number(const SourceTable& table, std::size_t at) {
  const Words words = split_words(table.columns[at].name);
  return person_noun(table_noun(table.name)) != PersonNoun::none && is_listed(words.back(), "number no nr num code");
}

void link_by_table_names(Source& source, std::size_t from, const TableIndex& index) {
  const SourceTable& table = source.tables[from];
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    auto entity = entity_of(table, at);
    if (!entity || entity->empty() || !table.columns[at].unusable.empty() || is_linked(table, at) ||
        is_polymorphic(table, at) || is_own_number(table, at))
      continue;
    auto target = index.find(*entity, table.schema);
    // "target_account_id" names an account, but "stripe_customer_id" is another system's id.
    const bool has_role = relation_of(table.columns[at].name) != Relation::unknown;
    if (has_role && (!target || (*target == from && table.primary_key != Columns{at})))
      target = index.find({entity->back()}, table.schema);
    // The "task_id" of "build_task_steps" names a row of "build_tasks", even if there is a table "tasks".
    if (const Words own = table_words(table.name); own.size() > 1 && !may_name_person(table.columns[at].name)) {
      const auto sibling = index.find({own.front(), joined(*entity)}, table.schema);
      // "post_tags" has a "tag_id" itself, and only links to the tags.
      if (sibling &&
          std::ranges::count(source.tables[*sibling].columns, table.columns[at].name, &SourceColumn::name) == 0)
        target = sibling;
    }
    if (target && (*target != from || (has_role && table.primary_key != Columns{at})))
      try_link(source, from, at, *target);
  }
}

/// What the column that --owner names refers to: a column of the same name among people, else another table's primary
/// key of that name, else the id of the main table of people.
ForeignKey owner_target(const Source& source, std::size_t from, std::size_t at,
                        const std::vector<PersonTable>& people) {
  const std::string& name = source.tables[from].columns[at].name;
  const auto link_to = [at](std::size_t table, Columns columns) {
    return ForeignKey{.columns = {at}, .target = table, .target_columns = std::move(columns), .declared = false};
  };
  const std::size_t main = people.front().table;
  if (is_plain_id(name)) return link_to(main, source.tables[main].primary_key);
  for (const PersonTable& each : people) {
    const auto found = namesake_in(source.tables[each.table], name);
    // People can have a "creator" too, which is no id of theirs.
    const bool is_role = source.is_database() && found && !source.tables[each.table].is_unique({*found}) &&
                         may_link_to_person(name) && relation_of(name) != Relation::unknown;
    if (found && each.table != from && !is_role) return link_to(each.table, {*found});
  }
  for (std::size_t other = 0; other < source.tables.size() && source.is_database(); ++other) {
    const auto found = namesake_in(source.tables[other], name);
    if (found && other != from && source.tables[other].primary_key == Columns{*found} && !names_person_by_role(name))
      return link_to(other, {*found});
  }
  return link_to(main, source.tables[main].primary_key);
}

/// A wrong link would give rows to the wrong people. Without a link, the draft refuses --owner.
void link_owner(Source& source, std::size_t from, std::size_t at, const std::vector<PersonTable>& people) {
  ForeignKey key = owner_target(source, from, at, people);
  SourceTable& table = source.tables[from];
  const SourceTable& target = source.tables[key.target];
  const bool is_id = key.target_columns == target.primary_key;
  if (key.target_columns.size() != 1 || !(is_id || (source.is_database() && target.is_unique(key.target_columns))))
    return;
  const std::size_t id = key.target_columns.front();
  const IdMatches matches = match_ids(table.columns[at], target, id);
  if (matches.found == 0 && matches.missing > 0) return;
  if (!target.is_implied) {
    table.doubts.push_back(fmt::format("{} is assumed to hold values of {}{}", table.columns[at].name,
                                       target.label_of(id), matches.missing > 0 ? ", which lacks some of them" : ""));
  }
  table.foreign_keys.push_back(std::move(key));
}

/// Numbers match by chance, so an "order_id" needs a namesake among the people, or text values that are their ids.
bool may_identify_people(const Source& source, std::size_t from, std::size_t at,
                         const std::vector<PersonTable>& people) {
  const SourceColumn& column = source.tables[from].columns[at];
  const ForeignKey key = owner_target(source, from, at, people);
  const SourceColumn& id = source.tables[key.target].columns[key.target_columns.front()];
  const IdMatches matches = match_text_ids(column, id);
  return hints_at_person(column.name) || folded(id.name) == folded(column.name) || matches.found > matches.missing;
}

/// --owner says that a column leads to a person, so a guess that leads it to nobody is wrong.
void replace_guesses_against_owner(Source& source, const std::vector<PersonTable>& people) {
  const auto has_owner = [](const SourceTable& table) { return table.owner_column.has_value(); };
  if (people.empty() || std::ranges::none_of(source.tables, has_owner)) return;
  const std::vector<Owned> owned = Ownership(source).owned();
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    const std::optional<std::size_t> column = source.tables[at].owner_column;
    if (!column) continue;
    const auto is_wrong = [&, columns = Columns{*column}](const ForeignKey& key) {
      return key.is_guessed() && !key.is_given && key.columns == columns && !has_owner(source.tables[key.target]) &&
             std::ranges::count(owned, key.target, &Owned::table) == 0;
    };
    if (may_identify_people(source, at, *column, people) && std::erase_if(source.tables[at].foreign_keys, is_wrong) > 0)
      link_owner(source, at, *column, people);
  }
}

/// True if there is one table of people, or if --people names the first and the others are guesses without logins.
bool has_clear_main_table(const Source& source, const std::vector<PersonTable>& people) {
  return std::all_of(people.begin() + 1, people.end(), [&](const PersonTable& each) {
    const SourceTable& table = source.tables[each.table];
    return source.tables[people.front().table].is_of_people && !table.is_of_people && !each.is_staff &&
           !has_password(table) && !is_listed_noun(table_noun(table.name), "user account profile");
  });
}

/// Links "author_id", the column that --owner names, and in files a column that is named like the people's id.
void link_to_people(Source& source, std::size_t from, const std::vector<PersonTable>& people) {
  const SourceTable& table = source.tables[from];
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    const SourceColumn& column = table.columns[at];
    if (!column.unusable.empty()) continue;
    for (const PersonTable& each : people) {
      const SourceTable& target = source.tables[each.table];
      const std::string& id = target.columns[target.primary_key.front()].name;
      const bool is_namesake = !source.is_database() && each.table != from && folded(id) == folded(column.name) &&
                               entity_of(target, target.primary_key.front()) != Words();
      const bool links_back = std::ranges::count(target.foreign_keys, from, &ForeignKey::target) > 0;
      if (is_namesake && !links_back && !is_linked(table, at) &&
          (table.primary_key != Columns{at} || each.table < from))
        try_link(source, from, at, each.table);
    }
    if (table.owner_column == at) {
      std::erase_if(source.tables[from].foreign_keys, [&](const ForeignKey& key) {
        return !key.is_given && key.columns == Columns{at} && !source.tables[key.target].unusable.empty();
      });
    }
    if (is_linked(table, at) || people.empty()) continue;
    const std::size_t main = people.front().table;
    if (table.owner_column == at) {
      link_owner(source, from, at, people);
    } else if (names_person_by_role(column.name) && !is_polymorphic(table, at)) {
      // With several tables of people, only an employee's manager is certain to be in the same one.
      const auto own = std::ranges::find(people, from, &PersonTable::table);
      const bool is_staff = own != people.end() && own->is_staff;
      if (is_staff || has_clear_main_table(source, people)) try_link(source, from, at, is_staff ? from : main);
    }
  }
}

bool has_link_to(const SourceTable& table, std::size_t target) {
  return std::ranges::count(table.foreign_keys, target, &ForeignKey::target) > 0;
}

/// Links a column whose values occur in a unique column of the people in table `to`.
void link_by_values(Source& source, std::size_t from, std::size_t at, std::size_t to) {
  constexpr std::size_t kMatchesMin = 3, kMatchesPerMissMin = 9;
  SourceTable& table = source.tables[from];
  const SourceTable& target = source.tables[to];
  const SourceColumn& column = table.columns[at];
  const bool hints = hints_at_person(column.name), is_first = from != to && !has_link_to(table, to);
  for (std::size_t id = 0; id < target.columns.size(); ++id) {
    const IdMatches matches = match_text_ids(column, target.columns[id]);
    if (matches.found == 0 || (from == to && (id == at || !names_person_by_role(column.name)))) continue;
    const bool is_id = target.primary_key == Columns{id};
    // Next to a link, a user name or an e-mail address is a copy, and names no second person.
    if ((!is_id || category_by_name(column.name, column.type, true)) && !(hints && is_first)) continue;
    // On a federated server most senders are not local users, so a fitting name needs only one id.
    const bool is_likely = hints ? is_id || matches.found > matches.missing
                                 : matches.found >= std::max(kMatchesMin, kMatchesPerMissMin * matches.missing);
    if (!is_likely) continue;
    if (matches.missing > 0) table.doubts.push_back(missing_ids_doubt(source, column, target));
    table.foreign_keys.push_back(
        {.columns = {at}, .target = to, .target_columns = {id}, .declared = false, .by_values = true});
    return;
  }
}

/// Links the columns of a database whose names lead to no single table.
void link_remaining(Source& source, std::size_t from, const std::vector<PersonTable>& people) {
  const SourceTable& table = source.tables[from];
  const auto lists_users = [&](const PersonTable& each) {
    return is_same_noun(table_noun(source.tables[each.table].name), "user");
  };
  const auto users = std::ranges::find_if(people, lists_users);
  const bool has_users = std::ranges::count_if(people, lists_users) == 1;
  const bool has_staff = std::ranges::any_of(people, &PersonTable::is_staff);
  const bool of_people = std::ranges::count(people, from, &PersonTable::table) > 0;
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    const SourceColumn& column = table.columns[at];
    // Two tables of people can have the same login for different people.
    if (!column.unusable.empty() || is_polymorphic(table, at) || (of_people && !may_name_person(column.name))) continue;
    for (const PersonTable& each : people) {
      if (!is_linked(table, at)) link_by_values(source, from, at, each.table);
    }
    if (!has_users || of_people || is_linked(table, at)) continue;
    const Words words = split_words(column.name);
    const bool is_uid = joined(words) == "uid" && column.type == FieldType::integer &&
                        table.primary_key != Columns{at} && !has_link_to(table, users->table);
    // Users write rows, whereas customers and contacts are only listed.
    const bool is_writer = !has_staff && names_person_by_role(column.name) &&
                           any_listed(words, "author creator poster doer uploader reviewer by");
    if (joined(words) == "userid" || is_uid || is_writer) try_link(source, from, at, users->table);
  }
}

/// A file of people whose id is not named like the file: "export.csv" with "customer_id", or with only an address.
void infer_person_id(SourceTable& table) {
  const bool named = table.is_of_people || person_noun(table_noun(table.name)) != PersonNoun::none;
  const bool may_list_people = named || (topic_of(table.name).category.empty() && has_personal_columns(table));
  if (!table.primary_key.empty() || !may_list_people || table.owner_column || is_join_table(table)) return;
  const auto id = first_column(table, [&](std::size_t at) { return is_person_id(table, at); });
  if (id && (is_linked(table, *id) || !table.is_unique_in_sample({*id}))) return;
  const auto email =
      first_column(table, [&](std::size_t at) { return is_email(table, at) && table.is_unique_in_sample({at}); });
  if (id) {
    table.primary_key = {*id};
  } else if (email) {
    table.primary_key = {*email};
    table.doubts.emplace_back(fmt::format("it has no id, so {} is the subject's id. An id that never changes is better",
                                          table.columns[*email].name));
  }
}

/// Adds a table for the people whom the files name, for example by "customer_id", but do not list.
void imply_people(Source& source) {
  for (const SourceTable& table : source.tables) {
    auto id = table.owner_column;
    if (!id) id = first_column(table, [&](std::size_t at) { return is_person_id(table, at); });
    if (!id)
      id = first_column(table, [&](std::size_t at) {
        return relation_of(table.columns[at].name) == Relation::owner && entity_of(table, at);
      });
    if (!id) id = first_column(table, [&](std::size_t at) { return is_email(table, at); });
    if (!id || !table.unusable.empty()) continue;
    const std::string name = table.columns[*id].name;
    source.tables.push_back(
        {.name = name, .label = name, .columns = {{.name = name}}, .primary_key = {0}, .is_implied = true});
    return;
  }
}

/// Finds what tells the rows of a file apart, alone or together with the person.
void infer_row_key(SourceTable& table, const std::vector<PersonTable>& people) {
  const auto link = std::ranges::find_if(table.foreign_keys, [&](const ForeignKey& key) {
    return std::ranges::count(people, key.target, &PersonTable::table) > 0 &&
           table.owner_column.value_or(key.columns.front()) == key.columns.front();
  });
  if (!table.primary_key.empty() || link == table.foreign_keys.end()) return;
  const std::size_t person = link->columns.front();
  const std::string_view topic = topic_of(table.name).category;
  const auto is_id = [&](std::size_t at) {
    return entity_of(table, at) || is_listed(folded(table.columns[at].name), "event key slug");
  };
  const bool has_other_id = first_column(table, [&](std::size_t at) { return at != person && is_id(at); }).has_value();
  const bool is_single =
      topic == "user.account.settings" || topic == "user.contact.address" || (topic.empty() && !has_other_id);
  if (is_single && table.sample_is_whole && table.is_unique_in_sample({person})) {
    table.primary_key = {person};
    table.doubts.emplace_back(
        "it seems to have one row for each person. If a person has several, add a column that tells them apart");
    return;
  }
  const ColumnTest is_row_id = [&](std::size_t at) {
    return is_id(at) && !is_linked(table, at) && !is_person_id(table, at);
  };
  const ColumnTest is_time = [&](std::size_t at) { return table.columns[at].type == FieldType::time; };
  const ColumnTest is_date = [&](std::size_t at) { return table.columns[at].type == FieldType::date; };
  for (const ColumnTest& test : {is_row_id, ColumnTest(is_id), is_time, is_date}) {
    const auto found = first_column(table, [&](std::size_t at) {
      return at != person && test(at) && table.is_unique_in_sample({person, at});
    });
    if (!found) continue;
    table.primary_key = {person, *found};
    table.doubts.emplace_back(
        fmt::format("{} is assumed to be the key. The import rejects a person's second row with the same value",
                    table.columns[*found].name));
    return;
  }
}

}  // namespace

bool is_polymorphic(const SourceTable& table, std::size_t column) {
  const auto entity = identified_by(table.columns[column].name);
  // A "user_type" next to a "user_id" is the kind of user.
  if (!entity || entity->empty() || person_noun(entity->back()) != PersonNoun::none) return false;
  if (category_by_name(table.columns[column].name, table.columns[column].type, false)) return false;
  // In "ac_id" and "ac_type", the first word only abbreviates the table.
  const auto has_prefix = [&](const SourceColumn& other) {
    return joined(split_words(other.name)).starts_with(joined(*entity));
  };
  if (table.primary_key == Columns{column} ||
      (table.columns.size() > 2 && std::ranges::all_of(table.columns, has_prefix)))
    return false;
  const std::string type = *entity == Words{"object"} ? "contenttypeid" : joined(*entity) + "type";
  return std::ranges::any_of(table.columns,
                             [&](const SourceColumn& other) { return joined(split_words(other.name)) == type; });
}

void infer_keys(Source& source) {
  const bool of_files = !source.is_database();
  for (SourceTable& table : source.tables) infer_primary_key(table);
  const TableIndex index(source);
  for (std::size_t at = 0; at < source.tables.size(); ++at) link_by_table_names(source, at, index);
  if (!of_files) link_by_bare_names(source, index);
  if (of_files) std::ranges::for_each(source.tables, infer_person_id);
  if (of_files && find_person_tables(source).empty()) imply_people(source);
  const std::vector<PersonTable> people = find_person_tables(source);
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    link_to_people(source, at, people);
    if (of_files) {
      infer_row_key(source.tables[at], people);
    } else {
      link_remaining(source, at, people);
    }
  }
  if (of_files) return;
  replace_guesses_against_owner(source, people);
  weigh_links_to_people(source, people);
  find_peoples_values(source, people);
  mark_keys_to_show(source, people);
}

}  // namespace holdfast::importer::draft
