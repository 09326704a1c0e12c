#include "storage/rados/head.h"

#include <algorithm>

#include "base/hash.h"
#include "storage/rados_format.h"

namespace holdfast::storage {
namespace {

// Attributes of the head. `proof` shows whether a cluster key is this store's.
constexpr char kFormat[] = "format", kId[] = "id", kProof[] = "proof";
// Format 3 adds the key tree, maps with parts and paged re-encryption of drawers. Format 4 adds the heads of
// collections. Each reads the earlier ones as they are.
constexpr std::string_view kFormatsRead[] = {"1", "2", "3", kRadosFormat};
// Set until the large objects of format 1 or 2 have been split.
constexpr char kUnsplit[] = "unsplit";
constexpr std::size_t kIdBytes = 16;
// In the store on this machine, beside the id. `made`: the head was seen in the cluster.
constexpr LockerId kHere{};
constexpr char kMade[] = "made", kClusterKey[] = "cluster key";

/// What this machine knows of the store.
struct Known {
  Bytes id;  ///< empty: nothing
  Key256 cluster_key;
  bool was_made = false;

  std::string proof() const { return to_hex(hmac_sha256(cluster_key.view(), id).view()); }
};

Result<Known> load_known(const Store& local) {
  HF_TRY(const auto id, local.get(Shelf::records, kHere, kId));
  HF_TRY(const auto made, local.get(Shelf::records, kHere, kMade));
  HF_TRY(auto kept, local.get(Shelf::records, kHere, kClusterKey));
  if (!id || !kept) return Known{};
  HF_TRY(Key256 key, Key256::from(*kept));
  wipe(*kept);
  return Known{*id, std::move(key), made == "1"};
}

Result<void> save_known(Store& local, const Known& known) {
  LockerChange change{Shelf::records, kHere, kAnyVersion, {{kId, known.id}, {kMade, known.was_made ? "1" : "0"}}, {}};
  change.puts.push_back({kClusterKey, Bytes(known.cluster_key.view())});
  const auto saved = local.apply({&change, 1});
  wipe(change.puts.back().value);
  HF_CHECK(saved.front());
  return {};
}

Result<void> require_known_format(const Read& head, const std::string& where) {
  if (const std::string format = head.attribute(kFormat); std::ranges::count(kFormatsRead, format) == 0) {
    return fail(Code::unsupported, "storage.format", where,
                "this store has format '" + format + "', which this version does not support; use a newer version of holdfast");
  }
  return {};
}

Result<void> require_match(const Read& head, const Known& known, const std::string& where) {
  HF_CHECK(require_known_format(head, where));
  if (known.id == head.attribute(kId) && known.proof() == head.attribute(kProof)) return {};
  return fail(
      Code::corrupt, "storage.parts.differ", where,
      "this machine has no keys for this store. To join its servers, copy the folder keys/ from one of them, including "
      "cluster.key, and start with an empty folder data/");
}

}  // namespace

Result<bool> upgrade_head(Cluster& cluster) {
  for (const Patience patience(cluster);;) {
    Read read;
    read.attributes().start(cluster, kHead);
    if (const int result = read.wait(); result < 0) return cluster.error(result, kHead);
    const std::string format = read.attribute(kFormat);
    if (format == kRadosFormat) return !read.attribute(kUnsplit).empty();
    HF_CHECK(require_known_format(read, kHead));
    Write write;
    write.require(kFormat, format).set(kFormat, kRadosFormat);
    if (format == "1" || format == "2") write.set(kUnsplit, "1");
    write.start(cluster, kHead);
    const int result = write.wait();
    if (result < 0 && (result != -ETIMEDOUT || patience.is_over())) return cluster.error(result, kHead, true);
  }
}

Result<void> note_objects_split(Cluster& cluster) {
  Write write;
  write.set(kUnsplit, "").start(cluster, kHead);
  const int result = write.wait();
  return result < 0 ? Result<void>(cluster.error(result, kHead)) : Result<void>();
}

Result<Key256> open_head(Cluster& cluster, Store& local, const RadosOptions& options) {
  const std::string where = options.pool + "/" + options.name_space;
  HF_TRY(Known known, load_known(local));
  const bool joins = !known.was_made && options.cluster_key && options.role != RadosOptions::Role::owner;
  for (const Patience patience(cluster);;) {
    Read read;
    read.attributes().start(cluster, kHead);
    const int result = read.wait();
    if (result == 0) {
      if (joins) known = {read.attribute(kId), options.cluster_key->copy(), false};
      HF_CHECK(require_match(read, known, where));
      if (!std::exchange(known.was_made, true) && !options.read_only) HF_CHECK(save_known(local, known));
      return std::move(known.cluster_key);
    }
    if (result != -ENOENT) return cluster.error(result, kHead);
    if (known.was_made || joins) {
      return fail(Code::corrupt, "storage.rados.none", where,
                  "no store was found, but this machine has the keys of one; check pool and namespace under rados:, or "
                  "restore a backup");
    }
    if (options.read_only || options.role == RadosOptions::Role::observer) {
      return fail(Code::not_found, "storage.none", where, "no store exists here yet; 'holdfast serve' creates it");
    }
    if (patience.is_over()) return cluster.error(-ETIMEDOUT, kHead, true);
    if (known.id.empty()) {
      known = {to_hex(random_bytes(kIdBytes)), options.cluster_key ? options.cluster_key->copy() : Key256::random(),
               false};
      HF_CHECK(save_known(local, known));
    }
    Write write;
    write.create().set(kFormat, kRadosFormat).set(kId, known.id).set(kProof, known.proof()).start(cluster, kHead);
    const int made = write.wait();
    if (made < 0 && !is_lost_race(made) && made != -ETIMEDOUT) return cluster.error(made, kHead, true);
  }
}

}  // namespace holdfast::storage
