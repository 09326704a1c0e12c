#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "base/result.h"

namespace holdfast::importer {

/// Finds the people who must exist before an import's rows can be stored. A row stands if each missing person whom it
/// references is created by a row that stands, which holds for a cycle too. People and unique values are hashes.
class ReferenceGraph {
 public:
  struct Size {
    std::size_t rows = 0, references = 0, claims = 0;
  };
  /// Errors: those of map_scratch.
  static Result<ReferenceGraph> create(const Size& size);

  /// Add exactly what `size` counted, in the source's order. References and claims belong to the last row.
  void add_row(std::uint64_t subject, bool creates);
  void add_reference(std::uint64_t missing_person);
  void add_claim(std::uint64_t unique_value);
  /// Call it once, after the last row.
  void solve();
  /// True once for each person whom one standing row creates and another references.
  bool take_needed(std::uint64_t person);

 private:
  struct Row {
    std::uint64_t subject;
    bool creates, has_fallen;
  };
  struct Link {
    std::uint64_t value, row;
  };
  struct Person {
    std::uint64_t id, standing_rows;
    bool is_needed;
  };
  ReferenceGraph() = default;
  Person* find(std::uint64_t id);
  void count_people();
  /// Also fells the rows that depend on it.
  void fell(std::uint64_t row);

  std::shared_ptr<void> memory_;
  std::span<Row> rows_;
  std::span<Link> references_, claims_;
  std::span<Person> people_;
  std::span<std::uint64_t> stack_;
  Size added_;
};

}  // namespace holdfast::importer
