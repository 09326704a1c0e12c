#include "trustee/upkeep/mirror_reports.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/describe/enum_to_string.hpp>
#include <boost/json.hpp>
#include <set>

#include "base/protocol.h"
#include "ledger/governance/conditions.h"
#include "ledger/governance/incidents.h"
#include "protocol/message.h"
#include "trustee/impl.h"
#include "trustee/upkeep/upkeep.h"
#include "trustee/workloads/staff_accounts.h"
#include "trustee/write/sync.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;
namespace conditions = ledger::conditions;

/// A confirmation that the mirror does not fetch must not apply to a later pause.
constexpr std::chrono::seconds kConfirmationKept{30};
constexpr std::size_t kDoubtedMax = 1u << 25;
constexpr std::uint64_t kStatementsMax = 1000;
/// A mirror reports every minute, and repeats a failing attempt within 10 s.
constexpr std::chrono::seconds kFirstReportWithin{120}, kSilenceMax{300}, kRecoveredAfter{30};

/// Only fixed names pass, because a confined mirror must not choose text.
std::string known_code(const std::string& code) {
  static const std::set<std::string_view> known{"cli.import.type",      "cli.mysql.connect",    "cli.mysql.denied",
                                                "cli.mysql.login",      "cli.mysql.query",      "cli.mysql.table",
                                                "cli.mysql.value",      "cli.postgres.connect", "cli.postgres.denied",
                                                "cli.postgres.login",   "cli.postgres.query",   "cli.postgres.table",
                                                "cli.postgres.value",   "collection.party",     "mirror.erase",
                                                "mirror.mapping",       "mirror.prerequisites", "mirror.state",
                                                "mirror.state.foreign", "mirror.store",         "mirror.stream"};
  return known.contains(code) ? code : "failing";
}

/// The caller holds `reports.reporting`.
Result<void> note_progress(Trustee::Impl& self, MirrorReports& reports, const protocol::MirrorReport& report) {
  const auto now = std::chrono::steady_clock::now();
  if (report.stopped_by) reports.stopped_at = now;
  {
    const std::lock_guard lock(reports.mutex);
    // A copy that fails reports its start at each attempt, which must not end the finding.
    if (!report.copying || now > reports.stopped_at + kRecoveredAfter) reports.stopped_by.clear();
    if (report.stopped_by) reports.stopped_by = known_code(*report.stopped_by);
  }
  const bool is_stopped = !reports.stopped_by.empty();
  if (!is_stopped && report.health.problems > 0) return {};  // watch_mirror raises the finding if that lasts.
  if (!is_stopped) reports.due_at = now + kSilenceMax;
  return log_condition(self, self.own_name(), conditions::kFailingMirror, is_stopped);
}

/// A confined mirror runs only with its workload.
bool is_mirror_expected(const ledger::Ledger& ledger) {
  const agreement::Plan& plan = *ledger.plan();
  for (const agreement::Workload& each : plan.workloads) {
    if (plan.is_mirror(plan.parties[each.party].name)) return has_running_instance(ledger, each.name);
  }
  return plan.mirrored_by.has_value();
}

/// The caller holds `reports.reporting`.
Result<void> take_doubted_page(Trustee::Impl& self, MirrorReports& reports, const protocol::WithheldPage& page) {
  const std::uint64_t offset = page.offset;
  if (offset == 0) reports.staged.clear();
  if (offset != 0 && (offset != reports.staged_ids || reports.staged.size() > kDoubtedMax)) {
    return fail(Code::conflict, "mirror.report", "offset",
                "the server lacks the list's earlier pages, or the list is too long; send it again from its start");
  }
  for (const std::string& id : page.ids) {
    const auto subject = self.vault->open(id);
    if (subject && !subject->is_hold()) reports.staged.push_back(subject->pseudonym());
    if (subject || vault::is_unknown(subject.error()) || vault::is_being_erased(subject.error())) continue;
    if (subject.error().code != Code::invalid) return std::unexpected<Error>(subject.error());
  }
  reports.staged_ids = offset + page.ids.size();
  if (page.more) return {};
  reports.staged_ids = 0;
  std::vector<Pseudonym> people = std::exchange(reports.staged, {});
  if (page.partial) std::ranges::copy(*reports.doubted.all(), std::back_inserter(people));
  HF_TRY(const bool has_changed, reports.doubted.replace(self.store, std::move(people)));
  if (has_changed) self.changes.invalidate();  // Followers of changes are told nothing about withheld people.
  return {};
}

json::object mapping_json(const MirrorReports& reports) {
  return {{"failing", reports.is_failing},
          {"can_erase", reports.can_erase},
          {"failing_statement", reports.failing_statement}};
}

Result<std::string> apply_mirror_report(Trustee::Impl& self, const std::string& party, protocol::MirrorReport report) {
  MirrorReports& reports = self.role.leader().mirror;
  const std::lock_guard one_at_a_time(reports.reporting);
  HF_CHECK(note_progress(self, reports, report));
  if (report.stopped_by) return protocol::encode(protocol::MirrorReply{kProtocol, {}});
  if (report.withheld) HF_CHECK(take_doubted_page(self, reports, *report.withheld));
  HF_CHECK(log_condition(self, party, conditions::kWithheldPeople, !reports.doubted.empty()));
  HF_CHECK(log_condition(self, party, conditions::kFailingErasure, report.failing));
  // Only fixed names pass, because a confined mirror must not choose text.
  std::map<std::string, std::uint64_t> pauses;
  for (const std::string_view pause : conditions::kMirrorPauses) {
    const std::int64_t count = report.pauses[std::string(pause)];
    if (count > 0) pauses.emplace(pause, count);
    // A mirror counts nothing as missing during a copy, which must not end the finding at each restart.
    if (pause.starts_with("missing") && report.copying) continue;
    HF_CHECK(log_condition(self, party, pause, count > 0));
  }
  const std::lock_guard lock(reports.mutex);
  protocol::MirrorReply reply{kProtocol, {}};
  for (const auto& [pause, given] : std::exchange(reports.confirmations, {})) {
    if (pauses.contains(pause) && std::chrono::steady_clock::now() < given.expires)
      reply.confirmed[pause] = static_cast<std::int64_t>(given.count);
  }
  const auto now = std::chrono::steady_clock::now();
  reply.question = std::exchange(reports.question, {});
  if (now > reports.asked_at + kConfirmationKept) reply.question.reset();
  // An answer has erased people's ids, so it is kept only until the trustee's command has had time to fetch it.
  if (now > reports.answered_at + kConfirmationKept) reports.answer.reset();
  if (report.answer && report.answer->entry == reports.asked_entry) {
    reports.answer = std::move(report.answer);
    reports.answered_at = now;
    reports.asked_entry = 0;
  }
  reports.pauses = std::move(pauses);
  reports.party = party;
  reports.is_copying = report.copying;
  reports.is_failing = report.failing;
  reports.can_erase = report.can_erase;
  reports.failing_statement = report.can_erase ? 0 : std::min(report.failing_statement, kStatementsMax);
  reports.health = report.health;
  reports.reported_at = self.clock.now();
  return protocol::encode(reply);
}

Result<void> check_confirmation(const MirrorReports& reports, const std::string& pause, std::uint64_t count) {
  const std::lock_guard lock(reports.mutex);
  const auto found = reports.pauses.find(pause);
  if (found == reports.pauses.end()) {
    return fail(Code::conflict, "mirror.pause", "",
                "no running mirror has reported this pause; 'holdfast mirror status' lists the pauses");
  }
  if (found->second <= count) return {};
  return fail(
      Code::conflict, "mirror.pause", pause,
      fmt::format("{} wait, which is more than you confirmed; check 'holdfast mirror status' again", found->second));
}

}  // namespace

// A follower needs no check, because the leader takes none of its entries meanwhile.
bool is_anybody_doubted(const Trustee::Impl& self) {
  if (!self.role.is_leader() || self.role.leader().mirror.doubted.empty()) return false;
  // Without a mirror, nobody could end the doubt.
  const auto active = self.state->active();
  return active && active->plan->mirrored_by;
}

bool is_doubted(const Trustee::Impl& self, const Pseudonym& subject) {
  return is_anybody_doubted(self) && self.role.leader().mirror.doubted.contains(subject);
}

Result<void> require_not_doubted(const Trustee::Impl& self, const Pseudonym& subject) {
  if (!is_doubted(self, subject)) return {};
  return fail(Code::refused, "subject.withheld", "",
              "the app has lost this account, as in a restore, and its id may now be another person's. The data is "
              "withheld until the trustee runs the 'holdfast mirror confirm' that 'holdfast mirror status' prints");
}

void add_mirror_json(json::object& status, const Trustee::Impl& self) {
  const MirrorReports& reports = self.role.leader().mirror;
  const std::lock_guard lock(reports.mutex);
  if (!reports.reported_at) return;
  json::object out = mapping_json(reports);
  out.insert({{"reported", to_rfc3339(*reports.reported_at)},
              {"age_seconds", std::max<UnixMillis>(self.clock.now() - *reports.reported_at, 0) / 1000},
              {"party", reports.party},
              {"copying", reports.is_copying},
              {"pauses", json::value_from(reports.pauses)},
              {"health", json::value_from(reports.health)},
              {"withheld", is_anybody_doubted(self) ? reports.doubted.all()->size() : 0}});
  if (reports.answer && std::chrono::steady_clock::now() < reports.answered_at + kConfirmationKept)
    out["answer"] = json::value_from(*reports.answer);
  self.role.leader().staff.add_json(out);
  status["mirror"] = std::move(out);
}

void add_mapping_json(json::object& status, const Trustee::Impl& self) {
  if (!self.role.is_leader()) return;
  const MirrorReports& reports = self.role.leader().mirror;
  const std::lock_guard lock(reports.mutex);
  if (reports.reported_at) status["mirror"] = mapping_json(reports);
}

void add_mirror_fault(json::object& status, const Trustee::Impl& self, bool with_code) {
  const auto active = self.state->active();
  if (!self.role.is_leader() || !active || !active->plan->mirrored_by) return;
  const MirrorReports& reports = self.role.leader().mirror;
  const std::lock_guard lock(reports.mutex);
  if (!reports.stopped_by.empty()) {
    status["mirror-fault"] = with_code ? reports.stopped_by : "failing";
  } else if (!reports.reported_at || std::chrono::milliseconds(self.clock.now() - *reports.reported_at) > kSilenceMax) {
    status["mirror-fault"] = reports.reported_at ? "silent" : "unreported";
  }
}

void watch_mirror(Trustee::Impl& self) {
  const auto active = self.state->active();
  if (!active) return;
  MirrorReports& reports = self.role.leader().mirror;
  const std::lock_guard one_at_a_time(reports.reporting);
  const auto now = std::chrono::steady_clock::now();
  if (!self.state->ledger(is_mirror_expected)) reports.due_at.reset();
  const auto due_at = reports.due_at.value_or(now + kFirstReportWithin);
  reports.due_at = due_at;
  const bool has_mirror = active->plan->mirrored_by.has_value();
  if (!has_mirror || now > due_at)  // A failure is repeated at the next call.
    static_cast<void>(log_condition(self, self.own_name(), conditions::kFailingMirror, has_mirror));
}

Result<void> log_condition(Trustee::Impl& self, const std::string& party, std::string_view condition, bool holds) {
  const bool is_logged = self.state->ledger([&](const ledger::Ledger& ledger) {
    const ledger::Incident* const last = ledger.incidents().newest(ledger::Incident::Kind::condition, condition);
    return last && last->is_open;
  });
  if (is_logged != holds)
    HF_CHECK(self.append_now(party, conditions::event(holds ? conditions::kBegun : conditions::kEnded, condition)));
  return {};
}

Task<std::string> Upkeep::take_mirror_report(Caller caller, std::string text) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    HF_TRY(const auto active, impl_->active());
    HF_CHECK(impl_->party(*active, caller));
    HF_CHECK(require_mirror(*impl_, *active, caller));
    HF_TRY(auto report, protocol::decode<protocol::MirrorReport>(text));
    return apply_mirror_report(*impl_, caller.name, std::move(report));
  });
}

Task<std::string> Upkeep::take_rights_report(Caller caller, std::string text) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    HF_TRY(const auto active, impl_->active());
    HF_CHECK(impl_->party(*active, caller));
    HF_CHECK(require_mirror(*impl_, *active, caller));
    HF_TRY(const auto report, protocol::decode<protocol::RightsReport>(text));
    HF_TRY(const protocol::RightsDemand demand, impl_->role.leader().staff.take_report(caller.name, report));
    return protocol::encode(demand);
  });
}

Task<std::uint64_t> Upkeep::ask_mirror(Caller caller, protocol::ErasureQuestion question) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    HF_CHECK(impl_->require_trustee(caller, "confirm"));
    const std::string action = boost::describe::enum_to_string(question.action, "");
    HF_TRY(const auto appended,
           impl_->append_now(caller.name, conditions::event(conditions::kConfirmed, "erasures-" + action)));
    MirrorReports& reports = impl_->role.leader().mirror;
    const std::lock_guard lock(reports.mutex);
    reports.asked_entry = question.entry = appended.index;
    reports.question = std::move(question);
    reports.asked_at = std::chrono::steady_clock::now();
    return appended.index;
  });
}

Task<std::uint64_t> Upkeep::confirm_mirror_pause(Caller caller, std::string pause, std::uint64_t count) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    HF_CHECK(impl_->require_trustee(caller, "confirm"));
    MirrorReports& reports = impl_->role.leader().mirror;
    HF_CHECK(check_confirmation(reports, pause, count));
    HF_TRY(const auto appended, impl_->append_now(caller.name, conditions::event(conditions::kConfirmed, pause)));
    const std::lock_guard lock(reports.mutex);
    reports.confirmations[pause] = {count, std::chrono::steady_clock::now() + kConfirmationKept};
    return appended.index;
  });
}

}  // namespace holdfast::trustee
