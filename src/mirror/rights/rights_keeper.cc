#include "mirror/rights/rights_keeper.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/pause.h"
#include "base/plain.h"
#include "mirror/rights/administrators.h"
#include "mirror/status.h"

namespace holdfast::mirror {
namespace {

namespace json = boost::json;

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
    note(Step::read, is_fresh ? Result<void>() : tl::unexpected<Error>(is_fresh.error()));
    const Result<json::object> demand = setup_.vault.report_rights(json::serialize(report(is_fresh)));
    // The session reports an outage of the server. An earlier release has no such route, and no term `staff`.
    if (!demand && demand.error().code == Code::not_found) status_.is_enforced = false;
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

  json::object report(const Result<bool>& is_fresh) const {
    json::array holders;
    for (const auto& each : list_.holders) holders.emplace_back(each.first);
    json::object out{
        {"holders", is_fresh ? holders : json::array()}, {"more", list_.has_more}, {"restored", is_restored_}};
    if (is_fresh.value_or(false)) out["round"] = round_;
    if (!faults_.empty()) out["failing"] = name_of(faults_.begin()->first);
    return out;
  }

  /// Returns true if the server waits for another report.
  bool take(const json::object& demand, const Result<bool>& is_fresh, UnixMillis begun) {
    status_.is_enforced = json_member(demand, "enforced") == true;
    round_ = json_string(demand, "round");
    if (!is_fresh || !database_) return false;
    Administrators& database = *database_;
    const json::array &revoked = json_items(demand, "revoke"), &granted = json_items(demand, "grant");
    if (*is_fresh && revoked.empty() && !list_.has_more) {
      status_.settled_at = begun;
      is_restored_ = false;
    }
    note(Step::revoke, revoke(database, revoked));
    note(Step::grant, grant(database, granted));
    is_due_ = !revoked.empty() || !granted.empty() || json_member(demand, "check") == true;
    return is_due_;
  }

  Result<void> revoke(Administrators& database, const json::array& ids) {
    Result<void> out = unplanned_[Step::revoke];
    std::set<std::string> done;
    for (const json::value& id : ids) {
      const auto holder = list_.holders.find(id.is_string() ? std::string(id.get_string()) : "");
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
  Result<void> grant(Administrators& database, const json::array& ids) {
    Result<void> out = unplanned_[Step::grant];
    if (!unplanned_[Step::revoke]) return out;
    for (const json::value& id : ids) {
      if (!id.is_string()) continue;
      if (Result<void> each = database.grant(std::string(id.get_string())); each) {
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
