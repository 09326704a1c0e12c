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

/// For a restored store that has not started: appends the entries of `copy`, if given, and of a former store. Unless
/// those or witnesses confirm the log, it calls `accepts_loss`. The result's `end` is "confirmed", "witnessed",
/// "accepted" or "unconfirmed". corrupt "evidence.rollback" if a witness has seen more.
Result<boost::json::object> confirm_restored_log(const std::string& folder, const std::string& copy,
                                                 const std::function<bool()>& accepts_loss);

/// `agreement adopt --offline`, in the working directory `folder`.
Result<int> adopt_offline(const std::string& path, const std::string& folder, bool as_json);

/// mark-restored and declare-gap, of the group `store`.
void add_store_restored(CLI::App& group, Session& session);

}  // namespace holdfast::cli
