#pragma once

#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {

/// Which containers with `once` have succeeded on the volumes. Each has a mark, which is an empty file among the
/// volumes and an item of a snapshot's `finished_jobs`. Errors: unavailable "workload.system"; those of write_file.
class TaskHistory {
 public:
  explicit TaskHistory(const std::string& volumes_folder) : folder_(volumes_folder + "/.finished-tasks") {}

  static std::string mark(const Hash& release, const std::string& container);
  bool has(const std::string& mark) const;
  Result<std::set<std::string>> marks() const;
  /// The task's own writes become durable first.
  Result<void> add(const std::string& mark) const;
  /// Ignores texts that are not marks.
  Result<void> replace(const std::set<std::string>& wanted) const;
  /// Forgets other releases, so that a return to earlier settings runs its tasks again.
  Result<void> keep_only(const Hash& release) const;

 private:
  std::string folder_;
};

}  // namespace holdfast::workload
