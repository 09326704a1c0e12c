#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "agreement/plan.h"
#include "disclosure/written/times.h"
#include "importer/table/ids.h"
#include "importer/table/mapping.h"

namespace holdfast::importer {

/// Looks at rows in JSON, which go on as they are, for what a table's rows are looked at for: values that are taken and
/// are most likely not what they should be.
class JsonLook {
 public:
  explicit JsonLook(const agreement::Collection& collection);
  /// One that is no JSON is told of by the server.
  /// Returns the row's subject; empty if it has none.
  std::string look(std::string_view value, std::uint64_t row);

  const Oddities& oddities() const { return oddities_; }
  Ids::Alike alike() { return ids_.alike(); }
  const HiddenCharacters& hidden() const { return ids_.hidden(); }

 private:
  std::vector<std::string> births_;  ///< fields
  const BirthDays days_ = BirthDays::of_the_living();
  Oddities oddities_;
  Ids ids_;
};

}  // namespace holdfast::importer
