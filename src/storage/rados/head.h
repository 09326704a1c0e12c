#pragma once

#include "storage/rados/cluster.h"

namespace holdfast::storage {

/// The object that says what store this is, and who leads it (claim.h).
inline constexpr char kHead[] = "holdfast";

/// Sees to it that the pool's store and `local`, the store on this machine, belong together. Makes both where neither
/// is. Answers the cluster key. Errors: "storage.format", "storage.parts.differ", "storage.rados.none", "storage.none".
Result<Key256> open_head(Cluster& cluster, Store& local, const RadosOptions& options);

/// For a new leader, before it writes anything else: makes earlier releases refuse the store. Returns true until
/// `note_objects_split` has followed an upgrade from format 1 or 2. Errors: "storage.format".
Result<bool> upgrade_head(Cluster& cluster);
Result<void> note_objects_split(Cluster& cluster);

}  // namespace holdfast::storage
