#pragma once

#include <map>
#include <optional>
#include <string>

#include "storage/rados/cluster.h"
#include "storage/rados/shelf_keys.h"
#include "storage/shared.h"

namespace holdfast::storage {

/// The object "root-keys". Its attributes are the servers' reports, encrypted under the cluster key. Its one omap item
/// is the leader's publication, encrypted under a secret in a drawer, so that only a server's private key opens it. It
/// is no locker, so backups and copies leave it out.
class RadosRootKeyExchange final : public RootKeyExchange {
 public:
  /// The name of the secret in its drawer. No locker has this id, except with odds of 2^-128.
  static constexpr LockerId kSecret{{255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255}};

  /// Borrows all but `server_id`.
  RadosRootKeyExchange(Cluster& cluster, ShelfKeys& shelf_keys, const Key256& cluster_key, std::string server_id)
      : cluster_(cluster), shelf_keys_(shelf_keys), cluster_key_(cluster_key), server_id_(std::move(server_id)) {}

  Result<void> report(ByteView report) override;
  Result<std::map<std::string, Bytes>> reports() const override;
  Result<void> publish(ByteView keys) override;
  Result<std::optional<Bytes>> published() const override;

 private:
  Cluster& cluster_;
  ShelfKeys& shelf_keys_;
  const Key256& cluster_key_;
  const std::string server_id_;
};

}  // namespace holdfast::storage
