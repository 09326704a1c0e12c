// Uploaded files on Ceph. Each is striped over objects of 4 MiB, "file/<id>.<number>", which spread over the OSDs.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>

#include "storage/file_store.h"
#include "storage/rados/maps.h"

namespace holdfast::storage {

/// A file is listed before its first object is written and until its last is removed, so a crash leaks none.
class StripedFiles final : public FileStore {
 public:
  /// Borrows both. `may_write` fails once this server no longer leads.
  StripedFiles(Cluster& cluster, Maps& maps, std::function<Result<void>()> may_write)
      : cluster_(cluster), maps_(maps), may_write_(std::move(may_write)) {}

  Result<void> create(const StoredFileId& id, std::uint64_t expected_bytes) override;
  Result<void> write(const StoredFileId& id, std::uint64_t offset, ByteView bytes) override;
  /// RADOS acknowledges only durable writes.
  Result<void> sync(const StoredFileId&) override { return {}; }
  Result<void> read(const StoredFileId& id, std::uint64_t offset, std::size_t size, Bytes& out) const override;
  Result<void> remove(const StoredFileId& id) override;
  Result<std::vector<ListedFile>> list(std::optional<StoredFileId> after, std::size_t count) const override;

 private:
  Result<std::uint64_t> size_of(const StoredFileId& id) const;
  Result<void> require_room(std::uint64_t bytes);

  Cluster& cluster_;
  Maps& maps_;
  std::function<Result<void>()> may_write_;
  std::mutex room_mutex_;
  std::optional<std::uint64_t> room_;  ///< as the monitors said last
  std::uint64_t most_room_ = 0;        ///< that they have said, which stands in for the pool's capacity
  std::chrono::steady_clock::time_point room_due_;
};

}  // namespace holdfast::storage
