// What a store remembers of its backups. It is in the store, so it lasts through a restart, a failover and a restore.
#pragma once

#include <set>

#include "storage/store.h"
#include "trustee/backup/policy.h"

namespace holdfast::backups {

/// What the metrics and the doctor report.
struct Health {
  std::optional<UnixMillis> age_ms{}, checked_age_ms{};  ///< of any backup, and of the timer's last good one
  bool is_overdue = false;                               ///< The timer is on, and has no recent good backup.
  bool is_unpruned = false;                              ///< One of the timer's backups is older than its retention.
  bool has_failed = false;
  bool shares_disk = false;
  bool is_expected = false;  ///< There is an agreement, and the timer is on.
  bool has_place = false;
  bool is_place_overdue = false;  ///< The place fails, or has no recent backup. It implies `is_overdue`.
  std::optional<UnixMillis> place_age_ms{};
};

/// A time of 0 means never.
struct State {
  std::string series;
  UnixMillis manual_at = 0, first_run_at = 0, checked_at = 0, oldest_at = 0;
  UnixMillis expected_since = 0;  ///< when an agreement was first in force while the timer was on
  UnixMillis keep_ms = kDefaultKeepMs;
  std::string records, keys;      ///< of the last good backup
  std::string oldest;             ///< the path of the backup from `oldest_at`
  std::string failure;            ///< of the timer's last run
  std::set<std::string> parents;  ///< the folders that are or were configured, and have backups
  bool shares_disk = false;       ///< with the store; of the timer's backups, or without any, of the last manual one
  std::string place{};
  UnixMillis place_since = 0, place_at = 0;          ///< when it was configured, and of its backup
  std::string place_failure{}, place_log_failure{};  ///< of the last attempt to send a backup, and the log
  bool place_shares_disk = false;

  Health health(UnixMillis now) const;
  bool operator==(const State&) const = default;
};

Result<State> load_state(const storage::Store& store);
Result<void> save_state(storage::Store& store, const State& state);

}  // namespace holdfast::backups
