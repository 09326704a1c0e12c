#pragma once

#include <atomic>
#include <boost/json/value.hpp>
#include <mutex>

#include "fetch/http_client.h"
#include "workload/host/snapshot_store.h"

namespace holdfast::cli {

/// A gateway's snapshots at the server. It sends only the pieces that the server lacks.
class ServerSnapshots final : public workload::SnapshotStore {
 public:
  /// `url` is the workload's. It borrows `instance`.
  ServerSnapshots(fetch::HttpOptions http, std::string url, std::string proof,
                  const std::atomic<std::uint64_t>& instance);

  Result<std::vector<workload::SnapshotInfo>> list() override;
  Result<void> read(std::uint64_t snapshot, const std::string& part, const workload::ByteSink& sink) override;
  Result<std::uint64_t> save(const std::vector<workload::SnapshotPart>& parts, bool is_final) override;
  Result<void> log_restored(std::uint64_t snapshot) override;
  Result<bool> is_deletion_asked(std::uint64_t snapshot) override;
  Result<void> report_deleted(std::uint64_t snapshot) override;

 private:
  struct Upload {
    std::string path;  ///< of the instance
    std::uint64_t batches = 0;
  };

  Result<fetch::Response> call(const char* method, const std::string& path, Bytes body = {},
                               const char* media_type = "application/octet-stream");
  Result<boost::json::value> post(const std::string& path, const boost::json::object& body);
  /// Returns the positions of the pieces that the server needs.
  Result<boost::json::array> send_batch(Upload& upload, const std::string& query, Bytes body);
  Result<void> send_pieces(Upload& upload, const std::string& query, const std::vector<Bytes>& pieces);
  Result<void> send_part(Upload& upload, const workload::SnapshotPart& part);

  std::string url_, proof_;
  const std::atomic<std::uint64_t>& instance_;
  std::mutex mutex_;
  fetch::HttpClient client_;  ///< under mutex_
};

}  // namespace holdfast::cli
