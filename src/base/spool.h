// Room for more bytes than should be in memory. Beyond a bound they are in an unnamed file, which vanishes with the
// process, encrypted under a key that is never saved.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/descriptor.h"
#include "base/result.h"
#include "base/secret.h"

namespace holdfast {

/// TMPDIR, or else /tmp.
std::string temporary_folder();
/// On failure the descriptor is invalid, and errno has the cause.
Descriptor open_unnamed_file(const std::string& folder);

/// Byte strings, numbered from 0. Not thread-safe.
class Spool {
 public:
  struct Options {
    std::string folder;
    std::size_t memory_bytes_max = 0;
    /// Makes the error for an errno.
    std::function<std::unexpected<Error>(int number)> fail;
    bool keeps_reserve = false;  ///< It fills only DiskSpace::spare_bytes.
  };

  explicit Spool(Options options) : options_(std::move(options)) {}

  /// After a failure, every later call fails too.
  Result<void> push(std::string bytes);
  Result<std::string> read(std::size_t number) const;
  std::size_t size() const { return in_memory_.size() + in_file_.size(); }
  bool has_file() const { return static_cast<bool>(file_); }
  /// The first failure of `push`.
  const Result<void>& health() const { return health_; }

 private:
  struct Extent {
    std::uint64_t offset = 0;
    std::size_t size = 0;
  };
  Result<void> write(std::string bytes);

  Options options_;
  std::vector<std::string> in_memory_;  ///< the first ones
  std::vector<Extent> in_file_;         ///< the rest
  std::uint64_t memory_bytes_ = 0, file_bytes_ = 0, room_checked_until_ = 0;
  Descriptor file_;
  Key256 key_ = Key256::random();
  Result<void> health_;
};

/// A text that grows at its end, stored as blocks of a spool that many texts can share. A block ends only where an
/// `append` did. A failure of the spool is reported when the text is read.
class SpooledText {
 public:
  explicit SpooledText(Spool& spool) : spool_(&spool) {}

  void append(ByteView bytes);
  /// Moves the blocks of `other`, which must have the same spool.
  void append(SpooledText&& other);
  /// Moves the last block to the spool, so that a text that has stopped growing needs no memory.
  void flush();
  std::uint64_t size_bytes() const { return size_bytes_; }

  std::size_t block_count() const { return blocks_.size() + (last_.empty() ? 0 : 1); }
  Result<std::string> block(std::size_t number) const;
  Result<void> visit_blocks(const std::function<Result<void>(ByteView)>& visit) const;

 private:
  Spool* spool_;
  std::vector<std::size_t> blocks_;
  std::string last_;
  std::uint64_t size_bytes_ = 0;
};

}  // namespace holdfast
