#pragma once

#include <memory>

#include "workdir/config/config.h"
#include "storage/rocksdb/store.h"

namespace holdfast {

/// Opens the store of a configuration. Errors: as storage::require_whole, and those of the engine.
Result<std::unique_ptr<storage::Store>> open_store(const server::Config& config, storage::RocksOptions how = {});
/// The same of one that may be a copy which is not whole, for whoever makes it whole. Which engine a configuration
/// takes is decided here alone.
Result<std::unique_ptr<storage::Store>> open_unfinished_store(const server::Config& config,
                                                              storage::RocksOptions how = {});

/// Opens a store on Ceph as one of its servers, which does not lead yet. Writes the cluster key's file if there is
/// none.
Result<std::unique_ptr<storage::Store>> join_store(const server::Config& config, storage::RocksOptions how);
/// Opens a store on Ceph to see its servers, also beside one that runs in the same folder.
Result<std::unique_ptr<storage::Store>> observe_store(const server::Config& config);

/// corrupt "vault.files.missing" if records hold uploaded files that the store lacks. `consequence` is as for
/// vault::require_complete, and `data` is the store's folder, or empty for a store on Ceph.
Result<void> require_uploaded_files(const storage::Store& store, const std::string& data, std::string_view consequence);
/// The same, but only if the folder for files in `data` was never used, as when its disk is not mounted.
Result<void> require_files_disk(const storage::Store& store, const std::string& data);

/// What a cluster calls the server of this configuration on this machine.
std::string server_name_of(const server::Config& config);

}  // namespace holdfast
