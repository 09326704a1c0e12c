// Finds the people, and the columns whose values are ids that were issued to the test accounts' rows.
#pragma once

#include <unordered_map>

#include "importer/observe/activity.h"

namespace holdfast::importer::observe {

struct People {
  std::size_t table = 0;
  std::array<Row, 2> rows;  ///< of the accounts
};
/// Errors: invalid "cli.draft.people".
Result<People> find_people(const Source& source, const Recording& recording, const Activity& activity);

struct Issuer {
  std::size_t table = 0, column = 0;
  auto operator<=>(const Issuer&) const = default;
};
/// The values that name one new row of the whole database: numbers in a counter's range, and long unique texts.
using Issued = std::unordered_map<std::string, Issuer>;
Issued issued_ids(const Source& source, const Recording& recording, const Activity& activity, std::size_t people);

/// Adds the links that no foreign key declares, and sets ForeignKey::seen on all that a made row uses.
void add_links(Source& source, const Recording& recording, const Activity& activity, const Issued& issued);

/// True if the row has a value in the key's columns, and is of its kind.
bool uses(const ForeignKey& key, const Row& row);

}  // namespace holdfast::importer::observe
