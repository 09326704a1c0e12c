// The calls that a workload's gateway makes.
#include <boost/asio/steady_timer.hpp>

#include "agreement/checks/decisions.h"
#include "ledger/limits/window.h"
#include "ledger/modules/workloads.h"
#include "sealed/provenance/workload_spec.h"
#include "trustee/read/exit.h"
#include "trustee/upkeep/recovery.h"
#include "trustee/workloads/requests.h"
#include "trustee/workloads/snapshots.h"
#include "trustee/workloads/staff_passes.h"
#include "trustee/workloads/workloads.h"
#include "workload/manifests/fields.h"

namespace holdfast::trustee {
namespace {

/// A waiting gateway learns of an order within kPolicyCheckEvery, and hears from the server once per kPolicyWait.
constexpr std::chrono::milliseconds kPolicyWait{1000}, kPolicyCheckEvery{50};
/// Another machine can reserve the last bytes first. The call then tries again with what is left.
constexpr int kReserveTriesMax = 4;
/// All that the operator learns of a cluster.
constexpr std::string_view kRolloutWords = "pending missing-image missing-secret refused rolling-out ready failed";
constexpr std::size_t kTotalsPerReportMax = 128;
/// An instance keeps its ports for this long after a newer release, while its gateway unpacks the images.
constexpr UnixMillis kUpgradeGraceMs = UnixMillis{10} * 60 * 1000;

/// A restored log may lack the instance, or have given its index to another machine. The gateway then registers again,
/// unless a later start on its own machine has replaced it.
Result<void> check_machine(const ledger::Workloads& state, const Workloads::InstanceId& id,
                           const std::string& machine) {
  const ledger::Workloads::Instance* own = state.find(id.index);
  if (own && own->machine == machine) return {};
  for (const auto& [index, other] : state.instances()) {
    if (index < id.index || other.workload != id.workload || other.machine != machine) continue;
    return fail(Code::conflict, "workload.instance.replaced", machine,
                "another process started this workload under the same machine name; give each machine its own name "
                "with --machine");
  }
  return fail(Code::not_found, "workload.instance.unknown", std::to_string(id.index), "the log has no such instance");
}

/// True if `release` was replaced a short time ago, and was not withdrawn.
bool is_in_grace(const ledger::Ledger& ledger, const std::string& workload, const Hash& release, UnixMillis now) {
  const auto* const next = ledger.release_to_start(workload);
  return next && ledger.submitted_modules().contains(release) && ledger.time(now) < next->at + kUpgradeGraceMs;
}

std::optional<protocol::HeldRelease> held_for(const ledger::Ledger& ledger, const Workloads::InstanceId& id) {
  const auto* const held = ledger.held_release(id.workload, id.index);
  if (!held || ledger.workloads().rollout(id.workload)->failed == held->version) return std::nullopt;
  return {{held->version, !find_waiver(*ledger.plan(), agreement::Waiver::Of::rehearsal, id.workload)}};
}

Result<protocol::Policy> policy_of(const ledger::Ledger& ledger, const Workloads::InstanceId& id,
                                   const protocol::InstanceState& state, UnixMillis now,
                                   const Result<void>& may_release) {
  HF_CHECK(check_machine(ledger.workloads(), id, state.machine));
  const Hash& started = ledger.workloads().find(id.index)->release;
  const Result<const agreement::Workload*> current = ledger.current_workload(id.workload, id.index);
  const bool is_superseded =
      !current && current.error().slug == "workload.release" && is_in_grace(ledger, id.workload, started, now);
  if (!is_superseded) HF_CHECK(current);
  const agreement::Workload& workload = *ledger.plan()->find_workload(id.workload);
  // A gateway logs the new start early if the replaced containers need a destination. Their grace ends all the same.
  if (!workload.is_kubernetes && state.serving != started && !is_in_grace(ledger, id.workload, state.serving, now))
    return fail(Code::refused, "workload.release", id.workload, "another release of this workload is in force");
  return protocol::Policy{.tag = "",
                          .agreement = ledger.plan()->version,
                          .endpoints = endpoints_of(ledger, workload, now, may_release),
                          .is_superseded = is_superseded,
                          .answers_all_names = workload.answers_all_names,
                          .is_cluster = workload.is_kubernetes,
                          .held = held_for(ledger, id)};
}

/// Parties read these words and names, so the gateway cannot choose others.
Result<void> check_state(const protocol::InstanceState& state) {
  using workload::is_among;
  const auto is_container = [](const protocol::ContainerReport& each) {
    return sealed::is_container_name(each.name) &&
           is_among(each.state, "running restarting finished waiting starting unhealthy failed");
  };
  const auto is_preparation = [](const auto& each) {
    constexpr std::string_view kWords = "present importing missing unknown";
    return Hash::from(from_hex(each.first).value_or("")) && is_among(each.second.images, kWords) &&
           is_among(each.second.secrets, kWords);
  };
  const auto is_closure = [](const auto& each) { return is_among(each.second, protocol::kPortClosures); };
  if (state.containers.size() <= sealed::kContainersMax && std::ranges::all_of(state.containers, is_container) &&
      state.prepared.size() <= kProposalsPreparedMax + 2 && std::ranges::all_of(state.prepared, is_preparation) &&
      std::ranges::all_of(state.closed_ports, is_closure) &&
      (state.rollout.empty() || is_among(state.rollout, kRolloutWords)) &&
      (state.outcome.empty() || is_among(state.outcome, "ready failed")))
    return {};
  return malformed_workload_request("at most 64 containers and 10 prepared releases, and only known words of state");
}

std::vector<evidence::Event> events_of(const Workloads::InstanceId& id, const protocol::Report& report) {
  std::vector<evidence::Event> out;
  evidence::WorkloadBlocked attempts{id.workload, id.index, {}, {}};
  for (const auto& [attempt, count] : report.blocked) {
    attempts.attempts.push_back(attempt);
    attempts.counts.push_back(count);
  }
  if (!report.blocked.empty()) out.emplace_back(std::move(attempts));
  for (const auto& [name, totals] : report.traffic) {
    out.emplace_back(evidence::WorkloadTraffic{id.workload, id.index, name, totals.connections, totals.sent,
                                               totals.received, totals.returned});
  }
  return out;
}

/// A reservation may have expired on its way here. The totals are then still logged, without the expired bytes.
void cap_returned(const Trustee::Impl& self, const agreement::Workload& workload, evidence::WorkloadTraffic& traffic) {
  const agreement::Destination* destination = workload.find_destination(traffic.endpoint);
  const UnixMillis now = self.clock.now();
  self.state->ledger([&](const ledger::Ledger& ledger) {
    const ledger::Workloads::Instance* instance = ledger.workloads().find(traffic.instance);
    const std::uint64_t most =
        instance && destination ? ledger::Workloads::returnable(*instance, *destination, traffic.sent, ledger.time(now))
                                : 0;
    traffic.returned = std::min(traffic.returned, most);
  });
}

}  // namespace

Result<const agreement::Workload*> own_workload(const agreement::Plan& plan, const Caller& caller,
                                                const std::string& name) {
  const agreement::Workload* workload = plan.find_workload(name);
  if (workload && caller.is_gateway && plan.parties[workload->party].name == caller.name) return workload;
  return fail(Code::refused, "caller.gateway", caller.name,
              "only this workload's gateway can make this request, and the workload must be in the agreement in force");
}

Task<std::uint64_t> Workloads::start(Caller caller, std::string workload, std::string request) {
  HF_CO_TRY(const auto active, impl_->active());
  HF_CO_CHECK(own_workload(*active->plan, caller, workload));
  HF_CO_TRY(const auto start, protocol::decode<protocol::InstanceStart>(request));
  evidence::Event event =
      evidence::WorkloadStarted{workload, start.version, start.hash, start.images, start.machine, start.mirror};
  HF_CO_TRY(const std::uint64_t instance, co_await append_for_workload(*impl_, caller, std::move(event)));
  note_contact(instance, {});
  co_return instance;
}

Task<std::string> Workloads::policy(Caller caller, InstanceId id, protocol::InstanceState state) {
  HF_CO_CHECK(check_state(state));
  std::vector<protocol::OutputRequest> reads;
  boost::asio::steady_timer pause(co_await boost::asio::this_coro::executor);
  const auto until = std::chrono::steady_clock::now() + kPolicyWait;
  const auto count_changes = [this] { return impl_->state->orders_taken() + passes_->additions(); };
  while (true) {
    HF_CO_TRY(const auto active, impl_->active());
    HF_CO_CHECK(own_workload(*active->plan, caller, id.workload));
    // A server that cannot log an order must not keep connections open either.
    HF_CO_CHECK(impl_->clock.known());
    if (const auto failure = impl_->log_failure.load()) co_return std::unexpected<Error>(*failure);
    const std::uint64_t changes = count_changes();
    const UnixMillis now = impl_->clock.now();
    const auto read = [&](const ledger::Ledger& ledger) {
      Result<protocol::Policy> out = policy_of(ledger, id, state, now, require_log_confirmed(*impl_));
      if (out) out->snapshot = snapshots_->demand(ledger, id.index, state.serving, now);
      if (out) add_staff_passes(ledger, id.workload, *out, now);
      return out;
    };
    HF_CO_TRY(protocol::Policy current, impl_->state->ledger(read));
    const std::optional<Contact> before = last_contact(id.index);
    note_contact(id.index, state);
    if ((state.outcome == "failed" || state.unstartable) &&
        (!before || before->outcome != state.outcome || before->unstartable != state.unstartable)) {
      keep_failure(*active->plan->find_workload(id.workload));
    }
    current.tag = to_hex(sha256(protocol::encode(current)).view()).substr(0, 32);
    if (reads.empty()) reads = take_reads(id.workload, state.machine);
    if (current.tag != state.seen || !reads.empty() || std::chrono::steady_clock::now() >= until) {
      current.reads = reads;
      co_return protocol::encode(current);
    }
    do {
      pause.expires_after(kPolicyCheckEvery);
      co_await pause.async_wait(kNoThrow);
      reads = take_reads(id.workload, state.machine);
    } while (reads.empty() && count_changes() == changes && std::chrono::steady_clock::now() < until);
  }
}

Task<std::string> Workloads::reserve(Caller caller, InstanceId id, bool connects, std::string request) {
  HF_CO_TRY(const auto active, impl_->active());
  const agreement::Plan& plan = *active->plan;
  HF_CO_TRY(const agreement::Workload* const workload, own_workload(plan, caller, id.workload));
  HF_CO_TRY(const auto wanted, protocol::decode<protocol::ReserveRequest>(request));
  const agreement::Destination* destination = workload->find_destination(wanted.destination);
  // Under another version the same name may stand for another host.
  if (wanted.agreement != plan.version || !destination) {
    co_return fail(
        Code::conflict, "agreement.version.stale", "",
        "the agreement in force has a different version, or has no such destination; fetch the policy again");
  }
  for (int tries = 1;; ++tries) {
    const UnixMillis now = impl_->clock.now();
    const auto read_left = [&](const ledger::Ledger& ledger) {
      return ledger.workloads().left(workload->name, *destination, ledger.time(now));
    };
    // With nothing left, one byte is asked for, so that the ledger gives its own refusal.
    const std::uint64_t bytes = std::min(wanted.bytes, std::max<std::uint64_t>(impl_->state->ledger(read_left), 1));
    const evidence::Reservation reservation{id.workload, id.index, destination->name,
                                            plan.parties[destination->party].name, bytes};
    Prepared prepared;  // The gateway has the bytes, and sends them once it has this receipt.
    prepared.entry = impl_->entry(*active, caller.name, evidence::WorkloadReserved{reservation});
    if (connects) prepared.entry.event = evidence::WorkloadConnected{reservation};
    const Result<Disclosure> appended = co_await Exit::release(*impl_, prepared);
    if (appended) {
      const UnixMillis window_end = ledger::calendar_window(destination->limit.window, appended->at).end;
      co_return protocol::encode(protocol::Reserved{appended->receipt, bytes, window_end, window_end - appended->at});
    }
    if (!ledger::is_over_byte_limit(appended.error()) || bytes == 1 || tries == kReserveTriesMax) {
      co_return std::unexpected<Error>(appended.error());
    }
  }
}

Task<void> Workloads::report(Caller caller, InstanceId id, std::string request) {
  HF_CO_TRY(const auto active, impl_->active());
  HF_CO_TRY(const agreement::Workload* const workload, own_workload(*active->plan, caller, id.workload));
  HF_CO_TRY(const auto report, protocol::decode<protocol::Report>(request));
  if (report.traffic.size() > kTotalsPerReportMax) co_return malformed_workload_request("at most 128 endpoints");
  std::vector<evidence::Event> events = events_of(id, report);
  Result<void> out;
  for (evidence::Event& event : events) {
    if (auto* traffic = std::get_if<evidence::WorkloadTraffic>(&event)) cap_returned(*impl_, *workload, *traffic);
    const Result<std::uint64_t> appended = co_await append_for_workload(*impl_, caller, std::move(event));
    if (!appended && out) out = std::unexpected<Error>(appended.error());
  }
  co_return out;
}

}  // namespace holdfast::trustee
