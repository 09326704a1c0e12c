#include "trustee/backup/policy.h"

#include <algorithm>

namespace holdfast::backups {
namespace {

bool is_same_backup(const Part& one, const Part& other) { return one.path.filename() == other.path.filename(); }

}  // namespace

UnixMillis interval_for(UnixMillis keep_ms) { return std::clamp(keep_ms / 3, kTickMs, 24 * kTickMs); }

std::optional<Part> last_good(std::span<const Part> records, std::span<const Part> keys) {
  std::optional<Part> out;
  for (const Part& each : records) {
    if (!each.has_passed || (out && out->number > each.number)) continue;
    if (std::ranges::any_of(keys, [&](const Part& half) { return is_same_backup(each, half); })) out = each;
  }
  return out;
}

bool is_due(const Part& last, const std::string& epoch, UnixMillis now, UnixMillis keep_ms) {
  // Half a tick of tolerance keeps the backup at the same hour each day.
  return last.epoch != epoch || last.at > now + kTickMs || now - last.at >= interval_for(keep_ms) - kTickMs / 2;
}

std::vector<Part> expired(std::span<const Part> all, const Part& good, UnixMillis cutoff) {
  std::vector<Part> out;
  for (const Part& each : all) {
    if (is_same_backup(each, good)) continue;
    const auto ends_it = [&](const Part& later) {
      // A backup that was dated by a clock that ran ahead is at least as old as any later one.
      const bool is_misdated = each.at > good.at;
      return later.number > each.number && (!each.has_passed || (is_misdated && later.at < cutoff));
    };
    if (each.at < cutoff || std::ranges::any_of(all, ends_it)) out.push_back(each);
  }
  return out;
}

}  // namespace holdfast::backups
