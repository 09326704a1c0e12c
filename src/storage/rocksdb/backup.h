#pragma once

#include "storage/local/file_folder.h"
#include "storage/rocksdb/instance.h"
#include "storage/rocksdb/log.h"

namespace holdfast::storage {

/// Both directories must be absent or empty: else conflict ("storage.backup.exists"); neither may lie within the other,
/// nor in the store: invalid ("storage.backup.same", "storage.backup.inside"); and both can be made, in folders that
/// are there: else invalid ("storage.place"). Neither may vanish with the service: invalid
/// ("storage.backup.temporary"). Makes both, private.
Result<void> prepare_backup_places(const RocksInstance& records, const std::string& directory,
                                   const std::string& keys_directory);
/// Checkpoints of the three, into `directory`/records, `directory`/log and `keys_directory`/keys, which it prepares.
/// It releases `upkeep`, which is locked, before it copies the files into `directory`/files.
/// Leaves nothing but the two behind when it fails.
Result<void> backup_parts(RocksInstance& records, RocksInstance& keys, RocksLog& log, const FileFolder& files,
                          std::unique_lock<std::mutex>& upkeep, const std::string& directory,
                          const std::string& keys_directory);

}  // namespace holdfast::storage
