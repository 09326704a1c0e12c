#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "vault/keys/root_keys.h"
#include "vault/vault.h"

namespace holdfast::vault {

/// A rotation that is through.
struct Rotation {
  RootKeyId from, to;
  std::uint64_t keys = 0;  ///< wrapped by `to`
};

/// Maintains the stored keys: scrubbing and root key rotation.
class KeyMaintenance {
 public:
  explicit KeyMaintenance(Vault::Impl& impl) : impl_(&impl) {}

  /// Removes the encrypted keys of erased subjects from the engine's files, until `stop` returns true. Quick if nobody
  /// was erased since. Otherwise the cost follows the number of subjects.
  Result<void> scrub_keys(const std::function<bool()>& stop);

  /// Makes a new root key (unless an earlier rotation was interrupted: then that one goes on), wraps every data key
  /// anew, and drops the old root key when nothing is left under it. Records are not touched; readers and writers go
  /// on. One at a time; others wait. The old root key is retired, so that earlier backups still open.
  Result<Rotation> rotate_root_key();
  /// After a restore: wraps the data keys with the newest root key, so that no retired key is needed any more.
  Result<void> rewrap_retired();

 private:
  Vault::Impl* impl_;
};

}  // namespace holdfast::vault
