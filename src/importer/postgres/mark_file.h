#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/descriptor.h"
#include "base/result.h"

namespace holdfast::importer::postgres {

/// A keyed hash that names a row or a subject.
using MarkId = std::array<std::uint64_t, 2>;

/// What is remembered about one row or subject.
struct Mark {
  enum class State : std::uint8_t { none, sent, stored, erased };
  MarkId id{};
  std::uint64_t value = 0;
  State state = State::none;
  bool is_of_this_run = false;  ///< not saved
  bool is_used = false;         ///< the slot of the hash table
  bool is_skipped = false;      ///< the row is unchanged, and the server has not listed its record; not saved
  bool is_stale = false;        ///< the source no longer has the row, and the server has its record; not saved
  bool had_record = false;      ///< an earlier run stored the row; not saved
};

/// A hash table of marks with its append-only file. A large table lives in an unnamed file beside that one, so the
/// kernel can page it out. Not thread-safe.
///
/// The file has 32 bytes of header, and 32 bytes for each change: the id, the value, the state and a checksum, as
/// big-endian numbers. The last change to an id counts.
/// Errors: unavailable "cli.import.state"; corrupt "cli.import.state.damaged".
class MarkFile {
 public:
  /// Creates the file if there is none. With an empty path, nothing is saved.
  static Result<MarkFile> open(const std::string& path);

  /// Makes room for this many marks in all.
  Result<void> reserve(std::uint64_t marks);
  /// Adds the mark in the state `none` if it is missing. The pointer is valid until the next call.
  Result<Mark*> at(const MarkId& id);
  /// Queues the mark's present state for write().
  void save(const Mark& mark);
  /// Appends the queued changes. With `durable`, they and all earlier ones are on disk when it returns.
  Result<void> write(bool durable);
  /// Leaves only the marks for which `keep` is true in the file. Call it last.
  Result<void> compact(const std::function<bool(const Mark&)>& keep);
  std::uint64_t count(const std::function<bool(const Mark&)>& matches) const;

 private:
  struct Unmap {
    std::size_t bytes;
    void operator()(Mark* marks) const;
  };
  explicit MarkFile(std::string path) : path_(std::move(path)) {}
  Result<void> load();
  std::span<Mark> slots() const { return {table_.get(), capacity_}; }

  std::string path_;
  Descriptor file_;
  std::unique_ptr<Mark, Unmap> table_{nullptr, Unmap{0}};
  std::uint64_t capacity_ = 0, used_ = 0;
  std::uint64_t changes_ = 0;  ///< in the file and in `queued_`
  std::string queued_;
  bool is_synced_ = true;
};

/// For a failed system call on the state's file or folder.
std::unexpected<Error> state_error(const std::string& path, int number);

}  // namespace holdfast::importer::postgres
