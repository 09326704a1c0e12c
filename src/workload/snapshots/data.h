// Where a workload's volumes, images and secrets are: on this machine, or in a cluster.
#pragma once

#include <map>
#include <memory>

#include "base/stream.h"
#include "sealed/provenance/workload_spec.h"
#include "workload/databases/postgres.h"
#include "workload/host/snapshot_store.h"
#include "workload/snapshots/local_disk.h"
#include "workload/snapshots/state.h"

namespace holdfast::workload {

class AheadCopy;
struct Launch;
struct LoadPlan;
struct ClusterSetup;

/// All calls block, and one thread at a time makes them.
class WorkloadData {
 public:
  virtual ~WorkloadData() = default;
  virtual bool is_cluster() const { return false; }
  virtual Result<VolumeState> read_state() = 0;
  virtual Result<void> write_state(const VolumeState& state) = 0;

  virtual Result<std::set<std::string>> volumes() = 0;
  /// The volumes that the trustee must create, because the release only mounts them.
  virtual Result<std::set<std::string>> provided_volumes(const sealed::WorkloadSpec& /*spec*/) { return {}; }
  /// The volume's files that a process has open for reading and writing, as databases do. A cluster does not show them.
  virtual std::set<std::uint64_t> open_inodes(const std::string& /*volume*/) { return {}; }
  /// Opens a regular file without following a link. It is empty if that fails, and always in a cluster.
  virtual Descriptor open_file(const std::string& /*volume*/, const std::string& /*path*/, int /*access*/) {
    return Descriptor();
  }
  virtual bool can_copy_atomically(const std::set<std::string>& /*volumes*/) { return false; }
  using WhilePaused = std::function<Result<void>(const std::function<Result<void>()>&)>;
  /// run_tool takes the path of a volume in the copy in place of its name.
  virtual Result<std::unique_ptr<DisposableFolder>> copy_atomically(const WhilePaused& /*while_paused*/) {
    return nullptr;
  }
  /// Runs a system tool, never the release's, as root in the volume's folder. No link leads from there to the host.
  virtual Result<CommandEnd> run_tool(const std::string& volume, std::vector<std::string> words,
                                      const Streams& streams) = 0;
  /// Frees what run_tool keeps between its calls.
  virtual void detach() = 0;
  /// Fails if a volume that was created for a restore has come with somebody's data.
  virtual Result<void> require_unused(const std::string& volume, const std::stop_token& stop) = 0;
  enum class Removal : std::uint8_t { for_reuse, for_good };
  /// Deletes the data of existing volumes. No container of this process may run.
  virtual Result<void> remove(const std::set<std::string>& names, Removal removal) = 0;

  virtual bool has_image(const Hash& image) = 0;
  /// Writes an archive of the image's OCI layout. Null if its layers were not kept.
  virtual ByteSource image_source(const Hash& image, const std::stop_token& stop) = 0;
  /// The release's secrets in base64, by their paths in the folder of secrets.
  virtual Result<std::map<std::string, std::string>> secrets(const sealed::WorkloadSpec& spec) = 0;
  /// As in RunLimits.
  virtual Result<std::set<std::string>> finished_jobs() = 0;
};

/// Both borrow their arguments.
std::unique_ptr<WorkloadData> open_local_data(const Launch& launch);
std::unique_ptr<WorkloadData> open_cluster_data(const ClusterSetup& setup);

/// What saving and restoring work with.
struct SnapshotSetup {
  SnapshotStore& store;
  WorkloadData& data;
  std::string workload, machine;
  std::function<void(const std::string&)> notify;  ///< gets nothing that the workload chose
  VolumeState state{};                             ///< with which the instance starts
  const AheadCopy* ahead = nullptr;
  std::vector<std::shared_ptr<const LoadPlan>> loads{};  ///< take the place of a snapshot
  /// What a release's mirror needs of the schema. A test checks it on the restored data.
  std::function<SchemaCheck(const sealed::WorkloadSpec&)> schema_check{};
  /// Fetches this version, which is in force but held, and imports its images.
  std::function<Result<sealed::WorkloadSpec>(std::uint32_t version)> fetch_held{};
  std::function<void()> on_loaded{};  ///< once the inputs of `loads` are no longer needed
};

}  // namespace holdfast::workload
