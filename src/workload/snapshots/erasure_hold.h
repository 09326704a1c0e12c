#pragma once

#include "workload/snapshots/data.h"

namespace holdfast::workload {

/// A mirror's state must know every person and file that the other volumes have, so it is saved after them.
inline bool follows_copy(const sealed::VolumeSpec& volume) {
  return !volume.restore_to.empty() && !volume.ready.empty();
}

/// A mirror forgets a person's files when their erasure ends. It ends none between `begin` and this object's end, so
/// its saved state knows every file of the snapshot. It borrows its arguments.
class ErasureHold {
 public:
  ErasureHold(WorkloadData& data, const sealed::VolumeSpec& volume) : data_(data), volume_(volume) {}
  ErasureHold(const ErasureHold&) = delete;
  ErasureHold& operator=(const ErasureHold&) = delete;
  /// It also ends a hold that a killed gateway has left.
  ~ErasureHold() { static_cast<void>(run("rm -f").has_value()); }
  Result<void> begin() const { return run("touch"); }

 private:
  Result<void> run(const char* action) const;

  WorkloadData& data_;
  const sealed::VolumeSpec& volume_;
};

}  // namespace holdfast::workload
