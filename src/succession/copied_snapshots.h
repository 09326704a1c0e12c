#pragma once

#include "succession/takeover.h"
#include "vault/files/snapshot_shelf.h"

namespace holdfast::succession {

/// Decrypts each piece of a copied store that is not in `checked`, and adds it. corrupt "takeover.snapshot" if a
/// machine's newest good snapshot is damaged. An older one gets a warning.
Result<void> check_copied_snapshots(const TakeoverOptions& options, storage::Store& store,
                                    const vault::SnapshotShelf& shelf, std::set<StoredFileId>& checked);

/// Writes the `files` volumes of the workload's newest good snapshot, as workload::kAheadTitle describes.
Result<void> write_volumes_ahead(const TakeoverOptions& options, const SuccessorDir& own,
                                 const vault::SnapshotShelf& shelf);

}  // namespace holdfast::succession
