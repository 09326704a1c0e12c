// When the timer takes a backup, and which ones it deletes.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"

namespace holdfast::backups {

/// How often holdfast-backup.timer calls the server.
inline constexpr UnixMillis kTickMs = 3'600'000;
inline constexpr UnixMillis kDefaultKeepMs = kTickMs * 24 * 7;

/// One half of a backup: its records or its keys.
struct Part {
  std::filesystem::path path;
  std::uint64_t number = 0;  ///< counts up, whatever the clock does
  UnixMillis at = 0;         ///< when the copy began
  std::string epoch;         ///< changes with a restore, and with the root key
  bool has_passed = false;
};

/// A day, or less if that leaves no room for two backups within `keep_ms`.
UnixMillis interval_for(UnixMillis keep_ms);
/// The records of the newest backup that has passed its check and still has its keys.
std::optional<Part> last_good(std::span<const Part> records, std::span<const Part> keys);
bool is_due(const Part& last, const std::string& epoch, UnixMillis now, UnixMillis keep_ms);
/// The parts from before `cutoff`, and failed ones that have a successor. Neither half of `good` is among them.
std::vector<Part> expired(std::span<const Part> all, const Part& good, UnixMillis cutoff);

}  // namespace holdfast::backups
