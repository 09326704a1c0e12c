// Proves that a copy of a store is readable, by decrypting it.
#pragma once

#include <functional>

#include "vault/vault.h"

namespace holdfast::vault {

struct Decrypted {
  std::uint64_t people = 0, records = 0, files = 0, file_bytes = 0;
  std::uint64_t lost_files = 0;  ///< whose loss the trustee has accepted
  std::uint64_t keyless = 0;     ///< lockers that have records and no key
};

/// Decrypts every record and uploaded file. `on_subject` follows each subject, and its error ends the pass.
Result<Decrypted> decrypt_records(const storage::Store& store, const Vault& vault,
                                  const std::function<Result<void>(const Subject&, bool has_records)>& on_subject);

}  // namespace holdfast::vault
