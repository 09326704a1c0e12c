#pragma once

#include <memory>

#include "base/result.h"
#include "cli/frame/command.h"
#include "storage/store.h"

namespace holdfast::cli {

/// Marks a store that was just opened as rolled back (trustee/upkeep/recovery.h), and closes it.
Result<void> mark_store(Result<std::unique_ptr<storage::Store>> opened, bool may_lack_entries);

/// Marks the store that was just restored into `data`. If the folder beside it has a former store whose log continues
/// the restored one, it appends those entries. Returns a sentence on whether the log is complete.
Result<std::string> mark_restored_backup(const std::string& data, bool has_current_keys);

/// `agreement adopt --offline`, in the working directory `folder`.
Result<int> adopt_offline(const std::string& path, const std::string& folder, bool as_json);

/// mark-restored and declare-gap, of the group `store`.
void add_store_restored(CLI::App& group, Session& session);

}  // namespace holdfast::cli
