#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>

#include "agreement/plan.h"
#include "importer/table/chunks.h"

namespace holdfast::cli {

/// What `import --dry-run` has in a server's place: judges chunks as a deposit does, by their rows alone, and keeps
/// nothing. What custody holds already it does not know.
class DryRun {
 public:
  /// `merge`: a row changes what it has a value for.
  DryRun(const agreement::Collection& collection, bool merge) : collection_(collection), merge_(merge) {}
  /// A chunk's answer as the server's import gives it, with every fault. One after the other, in their order.
  Result<std::string> judge(const importer::Chunk& chunk);

 private:
  struct First {
    std::string subject;
    std::uint64_t row = 0;
  };
  const agreement::Collection& collection_;
  const bool merge_;
  std::unordered_map<std::string, First> unique_;  ///< who has a value that only one may have
};

}  // namespace holdfast::cli
