// Store format 6 and Ceph store format 1 have one key locker for each subject, in place of the key tree.
#pragma once

#include <functional>

#include "vault/keys/key_tree.h"

namespace holdfast::vault {

/// True if a subject's key is still in a key locker.
Result<bool> has_key_lockers(const storage::Store& store);

/// Moves all key lockers into the tree, unless the store is marked as migrated. Nothing else may use the keys
/// meanwhile. After an error or a crash, the next call continues.
Result<void> migrate_key_lockers(storage::Store& store, KeyTree& tree,
                                 const std::function<void(unsigned percent)>& on_progress);

}  // namespace holdfast::vault
