#include "mirror/sync/new_tables.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"
#include "importer/draft/categories.h"
#include "importer/draft/words.h"
#include "mirror/source/engine.h"

namespace holdfast::mirror {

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

Result<std::vector<std::string>> find_new_tables(Connection& source, State& state, const Mapping& mapping,
                                                 const Catalogue& catalogue) {
  HF_TRY(const auto rows, engine_of(source).read_new_columns(source, state.setting("known tables").text, catalogue));
  std::vector<std::string> out;
  std::string table;
  for (const auto& row : rows) {
    const std::string column = row[1].value_or("");
    if (row[0] == table || mapping.ignores(row[0].value_or(""), column) ||
        (!is_true(row[2]) && !seems_personal(mapping, column)))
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
