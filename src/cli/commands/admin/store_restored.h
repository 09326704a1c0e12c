#pragma once

#include <memory>

#include "base/result.h"
#include "cli/frame/command.h"
#include "storage/store.h"

namespace holdfast::cli {

/// Marks a store that was just opened as rolled back (trustee/upkeep/recovery.h), and closes it.
Result<void> mark_store(Result<std::unique_ptr<storage::Store>> opened);

/// `agreement adopt --offline`, in the working directory `folder`.
Result<int> adopt_offline(const std::string& path, const std::string& folder, bool as_json);

/// mark-restored and declare-gap, of the group `store`.
void add_store_restored(CLI::App& group, Session& session);

}  // namespace holdfast::cli
