// Orders a person's deletions for MySQL, which checks foreign keys row by row and cannot combine statements.
#pragma once

#include <string>
#include <vector>

#include "importer/draft/ownership.h"

namespace holdfast::importer::draft {

/// Deletes the rows of `table` from which `path` leads to the person.
struct Deletion {
  std::size_t table = 0;
  Path path;
  std::string also;  ///< further conditions, each after an AND
  Path also_path{};  ///< which they follow
  /// The row that points to this one, as a customer does to an address, is deleted first.
  bool follows_holder = false;
};

/// Each deletion comes before those that would cut its path, and as far as possible before those that its rows would
/// block. `deletions` must list children before their parents.
std::vector<Deletion> in_deletion_order(const Source& source, std::vector<Deletion> deletions);

}  // namespace holdfast::importer::draft
