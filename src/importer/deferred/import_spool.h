#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/descriptor.h"
#include "base/result.h"
#include "base/secret.h"

// Room for what an import keeps until its source has ended. Beyond a few MiB it is in unnamed files in TMPDIR, which
// vanish with the process. Errors: unavailable "cli.import.spool".
namespace holdfast::importer {

/// Byte strings, numbered from 0. The file is encrypted under a key that is never saved. Not thread-safe.
class Spool {
 public:
  Result<void> push(std::string bytes);
  Result<std::string> read(std::size_t number) const;

 private:
  struct Extent {
    std::uint64_t offset = 0;
    std::size_t size = 0;
  };
  std::vector<std::string> in_memory_;  ///< the first ones
  std::vector<Extent> in_file_;         ///< the rest
  std::uint64_t memory_bytes_ = 0, file_bytes_ = 0;
  Descriptor file_;
  Key256 key_ = Key256::random();
};

/// Zeroed memory that the kernel can page out. It is not encrypted.
Result<std::shared_ptr<void>> map_scratch(std::size_t bytes);

}  // namespace holdfast::importer
