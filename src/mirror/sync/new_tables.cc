#include "mirror/sync/new_tables.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"
#include "importer/draft/categories.h"
#include "importer/draft/words.h"
#include "mirror/source/mapped_sql.h"

namespace holdfast::mirror {
namespace {

constexpr std::string_view kAppTables = R"(
  SELECT oid, format('%s.%I', relnamespace::regnamespace, relname) AS name FROM pg_class
  WHERE relkind IN ('r', 'p') AND relpersistence <> 't' AND oid >= 16384 AND oid NOT IN (SELECT inhrelid FROM pg_inherits))";

constexpr std::string_view kNewColumns = R"(
  SELECT name, attname, EXISTS (SELECT FROM pg_constraint WHERE conrelid = t.oid AND attnum = ANY (conkey) AND confrelid = ANY ($2::oid[]))
  FROM ({}) t JOIN pg_attribute ON attrelid = t.oid AND attnum > 0 AND NOT attisdropped
  WHERE name NOT IN (SELECT unnest($1::text[])) AND t.oid <> ALL ($2::oid[])
  ORDER BY name, 3 DESC, attnum)";

}  // namespace

bool seems_personal(const Mapping& mapping, const std::string& column) {
  namespace draft = importer::draft;
  const auto words = draft::split_words(column);
  if (words.size() > 1 && (words.back() == "id" || words.back() == "uuid")) {
    const std::string& noun = words[words.size() - 2];
    if (draft::is_listed(noun, "user account owner author customer member person profile sender recipient"))
      return true;
    for (const CollectionMapping& people : mapping.people()) {
      if (has_word(people.table, noun) || has_word(people.table, noun + "s")) return true;
    }
  }
  for (const CollectionMapping& mapped : mapping.collections) {
    if (!mapped.is_people && column != "id" &&
        (mapped.subject == "t." + column || mapped.subject == "t." + quote_identifier(column)))
      return true;
  }
  const auto category = draft::category_by_name(column, agreement::FieldType::text, false);
  const auto identifying = {"user.contact.email", "user.contact.phone", "user.contact.address.street", "user.name",
                            "user.device.ip"};
  return category && (draft::is_sensitive(category->name) || std::ranges::any_of(identifying, [&](const char* each) {
                        return category->name.starts_with(each);
                      }));
}

Result<void> remember_tables(Connection& source, State& state, const Mapping& mapping, bool is_first_run) {
  if (!is_first_run && !state.setting("known tables").is_null) return {};
  // The state of an earlier release has no list. OIDs ascend, so the publication's shows which tables came before it.
  HF_TRY(const auto rows, source.query(fmt::format("SELECT ARRAY(SELECT name FROM ({}) t WHERE $1 OR oid < ALL "
                                                   "(SELECT oid FROM pg_publication WHERE pubname = $2))",
                                                   kAppTables),
                                       {is_first_run ? "t" : "f", mapping.name}));
  state.set("known tables", rows.at(0)[0].value_or("{}"));
  return {};
}

Result<std::vector<std::string>> find_new_tables(Connection& source, State& state, const Mapping& mapping,
                                                 const Catalogue& catalogue) {
  std::string mapped = "{}";
  for (const auto& [name, table] : catalogue) append_to_array(mapped, std::to_string(table.oid));
  HF_TRY(const auto rows,
         source.query(fmt::format(kNewColumns, kAppTables), {state.setting("known tables").text, mapped}));
  std::vector<std::string> out;
  std::string table;
  for (const auto& row : rows) {
    const std::string column = row[1].value_or("");
    if (row[0] == table || mapping.ignores(row[0].value_or(""), column) ||
        (row[2] != "t" && !seems_personal(mapping, column)))
      continue;
    table = row[0].value_or("");
    out.push_back(
        to_plain(fmt::format("the new table {} seems personal (column {}), and exports and erasures miss it. Add it "
                             "to the agreement and the mapping, or list it under 'ignore-tables'",
                             table, column)));
  }
  return out;
}

}  // namespace holdfast::mirror
