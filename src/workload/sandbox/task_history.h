#pragma once

#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {

/// Which containers with `once` have run on the volumes, in any release. Each has a mark, which is an empty file among
/// the volumes and an item of a snapshot's `finished_jobs`. From the task's start until its outcome is known, the mark
/// ends with "+started". Errors: unavailable "workload.system"; those of write_file.
class TaskHistory {
 public:
  explicit TaskHistory(const std::string& volumes_folder) : folder_(volumes_folder + "/.finished-tasks") {}

  static std::string mark(const Hash& release, const std::string& container);
  static bool is_start(const std::string& mark);
  /// True if the task has succeeded.
  bool has(const std::string& mark) const;
  /// True if the task has started, and no outcome is recorded.
  bool is_open(const std::string& mark) const;
  Result<std::set<std::string>> marks() const;

  Result<void> record_start(const std::string& mark) const;
  /// The task's own writes become durable first.
  Result<void> record_success(const std::string& mark) const;
  /// The task may run again.
  Result<void> record_failure(const std::string& mark) const;
  /// Ignores texts that are not marks.
  Result<void> replace(const std::set<std::string>& wanted) const;
  /// Part of the data is gone, so a success may no longer hold. The tasks of `repeated` run again, and all others wait
  /// for a decision.
  Result<void> doubt_all(const std::optional<Hash>& repeated) const;

 private:
  Result<void> create(const std::string& name) const;
  Result<void> remove(const std::string& name) const;

  std::string folder_;
};

}  // namespace holdfast::workload
