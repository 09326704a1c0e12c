#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/result.h"
#include "base/secret.h"
#include "storage/store.h"

namespace holdfast::storage {

/// Where the cluster is, and who we are there.
struct RadosOptions {
  std::string pool;
  std::string user = "holdfast";  ///< the cluster knows it as client.holdfast
  std::string keyring;            ///< file; empty: where Ceph's own configuration says
  std::string conf;               ///< file; empty: /etc/ceph/ceph.conf
  /// Keeps this store's objects apart from whatever else lies in the pool.
  std::string name_space = "holdfast";

  /// Names this server to people: "db1:/srv/holdfast/data".
  std::string server = "holdfast";
  /// Names it to the others. Whoever comes with the leader's id is its successor, and takes over at once.
  std::string server_id = "0";
  enum class Role : std::uint8_t {
    owner,     ///< leads from the start: unavailable ("storage.busy") while another does
    follower,  ///< joins the other servers, and leads when SharedStore::contend says so
    observer,  ///< is no server and has no keys; it sees the servers, and forgets them
  } role = Role::owner;
  /// SharedStore::cluster_key, for a follower or observer that is new to the store. An owner gives it to a new store.
  std::shared_ptr<const Key256> cluster_key;
  /// Writes a snapshot of the store into the two folders of a backup; the program knows their format.
  std::function<Result<void>(const Store& snapshot, const std::string& directory, const std::string& keys_directory)>
      write_backup = nullptr;
  /// How long one operation may take before the caller is told `unavailable`. An operation whose answer did not come is
  /// looked for once more, which may take as long again.
  std::chrono::milliseconds patience{15'000};
  /// A server that was not heard of for so long is fenced and replaced by another.
  std::chrono::milliseconds silence{10'000};
  /// An object with more keys than this, or 4 KiB times this in bytes, is split (splitter.h). Ceph warns at 200,000
  /// keys.
  std::uint64_t object_weight_max = 32'768;
  /// Only the leader writes. False is for tests of what two processes do to each other.
  bool alone = true;
  /// Only looks: every write fails.
  bool read_only = false;
  /// Times leases; the system's when null. Borrowed.
  const Clock* clock = nullptr;
  /// For tests: asked after each write that was done; true: its answer is lost on the way.
  std::function<bool()> loses_answer = nullptr;
};

/// What the library exports, by these names: its version, which must be the program's own, for both share the classes
/// of this header; and the function that opens.
using OpenRados = void(const RadosOptions& options, std::shared_ptr<Store> keys, Result<std::unique_ptr<Store>>& out);
inline constexpr char kRadosVersionSymbol[] = "holdfast_rados_version";
inline constexpr char kOpenRadosSymbol[] = "holdfast_open_rados";

/// Loads libholdfast-rados.so, which is installed apart, and opens the store in the cluster. `keys` is a store on this
/// machine, which keeps this server's own key. Errors: unsupported "storage.rados.missing" (not installed),
/// "storage.rados.other" (of another version); those of the engine.
Result<std::unique_ptr<Store>> load_rados(const RadosOptions& options, std::shared_ptr<Store> keys);

}  // namespace holdfast::storage
