#include "server/doctor/copies.h"

#include <set>

#include "base/plain.h"
#include "base/span.h"
#include "server/doctor/checks.h"

namespace holdfast::doctor {
namespace {

namespace fs = std::filesystem;

constexpr int kSearchedPerFolder = 1000;

void find_stores(const fs::path& folder, int levels, std::set<fs::path>& out) {
  std::error_code failed, unknown;
  if (fs::exists(folder / "keys/CURRENT", unknown) && fs::exists(folder / "records", unknown)) {
    out.insert(fs::weakly_canonical(folder, unknown));
    return;
  }
  if (levels == 0) return;
  int left = kSearchedPerFolder;
  for (fs::directory_iterator it(folder, failed), end; !failed && it != end && left-- > 0; it.increment(failed)) {
    if (it->is_directory(unknown)) find_stores(it->path(), levels - 1, out);
  }
}

std::string backup_age_text(UnixMillis age_ms) {
  return age_ms < 120'000 ? "under 2 minutes old" : rough_span(age_ms) + " old";
}

}  // namespace

backups::Health backup_health_in(const std::string& metrics) {
  const auto age_of = [&](const char* name) -> std::optional<UnixMillis> {
    if (metrics.find(name) == std::string::npos) return std::nullopt;
    return static_cast<UnixMillis>(statistic_in(metrics, name) * 1000);
  };
  return {.age_ms = age_of("backup_age_seconds"),
          .checked_age_ms = age_of("backup_checked_age_seconds"),
          .is_overdue = statistic_in(metrics, "backup_overdue") > 0,
          .is_unpruned = statistic_in(metrics, "backup_unpruned") > 0,
          .has_failed = statistic_in(metrics, "backup_failed") > 0,
          .shares_disk = statistic_in(metrics, "backup_shares_disk") > 0,
          .is_expected = statistic_in(metrics, "backup_expected") > 0,
          .has_place = metrics.contains("backup_place_overdue"),
          .is_place_overdue = statistic_in(metrics, "backup_place_overdue") > 0,
          .place_age_ms = age_of("backup_place_age_seconds")};
}

Check check_backups(const backups::Health& health) {
  std::string found;
  const auto add = [&](const char* which, UnixMillis age_ms) {
    found += std::string(found.empty() ? "the " : "; the ") + which + " is " + backup_age_text(age_ms);
  };
  if (health.place_age_ms) add("one at the place", *health.place_age_ms);
  if (health.checked_age_ms) add("last checked one", *health.checked_age_ms);
  if (health.age_ms && health.age_ms != health.checked_age_ms && health.age_ms != health.place_age_ms)
    add("last manual one", *health.age_ms);
  found = found.empty() ? "none is on record" : found + (health.shares_disk ? ", on the store's own disk" : "");
  if (health.is_place_overdue || (health.has_place && !health.place_age_ms)) {
    return {"backup", health.is_place_overdue ? Grade::bad : Grade::warning,
            (health.is_place_overdue ? "the place is not current: " : "the place has none yet: ") + found,
            "'holdfast backup' takes one or gives the cause"};
  }
  if (health.is_overdue || health.has_failed) {
    return {
        "backup", health.is_overdue || !health.age_ms || health.shares_disk ? Grade::bad : Grade::warning,
        (health.is_overdue ? "overdue: " : "the timer's last run failed: ") + found,
        "'holdfast backup --rotate' takes one or gives the cause; also check 'systemctl status holdfast-backup.timer'"};
  }
  if (health.is_unpruned) {
    return {"backup", Grade::bad, "an expired backup can still undo erasures; " + found,
            "run 'holdfast backup --rotate', then delete what 'holdfast status --as TRUSTEE' still shows as unpruned"};
  }
  if (health.age_ms && *health.age_ms <= backups::kDefaultKeepMs && !health.shares_disk)
    return {"backup", Grade::good, found, ""};
  const std::string remedy = "name a place off this machine with 'holdfast backup --place PLACE'";
  if (!health.is_expected) return {"backup", Grade::warning, found, remedy};
  return {"backup", Grade::bad, found,
          remedy + ". If you back up by other means, write 'timer: off' under 'backups' in holdfast.yaml"};
}

std::string backup_note(const backups::Health& health, UnixMillis snapshot_age_ms) {
  const std::optional<UnixMillis> age_ms = health.has_place ? health.place_age_ms : health.age_ms;
  if (age_ms && *age_ms <= snapshot_age_ms) return "";
  return "; no backup has the newest snapshot yet";
}

std::vector<Check> check_former_stores(const fs::path& workdir, const fs::path& data,
                                       const std::function<bool(const std::string&)>& is_ours) {
  std::error_code unknown;
  // Without a store in service, a former one may be all that is left.
  if (!fs::exists(data / "keys/CURRENT", unknown)) return {};
  const fs::path home = fs::canonical(workdir, unknown), live = fs::canonical(data, unknown);
  std::set<fs::path> stores;
  for (const fs::path& folder : std::set{home, home.parent_path(), live.parent_path()}) find_stores(folder, 2, stores);
  std::vector<Check> out;
  for (const fs::path& store : stores) {
    if (fs::equivalent(store / "keys", live / "keys", unknown)) continue;
    const std::string path = store.string();
    const bool has_own_workdir =
        store.parent_path() != home && fs::exists(store.parent_path() / "holdfast.yaml", unknown);
    const bool is_near = path.starts_with(home.string() + "/") || path.starts_with(live.string() + ".");
    if ((has_own_workdir || !is_near) && !is_ours(path)) continue;
    out.push_back({"former store", Grade::warning, to_plain(path) + " has keys and records that erasures do not reach",
                   "once the present store serves and has a backup, and if no server uses this one: rm -r " +
                       to_plain(shell_word(path))});
  }
  return out;
}

}  // namespace holdfast::doctor
