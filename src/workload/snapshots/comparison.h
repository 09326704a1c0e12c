#pragma once

#include "workload/databases/dumped_values.h"
#include "workload/snapshots/inventory.h"
#include "workload/snapshots/volume_copier.h"

namespace holdfast::workload {

/// Compares the volumes that a test has just restored with the snapshot's parts and its inventory. Names and counts go
/// only to the workload's output file. It borrows its arguments, and its calls block.
class RestoreComparison {
 public:
  RestoreComparison(const SnapshotSetup& setup, VolumeCopier& copier, std::uint64_t snapshot,
                    std::optional<Inventory> inventory, std::stop_token stop)
      : setup_(setup), copier_(copier), snapshot_(snapshot), inventory_(std::move(inventory)), stop_(std::move(stop)) {}

  /// Errors: corrupt "workload.snapshot.differs"; those of the store and of the volume's commands.
  Result<void> compare(const sealed::VolumeSpec& volume);
  /// Why the snapshot is not proven although no difference was found. Empty if it is.
  std::vector<std::string> unknowns() const;

 private:
  Result<void> compare_files(const sealed::VolumeSpec& volume, const Inventory::Volume& listed);
  Result<void> compare_file(const sealed::VolumeSpec& volume);
  Result<void> compare_postgres(const sealed::VolumeSpec& volume, const Inventory::Volume& listed);
  Result<void> compare_mysql(const sealed::VolumeSpec& volume, const Inventory::Volume& listed);
  Result<void> compare_tables(const sealed::VolumeSpec& volume, const Inventory::Volume& listed, const Tables& dumped,
                              const Tables& restored);
  Result<void> compare_sums(const sealed::VolumeSpec& volume, const DumpedValues& saved, const DumpedValues& restored);
  /// Returns false if the rows could not be compared.
  Result<bool> compare_own_mysql_dump(const sealed::VolumeSpec& volume, const ServerInventory& listed);
  Result<void> read(const sealed::VolumeSpec& volume, const std::function<void(ByteView)>& take);
  Result<void> dump_again(const sealed::VolumeSpec& volume, const std::vector<std::string>& words,
                          const std::function<void(ByteView)>& take);
  /// Succeeds if `difference` is empty.
  Result<void> require_none(const sealed::VolumeSpec& volume, const std::string& difference);

  const SnapshotSetup& setup_;
  VolumeCopier& copier_;
  std::uint64_t snapshot_;
  std::optional<Inventory> inventory_;
  std::stop_token stop_;
  std::set<std::string> compared_;
  std::vector<std::string> uncompared_values_;
};

}  // namespace holdfast::workload
