#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "storage/store.h"

/// Moves a store into another one, of whatever engine: lockers with their versions, files, blobs, journals. What was
/// removed or shredded does not come along, nor do leases. Nobody else writes to either meanwhile.
namespace holdfast::storage {

/// Says that the store is a copy which is not whole.
inline constexpr std::string_view kCopyMark = "copy-unfinished";

struct CopyOptions {
  std::string name;                   ///< of the store; only a copy of the same name goes on where one was stopped
  std::vector<std::string> journals;  ///< their names, which the port does not list
  /// Hears now and then how far a step is, in lockers and blobs: "copying", then "comparing".
  std::function<void(std::string_view step, std::uint64_t done, std::uint64_t total)> progress = nullptr;
};

struct CopySize {
  std::uint64_t lockers = 0, blobs = 0;  ///< of the source
  std::uint64_t there = 0;               ///< of these, in the target already: an earlier call was cut short

  std::uint64_t uploads = 0;  ///< uploaded files of the source

  std::uint64_t all() const { return lockers + blobs + uploads; }
};

/// How much a part of a store has, and a digest of all of it, which is the same on every engine.
struct PartSum {
  std::uint64_t count = 0;
  Hash digest{};
  bool operator==(const PartSum&) const = default;
};
struct StoreSum {
  PartSum keys, records, blobs, entries, uploads;
  bool operator==(const StoreSum&) const = default;
};

/// Takes the target, which is not whole from here on until copy_store is through. Errors: conflict
/// "storage.copy.target" (another store is in it), "storage.copy.other" (a copy of another one is); unavailable
/// "storage.copy.room"; those of the stores.
Result<CopySize> begin_copy(const Store& source, Store& target, const CopyOptions& options);

/// Copies what the target lacks, removes what it has too much, and then reads all of both and compares. Cut short at
/// any moment, it goes on after another begin_copy, also if the source was served in between. Answers what both have.
/// Errors: unavailable "storage.copy.room"; corrupt "storage.copy.differs"; those of the stores.
Result<StoreSum> copy_store(const Store& source, Store& target, const CopySize& size, const CopyOptions& options);

/// For whoever opens a store: unavailable "storage.copy.unfinished" if it is a copy that was cut short.
Result<void> require_whole(const Store& store);

}  // namespace holdfast::storage
