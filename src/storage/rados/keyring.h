#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>

#include "storage/rados/cluster.h"
#include "storage/rados/sealing.h"

namespace holdfast::storage {

/// The drawers' keys, for all servers of a store. They lie in one object, sealed for each server's public key. The
/// private keys lie on the servers' own disks, so any one server can go on alone, however long it was away.
///
/// Old states of that object stay on the cluster's disks. A key that is dropped is therefore gone only when every
/// server has *renewed*: it has put a new public key into the ring, and shredded its old private key. Thread-safe.
class Keyring {
 public:
  struct Member {
    std::string name;
    Bytes public_key;
    Bytes box;  ///< the key of Ring::sealed, for this member
  };
  struct Ring {
    std::uint64_t version = 0;     ///< of the object; 0: there is none yet
    std::uint64_t generation = 0;  ///< how often keys were dropped
    std::map<std::string, Member, std::less<>> members;
    Bytes sealed;
    std::size_t format_age = 0;  ///< above 0, servers of an earlier format can read it
    bool is_open = false;        ///< this server could open `sealed`, which has the keys
    std::map<LockerId, Secret> keys;
  };

  /// `local`: a store on this machine. `cluster_key` keeps whoever runs the cluster from adding a member. All borrowed.
  Keyring(Cluster& cluster, Store& local, const Key256& cluster_key, const RadosOptions& options)
      : cluster_(cluster), local_(local), cluster_key_(cluster_key), options_(options) {}

  /// As it was last read.
  std::shared_ptr<const Ring> current() const { return ring_.load(); }
  Result<void> refresh();
  /// Corrupt "storage.shelf.key" unless this server could open it.
  Result<void> require_open() const;

  /// Null if there is no such key.
  Result<Secret> find(const LockerId& name);
  /// Makes a key under each name. Every member can open them on return.
  Result<void> add(std::span<const LockerId> names);
  Result<void> drop(std::span<const LockerId> names);

  /// Makes the ring unreadable to servers of earlier formats. They check the head's format only when they open the
  /// store, but read the ring four times a second and before they lead.
  Result<void> exclude_legacy_servers();

  /// Renews, unless this process has done so since keys were last dropped. Makes this server a member if it is none.
  Result<void> renew();
  /// Nothing on this machine opens a ring of an earlier generation. Empty before this process has renewed.
  std::optional<std::uint64_t> renewed() const;
  /// The public key with which a server that cannot open the ring asks to be admitted.
  Result<Bytes> application();
  /// Does nothing unless the member of this id has the key `replaces`, or that is empty and there is none.
  Result<void> admit(const std::string& id, const Member& member, ByteView replaces);
  Result<void> remove(const std::string& id);

 private:
  /// A private key on this machine that is to become the only one.
  struct Next {
    LockerId slot;
    Bytes public_key;
    std::uint64_t generation = 0;  ///< when it was made
  };
  Result<void> read();
  Result<void> open(Ring& ring) const;
  /// Writes what `change` makes of the ring, until it answers that nothing is left to change.
  Result<void> update(const std::function<bool(Ring&)>& change);
  Result<void> make_next();
  Result<std::vector<LockerId>> slots() const;

  Cluster& cluster_;
  Store& local_;
  const Key256& cluster_key_;
  const RadosOptions& options_;
  std::mutex mutex_;  ///< held while the object or the private keys are read or changed
  std::atomic<std::shared_ptr<const Ring>> ring_{std::make_shared<const Ring>()};
  std::optional<Next> next_;
  std::atomic<std::int64_t> renewed_ = -1;
};

}  // namespace holdfast::storage
