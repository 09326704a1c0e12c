#pragma once

#include "escrow/manifest.h"
#include "succession/reporter.h"
#include "trustee/custody/offline_log.h"
#include "vault/keys/root_keys.h"

namespace holdfast::succession {

/// The root keys never reach the disk, so nobody can read or serve a store that a power cut leaves behind.
class UnstoredRootKeys final : public vault::LoadedRootKeys {
 public:
  explicit UnstoredRootKeys(const escrow::Secrets& secrets) {
    std::vector<vault::RootKey> keys;
    keys.reserve(secrets.root_keys.size() + 1);
    for (const Key256& key : secrets.root_keys) keys.push_back(vault::RootKey::of(key.copy()));
    if (keys.empty()) keys.push_back(vault::RootKey::of(Key256::random()));  // The vault then names what is missing.
    replace_keys(std::move(keys));
  }
  Result<void> add_new() override { return {}; }
  Result<void> drop_old() override { return {}; }
};

/// A keyholder's copy together with the secret that its shares give, in a recovery or a rehearsal.
struct OpenedCopy {
  std::string folder;
  escrow::Manifest manifest;
  Key256 secret;
  escrow::Secrets secrets;

  /// `shares` are the files that were released to `key`. Errors: those of ShareCollector.
  static Result<OpenedCopy> open(const std::string& folder, std::span<const std::string> shares, const SigningKey& key);
  /// Appends the entries that `log` lacks from this or another copy, and returns that copy's log, which borrows this.
  Result<log_copy::Evidence> import_log(const std::string& from, trustee::OfflineLog& log,
                                        const Reporter& reporter) const;
  /// Makes `store` equal to the backup, and returns the bytes read. corrupt "escrow.damaged".
  Result<std::uint64_t> restore(storage::Store& store, bool skips_damaged_files, const Reporter& reporter) const;
};

/// conflict "takeover.log" unless the manifest belongs to this log.
Result<void> require_log_of(const escrow::Manifest& manifest, const trustee::OfflineLog& log);

}  // namespace holdfast::succession
