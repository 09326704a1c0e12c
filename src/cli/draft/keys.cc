#include "cli/draft/keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <unordered_set>

#include "cli/draft/categories.h"
#include "cli/draft/nouns.h"
#include "cli/draft/people.h"
#include "cli/table/column_names.h"
#include "disclosure/unicode.h"

namespace holdfast::cli::draft {
namespace {

using ColumnTest = std::function<bool(std::size_t)>;

std::optional<std::size_t> first_column(const SourceTable& table, const ColumnTest& test) {
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    if (table.columns[at].unusable.empty() && test(at)) return at;
  }
  return std::nullopt;
}

/// True if every sampled row has values in these columns, and no two rows have the same ones.
bool is_unique_in_sample(const SourceTable& table, const Columns& columns) {
  std::unordered_set<std::string> seen;
  for (std::size_t row = 0; row < table.columns[columns.front()].sample.size(); ++row) {
    std::string values;
    for (const std::size_t at : columns) {
      const std::string_view value = disclosure::trimmed(table.columns[at].sample[row]);
      if (value.empty()) return false;
      values.append(value).push_back('\0');
    }
    if (!seen.insert(std::move(values)).second) return false;
  }
  return true;
}

/// What the column identifies. A telephone number or a postal code identifies no row.
std::optional<Words> entity_of(const SourceTable& table, std::size_t at) {
  const SourceColumn& column = table.columns[at];
  // The import's own name for the id. In any other place it is more probably the subject of a message.
  if (at == 0 && folded(column.name) == "subject") return Words{"subject"};
  if (!is_text(column.type) && column.type != FieldType::integer) return std::nullopt;
  auto identified = identified_by(column.name);
  if (!identified) {
    const Words words = split_words(column.name);
    const bool is_noun = words.size() == 1 && person_noun(words.front()) != PersonNoun::none;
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
  return entity && entity->size() == 1 && person_noun(entity->front()) != PersonNoun::none;
}

bool is_email(const SourceTable& table, std::size_t at) {
  const auto category = category_by_name(table.columns[at].name, table.columns[at].type, false);
  return category && category->name == "user.contact.email";
}

bool is_linked(const SourceTable& table, std::size_t at) {
  return std::ranges::any_of(table.foreign_keys,
                             [at](const ForeignKey& key) { return std::ranges::count(key.columns, at) > 0; });
}

bool is_plain_id(std::string_view column) { return is_listed(joined(split_words(column)), "id uuid guid pk"); }

void infer_primary_key(SourceTable& table) {
  if (!table.primary_key.empty() && table.all_usable(table.primary_key)) return;
  table.primary_key.clear();
  for (const Columns& key : table.unique_keys) {
    if (table.primary_key.empty() && table.all_required(key) && table.all_usable(key)) table.primary_key = key;
  }
  const bool of_people = table.is_of_people || person_noun(table_noun(table.name)) != PersonNoun::none;
  const ColumnTest is_plain = [&](std::size_t at) { return is_plain_id(table.columns[at].name); };
  const ColumnTest is_named = [&](std::size_t at) {
    const auto entity = entity_of(table, at);
    return entity && identified_by(table.columns[at].name) && names_table(*entity, table.name);
  };
  const ColumnTest is_bare = [&](std::size_t at) { return entity_of(table, at) == Words(); };
  for (const ColumnTest& test : {is_plain, is_named, is_bare}) {
    const auto found =
        first_column(table, [&](std::size_t at) { return test(at) && is_unique_in_sample(table, {at}); });
    if (found && table.primary_key.empty()) table.primary_key = {*found};
  }
  if (!table.primary_key.empty() || !of_people) return;
  if (const auto found = first_column(table, [&](std::size_t at) { return is_plain(at) || is_named(at); })) {
    table.primary_key = {*found};
    table.doubt = fmt::format(
        "{} is empty or repeats in some rows. The import rejects a row without an id, and merges rows with the same "
        "one",
        table.columns[*found].name);
  }
}

/// False if the samples show that most of the values are no ids of the target.
bool values_may_match(const SourceColumn& column, const SourceTable& target, std::size_t id) {
  if (!target.sample_is_whole || target.columns[id].sample.empty()) return true;
  std::unordered_set<std::string_view> ids;
  for (const std::string& value : target.columns[id].sample) ids.insert(disclosure::trimmed(value));
  std::ptrdiff_t balance = 0;
  for (const std::string& each : column.sample) {
    const std::string_view value = disclosure::trimmed(each);
    if (!value.empty()) balance += ids.contains(value) ? 1 : -1;
  }
  return balance >= 0;
}

/// Adds the foreign key if names, types and values allow it.
bool try_link(Source& source, std::size_t from, std::size_t at, std::size_t to) {
  SourceTable& table = source.tables[from];
  const SourceTable& target = source.tables[to];
  const SourceColumn& column = table.columns[at];
  if (target.primary_key.size() != 1) return false;
  // With both "id" and "customer_number" in the target, a "customer_number" does not mean the primary key.
  const auto namesake = first_column(
      target, [&](std::size_t other) { return folded(target.columns[other].name) == folded(column.name); });
  const bool means_namesake =
      namesake && to != from && !is_linked(target, *namesake) && !names_person_by_role(column.name);
  const std::size_t id = means_namesake ? *namesake : target.primary_key.front();
  if (source.is_database() && (!target.is_unique({id}) || column.sql_type != target.columns[id].sql_type)) return false;
  if (!values_may_match(column, target, id)) return false;
  table.foreign_keys.push_back({.columns = {at}, .target = to, .target_columns = {id}, .declared = false});
  return true;
}

/// Rails and Django store a link to any table as a type and an id.
bool is_polymorphic(const SourceTable& table, const Words& entity) {
  const std::string type = joined(entity) + "type";
  return first_column(table, [&](std::size_t at) { return joined(split_words(table.columns[at].name)) == type; })
      .has_value();
}

/// The one table that `entity` names, preferably in the schema of the table that refers to it.
std::optional<std::size_t> table_named(const Source& source, const Words& entity, const std::string& schema) {
  std::vector<std::size_t> all, near;
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    const SourceTable& table = source.tables[at];
    if (table.primary_key.empty() || !names_table(entity, table.name)) continue;
    all.push_back(at);
    if (table.schema == schema && is_same_noun(joined(entity), joined(table_words(table.name)))) near.push_back(at);
  }
  if (near.size() == 1) return near.front();
  return all.size() == 1 ? std::optional(all.front()) : std::nullopt;
}

void link_by_table_names(Source& source, std::size_t from) {
  const SourceTable& table = source.tables[from];
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    auto entity = entity_of(table, at);
    if (!entity || entity->empty() || !table.columns[at].unusable.empty() || is_linked(table, at) ||
        is_polymorphic(table, *entity))
      continue;
    auto target = table_named(source, *entity, table.schema);
    // "target_account_id" names an account, but "stripe_customer_id" is another system's id.
    const bool has_role = relation_of(table.columns[at].name) != Relation::unknown;
    if (!target && has_role) target = table_named(source, {entity->back()}, table.schema);
    if (target && (*target != from || (has_role && table.primary_key != Columns{at})))
      try_link(source, from, at, *target);
  }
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
        return key.columns == Columns{at} && !source.tables[key.target].unusable.empty();
      });
    }
    if (is_linked(table, at) || people.empty()) continue;
    const std::size_t main = people.front().table;
    if (table.owner_column == at) {
      const Columns& id = source.tables[main].primary_key;
      if (id.size() == 1)
        source.tables[from].foreign_keys.push_back(
            {.columns = {at}, .target = main, .target_columns = id, .declared = false});
    } else if (names_person_by_role(column.name) && !is_polymorphic(table, entity_of(table, at).value_or(Words()))) {
      const bool lists_people = std::ranges::count(people, from, &PersonTable::table) > 0;
      if (lists_people || people.size() == 1) try_link(source, from, at, lists_people ? from : main);
    }
  }
}

/// A file of people whose id is not named like the file: "export.csv" with "customer_id", or with only an address.
void infer_person_id(SourceTable& table) {
  const bool named = table.is_of_people || person_noun(table_noun(table.name)) != PersonNoun::none;
  const bool may_list_people = named || (topic_of(table.name).category.empty() && !identifying_columns(table).empty());
  if (!table.primary_key.empty() || !may_list_people || table.owner_column) return;
  const auto id = first_column(table, [&](std::size_t at) { return is_person_id(table, at); });
  if (id && (is_linked(table, *id) || !is_unique_in_sample(table, {*id}))) return;
  const auto email =
      first_column(table, [&](std::size_t at) { return is_email(table, at) && is_unique_in_sample(table, {at}); });
  if (id) {
    table.primary_key = {*id};
  } else if (email) {
    table.primary_key = {*email};
    table.doubt = fmt::format("it has no id, so {} is the subject's id. An id that never changes is better",
                              table.columns[*email].name);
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
  if (is_single && table.sample_is_whole && is_unique_in_sample(table, {person})) {
    table.primary_key = {person};
    table.doubt =
        "it seems to have one row for each person. If a person has several, add a column that tells them apart";
    return;
  }
  const ColumnTest is_row_id = [&](std::size_t at) {
    return is_id(at) && !is_linked(table, at) && !is_person_id(table, at);
  };
  const ColumnTest is_time = [&](std::size_t at) { return table.columns[at].type == FieldType::time; };
  const ColumnTest is_date = [&](std::size_t at) { return table.columns[at].type == FieldType::date; };
  for (const ColumnTest& test : {is_row_id, ColumnTest(is_id), is_time, is_date}) {
    const auto found = first_column(table, [&](std::size_t at) {
      return at != person && test(at) && is_unique_in_sample(table, {person, at});
    });
    if (!found) continue;
    table.primary_key = {person, *found};
    table.doubt = fmt::format("{} is taken for the key. The import rejects a person's second row with the same value",
                              table.columns[*found].name);
    return;
  }
}

}  // namespace

void infer_keys(Source& source) {
  const bool of_files = !source.is_database();
  for (SourceTable& table : source.tables) infer_primary_key(table);
  for (std::size_t at = 0; at < source.tables.size(); ++at) link_by_table_names(source, at);
  if (of_files) std::ranges::for_each(source.tables, infer_person_id);
  if (of_files && find_person_tables(source).empty()) imply_people(source);
  const std::vector<PersonTable> people = find_person_tables(source);
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    link_to_people(source, at, people);
    if (of_files) infer_row_key(source.tables[at], people);
  }
}

}  // namespace holdfast::cli::draft
