// What a server does once its successor has confirmed the handover.
#pragma once

#include "storage/store.h"
#include "vault/keys/root_keys.h"
#include "workdir/config/config.h"

namespace holdfast::cli {

/// If the successor has confirmed, this shreds the store's keys, notes the successor's address and returns true.
Result<bool> retire_if_confirmed(const server::Config& config, storage::Store& store);
/// Empty if an earlier release has retired the server.
std::string successor_party(const server::Config& config);
/// Overwrites and deletes the files of the root keys and the log key. It may be repeated.
Result<void> destroy_key_files(const server::Config& config);
/// The backup there has the same keys, and the successor's erasures would never reach it.
Result<void> empty_backup_place(const server::Config& config);

/// A retired server runs on an empty store in memory, which needs a root key too.
class TemporaryRootKeys final : public vault::LoadedRootKeys {
 public:
  TemporaryRootKeys();
  Result<void> add_new() override { return {}; }
  Result<void> drop_old() override { return {}; }
};

}  // namespace holdfast::cli
