#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "trustee/trustee.h"

namespace holdfast::trustee {

struct CheckedBackup {
  std::uint64_t entries = 0, records = 0, files = 0;
  std::set<std::uint64_t> snapshots;
};

/// Verifies every block of a backup and its log's checkpoint, and decrypts every record, file and snapshot. An error of
/// `may_continue` ends the check.
Result<CheckedBackup> check_backup(Trustee::Impl& self, const std::string& records, const std::string& keys,
                                   const std::function<Result<void>()>& may_continue);

}  // namespace holdfast::trustee
