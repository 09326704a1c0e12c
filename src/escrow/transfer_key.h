#pragma once

#include "base/secret.h"
#include "storage/store.h"

namespace holdfast::vault {
class Vault;
}

namespace holdfast::escrow {

/// The blob with the random seed of a store's transfer keys. It is in the trustee's own backups, but in no transfer.
inline constexpr std::string_view kSeedBlob = "transfer-seed";

struct TransferKey {
  std::uint64_t id = 0;  ///< public; 0 for a log's first key
  Key256 key;
};

/// Does nothing if the store has a seed. `may_have_copies` keeps the first key as earlier releases derived it.
Result<void> create_seed(storage::Store& store, bool may_have_copies);
/// `epoch` is that of the ledger. The number of gaps counts too, because a gap can lose the entry that began an epoch.
Result<TransferKey> transfer_key_in_force(const storage::Store& store, const vault::Vault& vault, std::uint64_t epoch,
                                          std::size_t gaps);
/// A restored store can thus open a copy of the log that is newer than itself.
Result<Key256> transfer_key_with_id(const storage::Store& store, const vault::Vault& vault, std::uint64_t id);

}  // namespace holdfast::escrow
