// When an entry about a confined workload is valid. The server and `verify` both apply these rules.
#include <algorithm>

#include "base/plain.h"
#include "ledger/limits/window.h"
#include "ledger/state.h"

namespace holdfast::ledger {

class WorkloadRules {
 public:
  WorkloadRules(const Ledger::State& state, UnixMillis at) : state_(state), plan_(*state.plan), at_(at) {}

  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadStarted& started) const {
    HF_TRY(const agreement::Workload* const workload, of_gateway(entry, started.workload));
    HF_CHECK(state_.in_term(at_));
    HF_TRY(const Ledger::ReleasedModule* const release, may_start(started.workload, started.hash, started.version));
    HF_TRY(const SignedStatement signed_statement, read_statement(state_.documents, release->statement));
    const auto& spec = signed_statement.statement.workload;
    if (!spec || spec->signed_images() != started.images) {
      return fail(Code::refused, "workload.images", shown(started.workload),
                  "the images are not those of the release that the parties signed");
    }
    HF_CHECK(check_runtime(*workload, spec->cluster.has_value()));
    if (is_machine_name(started.machine)) return {};
    return fail(Code::invalid, "workload.machine", shown(started.machine),
                "a machine's name must have 1 to 253 letters, digits, '-', '_' and '.'");
  }

  /// An instance can be stopped after its workload has left the agreement.
  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadStopped& stopped) const {
    if (!state_.is_trustee(entry.party)) {
      HF_TRY(const agreement::Workload* const workload, declared(stopped.workload));
      if (const std::string& party = plan_.parties[workload->party].name; party != entry.party) {
        return fail(Code::refused, "party.wrong", shown(entry.party),
                    "only the trustee can stop a workload; parties that may suspend can close its ports and "
                    "destinations with 'holdfast suspend " +
                        party + "'");
      }
    }
    HF_CHECK(running(stopped.workload, stopped.instance));
    return {};
  }

  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadConnected& connected) const {
    return may_reserve(entry, connected.reserved);
  }
  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadReserved& reserved) const {
    return may_reserve(entry, reserved.reserved);
  }

  /// Totals are accepted during a suspension and after a stop, because they describe the time before.
  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadTraffic& traffic) const {
    HF_TRY(const agreement::Workload* const workload, of_gateway(entry, traffic.workload));
    HF_TRY(const Workloads::Instance* const instance, known(traffic.workload, traffic.instance));
    const agreement::Destination* destination = workload->find_destination(traffic.endpoint);
    if (!destination && !workload->find_port(traffic.endpoint)) return undeclared_endpoint(traffic.endpoint);
    if (entry.is_withheld() || state_.partial || traffic.returned == 0) return {};
    if (destination && traffic.returned <= Workloads::returnable(*instance, *destination, traffic.sent, at_)) return {};
    return fail(Code::refused, "workload.returned", shown(traffic.endpoint),
                "the instance returns more bytes than it has left of its reservations in this window");
  }

  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadBlocked& blocked) const {
    HF_CHECK(of_gateway(entry, blocked.workload));
    HF_CHECK(known(blocked.workload, blocked.instance));
    if (blocked.attempts.size() == blocked.counts.size() && blocked.attempts.size() <= kAttemptsPerEntryMax &&
        std::ranges::all_of(blocked.attempts, is_printable)) {
      return {};
    }
    return fail(Code::invalid, "workload.attempts", "",
                "expected at most 64 attempts, each one line of at most 300 bytes and each with a count");
  }

  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadLogRead& read) const {
    return may_read_output(read.workload, entry.party, read.ticket);
  }

  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadChecked& checked) const {
    HF_TRY(const agreement::Workload* const workload, declared(checked.workload));
    if (!state_.is_trustee(entry.party)) return wrong_party(entry.party, entry.kind());
    const bool has_passed = entry.is_withheld() ? checked.result == "passed" : checked.findings.empty();
    if (workload->is_kubernetes && checked.result == (has_passed ? "passed" : "failed") &&
        is_printable(checked.listener) && checked.findings.size() <= kAttemptsPerEntryMax &&
        std::ranges::all_of(checked.findings, is_printable)) {
      return {};
    }
    return fail(
        Code::invalid, "workload.check", workload->name,
        "expected a workload on Kubernetes, at most 64 findings of one line each, and a result that matches them");
  }

  /// Nothing leaves custody, so a suspension does not prevent a repair. A gateway loads data for the trustee.
  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadAccessed& accessed) const {
    HF_TRY(const agreement::Workload* const workload, declared(accessed.workload));
    const bool is_load = accessed.operation == evidence::WorkloadAccessed::kLoad;
    if (!state_.is_trustee(entry.party) && !(is_load && plan_.parties[workload->party].name == entry.party))
      return fail(Code::refused, "party.wrong", shown(entry.party), "only the trustee can act inside a workload");
    if ((is_load || accessed.operation == evidence::WorkloadAccessed::kExec) && is_machine_name(accessed.machine))
      return {};
    return fail(Code::invalid, "workload.access", workload->name,
                "expected the operation exec or load, and a machine's name");
  }

  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadRights& rights) const {
    return state_.may_log_rights(entry, rights);
  }

  /// A snapshot stays in custody, so it is accepted during a suspension.
  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadSaved& saved) const {
    using Saved = evidence::WorkloadSaved;
    HF_CHECK(has_snapshots(entry, saved.workload, saved.instance));
    if (saved.result == Saved::kSaved || saved.result == Saved::kFinal || saved.result == Saved::kFailed) return {};
    return fail(Code::invalid, "workload.snapshot.result", shown(saved.result), "expected saved, final or failed");
  }
  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadRestored& restored) const {
    HF_CHECK(has_snapshots(entry, restored.workload, restored.instance));
    return is_logged(restored.workload, restored.snapshot, restored.is_marked);
  }
  /// The entry is public, so it has only fixed words.
  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadTested& tested) const {
    HF_CHECK(has_snapshots(entry, tested.workload, tested.instance));
    HF_CHECK(is_logged(tested.workload, tested.snapshot, false));
    if (tested.is_proven && tested.result != "passed") {
      return fail(Code::invalid, "workload.snapshot.result", shown(tested.result),
                  "only a test that has passed can be logged as a proof");
    }
    constexpr std::array<std::string_view, 4> kParts{"vault", "destinations", "mirror", "ports"};
    const auto named =
        std::ranges::count_if(kParts, [&](auto part) { return std::ranges::count(tested.untested, part) > 0; });
    if (named == std::ssize(tested.untested) && (tested.result == "passed" || tested.result == "failed")) return {};
    return fail(Code::invalid, "workload.snapshot.result", shown(tested.result),
                "expected passed or failed, and as untested only vault, destinations, mirror and ports, each once");
  }

  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadRehearsed& rehearsed) const {
    if (rehearsed.result != evidence::WorkloadRehearsed::kSkipped) {
      HF_CHECK(of_gateway(entry, rehearsed.workload));
    } else if (!state_.is_trustee(entry.party)) {
      return fail(Code::refused, "party.wrong", shown(entry.party),
                  "only the trustee can go ahead without a rehearsal");
    }
    HF_CHECK(declared(rehearsed.workload));
    if (!is_printable(rehearsed.step))
      return fail(Code::invalid, "workload.rehearsal", shown(rehearsed.workload), "expected the name of a step");
    return state_.may_end_hold(rehearsed);
  }

  Result<void> check(const evidence::Entry& entry, const evidence::WorkloadCodeRead& read) const {
    HF_CHECK(may_read_code(read.workload, entry.party, read.ticket));
    const auto release = state_.submitted.find(read.hash);
    if (release != state_.submitted.end() && release->second.module == read.workload &&
        release->second.version == read.version)
      return {};
    return fail(Code::refused, "module.unknown", shown(read.workload),
                "this workload has no such release, or it was withdrawn");
  }

  /// Code is not personal data, so only the reader's own suspension prevents a read.
  Result<void> may_read_code(std::string_view name, std::string_view party, std::optional<std::uint64_t> number) const {
    HF_TRY(const agreement::Workload* const workload, declared(name));
    if (!number && state_.is_trustee(party)) return {};
    const auto reader = plan_.find_party(party);
    if (!reader || !workload->code || std::ranges::count(workload->code->readers, *reader) == 0) {
      return fail(Code::refused, "party.wrong", shown(party),
                  "only the trustee, and with a ticket the parties under the workload's 'code', can read its files");
    }
    if (!number) {
      return fail(Code::refused, "ticket.missing", workload->name,
                  "reading this code needs a ticket. Ask for one (holdfast ticket ask " + workload->name +
                      " --code --purpose '…'), and pass it with --ticket NUMBER");
    }
    HF_CHECK(own_ticket(*workload, party, *number, agreement::TicketFor::code));
    return state_.may_receive(party, at_);
  }

  Result<void> may_read_output(std::string_view name, std::string_view party,
                               std::optional<std::uint64_t> number) const {
    HF_TRY(const agreement::Workload* const workload, declared(name));
    if (!number && state_.is_trustee(party)) return {};
    const auto reader = plan_.find_party(party);
    if (!reader || !workload->logs || std::ranges::count(workload->logs->readers, *reader) == 0) {
      return fail(Code::refused, "party.wrong", shown(party),
                  "only the trustee, and with a ticket the parties under the workload's 'logs', can read its output");
    }
    if (!number) {
      return fail(Code::refused, "ticket.missing", workload->name,
                  "reading this output needs a ticket. Ask for one (holdfast ticket ask " + workload->name +
                      " --engineer NAME --purpose '…'), and pass it with --ticket NUMBER");
    }
    HF_CHECK(own_ticket(*workload, party, *number, agreement::TicketFor::data));
    return may_send(*workload, reader);
  }

  /// Ledger::judge sends only the kinds above here.
  Result<void> check(const evidence::Entry& entry, const auto&) const { return wrong_party(entry.party, entry.kind()); }

  /// The instance runs the release that is in force, or one that the release in force has not replaced yet.
  Result<const agreement::Workload*> current(std::string_view name, std::uint64_t index) const {
    HF_TRY(const agreement::Workload* const workload, declared(name));
    HF_TRY(const Workloads::Instance* const instance, running(name, index));
    if (instance->is_replaced || !state_.holds_releases(name))
      HF_CHECK(may_start(name, instance->release, instance->version));
    return workload;
  }

  Result<void> may_send(const agreement::Workload& workload, std::optional<agreement::PartyIndex> to) const {
    HF_CHECK(state_.in_term(at_));
    HF_CHECK(state_.may_receive(plan_.parties[workload.party].name, at_));
    return to ? state_.may_receive(plan_.parties[*to].name, at_) : Result<void>();
  }

 private:
  static bool is_printable(const std::string& text) { return text.size() <= kAttemptBytesMax && is_plain_line(text); }

  static std::unexpected<Error> undeclared_endpoint(std::string_view name) {
    return fail(Code::refused, "workload.destination", shown(name),
                "the agreement in force gives the workload no such destination or port");
  }

  Result<const agreement::Workload*> declared(std::string_view name) const {
    if (const agreement::Workload* workload = plan_.find_workload(name)) return workload;
    return fail(Code::refused, "workload.undeclared", shown(name), "the agreement in force declares no such workload");
  }

  Result<const agreement::Workload*> of_gateway(const evidence::Entry& entry, std::string_view name) const {
    HF_TRY(const agreement::Workload* const workload, declared(name));
    if (plan_.parties[workload->party].name != entry.party) return wrong_party(entry.party, entry.kind());
    return workload;
  }

  Result<void> has_snapshots(const evidence::Entry& entry, std::string_view name, std::uint64_t instance) const {
    HF_TRY(const agreement::Workload* const workload, of_gateway(entry, name));
    HF_CHECK(running(name, instance));
    HF_CHECK(snapshot_terms(*workload));
    return {};
  }

  /// A marked snapshot was logged as failed.
  Result<void> is_logged(std::string_view name, std::uint64_t snapshot, bool is_marked) const {
    const auto last = state_.custody.snapshots.find(name);
    if (last != state_.custody.snapshots.end() && snapshot != 0 &&
        snapshot <= (is_marked ? last->second.failed : last->second.saved).entry) {
      return {};
    }
    return fail(Code::refused, "workload.snapshot.unlogged", std::to_string(snapshot),
                "the log has no such snapshot of this workload");
  }

  Result<void> own_ticket(const agreement::Workload& workload, std::string_view party, std::uint64_t number,
                          agreement::TicketFor what) const {
    HF_TRY(const Ledger::Ticket* const ticket, state_.open_ticket(workload.name, number, at_, what));
    if (ticket->party == party) return {};
    return fail(Code::refused, "party.wrong", shown(party), "another party asked for this ticket");
  }

  Result<const Ledger::ReleasedModule*> may_start(std::string_view name, const Hash& hash,
                                                  std::uint32_t version) const {
    const Ledger::ReleasedModule* release = state_.release_to_start(name);
    if (release && release->hash == hash && release->version == version) return release;
    if (const auto* const held = state_.held_anywhere(name); held && held->version == version) {
      return fail(Code::refused, "workload.release", shown(name),
                  "this release has not passed its rehearsal, and the trustee has not gone ahead without one");
    }
    return fail(Code::refused, "workload.release", shown(name),
                release ? "another release of this workload is in force"
                        : "no release of this workload is in force: none was released, or it was withdrawn");
  }

  Result<const Workloads::Instance*> known(std::string_view name, std::uint64_t index) const {
    const Workloads::Instance* instance = state_.workloads.find(index);
    if (instance && instance->workload == name) return instance;
    return fail(Code::not_found, "workload.instance.unknown", std::to_string(index),
                "the log has no such instance of this workload, or a later start on its machine replaced it");
  }

  Result<const Workloads::Instance*> running(std::string_view name, std::uint64_t index) const {
    HF_TRY(const Workloads::Instance* const instance, known(name, index));
    if (instance->stopped_by.empty()) return instance;
    return fail(Code::conflict, "workload.instance.stopped", std::to_string(index),
                "this instance was stopped by '" + instance->stopped_by + "'");
  }

  Result<void> may_reserve(const evidence::Entry& entry, const evidence::Reservation& reservation) const {
    HF_CHECK(of_gateway(entry, reservation.workload));
    HF_TRY(const agreement::Workload* const workload, current(reservation.workload, reservation.instance));
    const agreement::Destination* destination = workload->find_destination(reservation.destination);
    if (!destination || plan_.parties[destination->party].name != reservation.to) {
      return undeclared_endpoint(reservation.destination);
    }
    HF_CHECK(may_send(*workload, destination->party));
    if (entry.is_withheld() || reservation.bytes <= state_.workloads.left(workload->name, *destination, at_)) return {};
    return fail(Code::exhausted, "workload.limit", destination->name,
                "the destination's limit of " + destination->limit.text + " is used up",
                seconds_until(calendar_window(destination->limit.window, at_).end, at_));
  }

  const Ledger::State& state_;
  const agreement::Plan& plan_;
  UnixMillis at_;
};

Result<void> Ledger::State::judge_workload(const evidence::Entry& entry) const {
  const WorkloadRules rules(*this, std::max(entry.at, newest_at));
  return std::visit([&](const auto& event) { return rules.check(entry, event); }, entry.event);
}

void Ledger::State::take_workload(std::uint64_t index, const evidence::Entry& entry) {
  if (entry.is_withheld()) partial = true;
  if (!plan) return;
  const UnixMillis at = std::max(entry.at, newest_at);
  if (judge(entry)) {
    incidents.take_workload(entry, workloads, custody, {index, at});
    const auto* const accessed = std::get_if<evidence::WorkloadAccessed>(&entry.event);
    if (const auto* const rights = std::get_if<evidence::WorkloadRights>(&entry.event)) {
      incidents.take_rights(*rights, staff, {index, at});
      staff.take(*rights, at);
    } else if (const auto* const restored = std::get_if<evidence::WorkloadRestored>(&entry.event)) {
      staff.await_check(*plan, restored->workload, at);
    } else if (accessed && accessed->operation == evidence::WorkloadAccessed::kLoad) {
      staff.await_check(*plan, accessed->workload, at);
    }
    if (const auto* const rehearsed = std::get_if<evidence::WorkloadRehearsed>(&entry.event))
      take_rehearsed(*rehearsed, {index, at});
    if (const auto* const started = std::get_if<evidence::WorkloadStarted>(&entry.event);
        started && !holds_releases(started->workload)) {
      const ReleasedModule& release = *released_module(started->workload);
      workloads.admit(started->workload, release, release.at, [](std::uint64_t, const auto&) { return true; });
    }
    workloads.apply(index, entry, *plan, at);
    custody.take_snapshot(*plan, entry.event, {index, at});
  }
  const evidence::Reservation* reservation = reservation_of(entry.event);
  if (reservation && !entry.is_withheld()) workloads.reserve(*reservation, *plan, at);
}

Result<void> check_runtime(const agreement::Workload& workload, bool has_manifests) {
  if (workload.is_kubernetes == has_manifests) return {};
  return fail(Code::refused, "workload.runtime", workload.name,
              has_manifests
                  ? "the release has manifests, but the agreement lacks 'runs-on: kubernetes' for this workload"
                  : "the agreement runs this workload on Kubernetes, so its release needs 'manifests'");
}

Result<agreement::SnapshotTerms> snapshot_terms(const agreement::Workload& workload) {
  if (workload.snapshots) return *workload.snapshots;
  return fail(Code::refused, "workload.snapshot.undeclared", workload.name,
              "the agreement in force allows no snapshots of this workload; add 'snapshots: {keep: 7d}' to it");
}

Result<void> Ledger::may_read_output(std::string_view workload, std::string_view party,
                                     std::optional<std::uint64_t> ticket, UnixMillis now) const {
  return WorkloadRules(*state_, time(now)).may_read_output(workload, party, ticket);
}

Result<void> Ledger::may_read_code(std::string_view workload, std::string_view party,
                                   std::optional<std::uint64_t> ticket, UnixMillis now) const {
  return WorkloadRules(*state_, time(now)).may_read_code(workload, party, ticket);
}

const Workloads& Ledger::workloads() const { return state_->workloads; }

Result<const agreement::Workload*> Ledger::current_workload(std::string_view name, std::uint64_t instance) const {
  return WorkloadRules(*state_, state_->newest_at).current(name, instance);
}

Result<void> Ledger::may_send(const agreement::Workload& workload, std::optional<agreement::PartyIndex> to,
                              UnixMillis now) const {
  return WorkloadRules(*state_, time(now)).may_send(workload, to);
}

}  // namespace holdfast::ledger
