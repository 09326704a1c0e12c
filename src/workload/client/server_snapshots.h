#pragma once

#include <atomic>
#include <mutex>

#include "fetch/http_client.h"
#include "workload/host/snapshot_store.h"

namespace holdfast::workload {

/// A gateway's snapshots at the server. It sends only the pieces that the server lacks.
class ServerSnapshots final : public SnapshotStore {
 public:
  /// `url` is the workload's. It borrows `instance`.
  ServerSnapshots(fetch::HttpOptions http, std::string url, const std::atomic<std::uint64_t>& instance);

  Result<std::vector<SnapshotInfo>> list() override;
  Result<void> read(std::uint64_t snapshot, const std::string& part, const ByteSink& sink, PieceRange range) override;
  Result<std::unique_ptr<SnapshotWriter>> begin(ByteSink on_piece, bool is_urgent) override;
  Result<std::uint64_t> log_restored(std::uint64_t snapshot) override;
  Result<std::uint64_t> log_load(const std::string& machine, const Hash& digest) override;
  Result<void> log_tested(const SnapshotTest& test) override;
  Result<void> log_rehearsed(const protocol::RehearsalEnd& end) override;
  std::uint64_t instance() const override { return instance_; }
  Result<void> claim(const protocol::VolumeClaim& claim) override;
  Result<protocol::SnapshotList> overview() override;
  Result<std::uint64_t> replaced_at(const std::string& machine) override;
  Result<std::uint64_t> last_acknowledged() override;
  Result<bool> is_deletion_asked(std::uint64_t snapshot) override;
  Result<void> report_deleted(std::uint64_t snapshot) override;

 private:
  class Upload;

  Result<fetch::Response> call(const char* method, const std::string& path, Bytes body = {},
                               const char* media_type = "application/octet-stream");
  Result<fetch::Response> post_as_instance(const std::string& path, const Bytes& body, const char* media_type);
  Result<std::uint64_t> report(const protocol::SnapshotReport& report);
  Result<protocol::Deletion> relay_deletion(std::uint64_t snapshot, const char* step);

  std::string url_;
  const std::atomic<std::uint64_t>& instance_;
  std::mutex mutex_;
  fetch::HttpClient client_;  ///< under mutex_
};

}  // namespace holdfast::workload
