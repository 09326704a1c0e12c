#include "mirror/rights/rights_keeper.h"

#include <fmt/format.h>

#include "base/pause.h"
#include "base/plain.h"
#include "mirror/rights/administrators.h"
#include "mirror/status.h"

namespace holdfast::mirror {
namespace {

constexpr std::chrono::milliseconds kRightsRound{1000}, kUrgentRightsRound{50};
/// `when` may depend on the time, and a privilege may be withdrawn, so nothing is trusted for longer than this.
constexpr UnixMillis kRightsTrustedMs = 60'000;
/// Reading the administrators of a busy app takes at most this fraction of the time.
constexpr UnixMillis kRestsPerScan = 10;
/// A longer scan delays the discovery of rights without a ticket by more than 4 s.
constexpr UnixMillis kSlowScanMs = 300;

class RightsKeeper {
 public:
  explicit RightsKeeper(const RightsSetup& setup) : setup_(setup), is_restored_(setup.is_restored) {}

  /// Returns true if the next round should follow at once.
  bool run_round() {
    const UnixMillis begun = now();
    const Result<bool> is_fresh = refresh(begun);
    if (!is_fresh) database_.reset();
    note(Step::read, is_fresh ? Result<void>() : std::unexpected<Error>(is_fresh.error()));
    // The session reports an outage of the server.
    const Result<protocol::RightsDemand> demand = setup_.vault.report_rights(report(is_fresh));
    const bool is_urgent = demand && take(*demand, is_fresh, begun);
    if (!demand) round_.clear();
    status_.tried_at = begun;
    publish();
    return is_urgent && faults_.empty();
  }

 private:
  enum class Step : std::uint8_t { read, revoke, grant };

  /// Returns true if the list is that of the present.
  Result<bool> refresh(UnixMillis time) {
    if (!database_) {
      HF_TRY(database_, Administrators::connect(setup_.mapping));
      read_at_ = planned_at_ = 0;
    }
    const bool is_outdated = std::abs(time - read_at_) >= kRightsTrustedMs;
    HF_TRY(std::string version, database_->version());
    if (!is_due_ && !is_outdated) {
      if (version == version_) return true;
      if (time < read_at_ + kRestsPerScan * status_.scan_ms) return false;
    }
    const UnixMillis begun = now();
    HF_TRY(list_, database_->read());
    status_.scan_ms = now() - begun;
    version_ = std::move(version);
    read_at_ = time;
    is_due_ = false;
    if (!faults_.empty() || std::abs(time - planned_at_) >= kRightsTrustedMs) {
      planned_at_ = time;
      unplanned_ = {{Step::revoke, database_->check(false)}, {Step::grant, database_->check(true)}};
    }
    return true;
  }

  protocol::RightsReport report(const Result<bool>& is_fresh) const {
    protocol::RightsReport out{.holders = {}, .more = list_.has_more, .restored = is_restored_};
    for (const auto& each : list_.holders) out.holders.push_back(each.first);
    if (!is_fresh) out.holders.clear();
    if (is_fresh.value_or(false)) out.round = round_;
    if (!faults_.empty()) out.failing = name_of(faults_.begin()->first);
    return out;
  }

  /// Returns true if the server waits for another report.
  bool take(const protocol::RightsDemand& demand, const Result<bool>& is_fresh, UnixMillis begun) {
    status_.is_enforced = demand.enforced;
    round_ = demand.round;
    if (!is_fresh || !database_) return false;
    Administrators& database = *database_;
    if (*is_fresh && demand.revoke.empty() && !list_.has_more) {
      status_.settled_at = begun;
      is_restored_ = false;
    }
    note(Step::revoke, revoke(database, demand.revoke));
    note(Step::grant, grant(database, demand.grant));
    is_due_ = !demand.revoke.empty() || !demand.grant.empty() || demand.check;
    return is_due_;
  }

  Result<void> revoke(Administrators& database, const std::vector<std::string>& ids) {
    Result<void> out = unplanned_[Step::revoke];
    std::set<std::string> done;
    for (const std::string& id : ids) {
      const auto holder = list_.holders.find(id);
      if (holder == list_.holders.end()) continue;
      if (revoked_.contains(holder->first) && out)
        out = fail(Code::conflict, "mirror.staff", "", "an account still meets 'when' afterwards");
      if (Result<void> each = database.revoke(holder->first, *holder->second); each) {
        done.insert(holder->first);
      } else {
        out = std::move(each);
      }
    }
    if (out && !done.empty())
      setup_.log("revoked the administrator's rights of " + counted(done.size(), "account", "accounts"));
    revoked_ = std::move(done);
    return out;
  }

  /// Rights that cannot be revoked would close the app when their ticket ends, so they are not granted.
  Result<void> grant(Administrators& database, const std::vector<std::string>& ids) {
    Result<void> out = unplanned_[Step::grant];
    if (!unplanned_[Step::revoke]) return out;
    for (const std::string& id : ids) {
      if (Result<void> each = database.grant(id); each) {
        setup_.log("granted administrator's rights under a ticket");
      } else {
        out = std::move(each);
      }
    }
    return out;
  }

  static std::string_view name_of(Step step) {
    return step == Step::read ? "when" : step == Step::revoke ? "revoke" : "grant";
  }

  void note(Step step, const Result<void>& outcome) {
    if (outcome) return static_cast<void>(faults_.erase(step));
    std::string text =
        fmt::format("'{}' of the mapping's 'staff' fails: {}", name_of(step), to_plain(outcome.error().what));
    // The session logs that the database is unreachable.
    if (faults_[step] != text && outcome.error().code != Code::unavailable) setup_.log("error: " + text);
    faults_[step] = std::move(text);
  }

  void publish() {
    status_.administrators.clear();
    for (const auto& each : list_.holders) status_.administrators.push_back(each.first);
    status_.attention.clear();
    for (const auto& each : faults_) status_.attention.push_back(each.second);
    status_.is_slow = status_.scan_ms > kSlowScanMs;
    static_cast<void>(write_rights_status(setup_.folder, &status_));  // The session reports a full disk.
  }

  const RightsSetup& setup_;
  bool is_restored_;
  std::optional<Administrators> database_;
  Administrators::List list_;
  std::string version_, round_;
  UnixMillis read_at_ = 0, planned_at_ = 0;
  bool is_due_ = true;
  std::set<std::string> revoked_;  ///< in the last round
  std::map<Step, Result<void>> unplanned_;
  std::map<Step, std::string> faults_;
  RightsStatus status_;
};

}  // namespace

void keep_rights(const RightsSetup& setup, const std::stop_token& stop) {
  RightsKeeper keeper(setup);
  while (pause_for(keeper.run_round() ? kUrgentRightsRound : kRightsRound, stop)) {
  }
}

}  // namespace holdfast::mirror
