// The calls that a workload's gateway makes.
#include <boost/asio/steady_timer.hpp>
#include <charconv>
#include <sstream>

#include "base/json_strict.h"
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

namespace json = boost::json;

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

/// True if the instance's release, or else `serving`, was replaced a short time ago, and was not withdrawn.
bool is_in_grace(const ledger::Ledger& ledger, const Workloads::InstanceId& id, const std::optional<Hash>& serving,
                 UnixMillis now) {
  const ledger::Workloads::Instance* instance = ledger.workloads().find(id.index);
  const auto* release = ledger.released_module(id.workload);
  return instance && release && ledger.submitted_modules().contains(serving.value_or(instance->release)) &&
         ledger.time(now) < release->at + kUpgradeGraceMs;
}

/// Moves the true state of `outer` into its member `inner`. A gateway that does not know that member sees a closed
/// port.
void move_port_state(json::object& outer, std::string_view inner, std::string_view what) {
  for (const char* key : {"open", "closed"}) {
    if (const json::value* state = outer.if_contains(key)) outer.at(inner).as_object()[key] = *state;
  }
  outer["open"] = false;
  outer["closed"] =
      "this gateway cannot serve " + std::string(what) + "; upgrade Holdfast on its machine and restart it";
}

/// A gateway of an earlier release ignores the terms that it does not know, and would serve the port without them.
void close_for_earlier_gateways(json::object& port) {
  if (!port.contains("https")) return;
  move_port_state(port, "https", "an HTTPS port");
  json::object& https = port.at("https").as_object();
  constexpr std::string_view kOfStaff = "a port for staff, or with 'staff-paths'";
  const bool concerns_staff = https.contains("staff") || https.contains("staff_paths");
  if (!concerns_staff && !https.at("isolated").as_bool() && https.at("app_redirects").as_array().empty()) return;
  https["state"].emplace_object();
  move_port_state(https, "state", concerns_staff ? kOfStaff : "a port with 'isolated' or 'app-redirects'");
  if (!concerns_staff) return;
  json::object& state = https.at("state").as_object();
  state["staff"].emplace_object();
  move_port_state(state, "staff", kOfStaff);
}

Result<json::object> policy_of(const ledger::Ledger& ledger, const Workloads::InstanceId& id,
                               const Workloads::PolicyRequest& request, UnixMillis now,
                               const Result<void>& may_release) {
  HF_CHECK(check_machine(ledger.workloads(), id, request.machine));
  const Result<const agreement::Workload*> current = ledger.current_workload(id.workload, id.index);
  const bool is_superseded =
      !current && current.error().slug == "workload.release" && request.wants_grace && is_in_grace(ledger, id, {}, now);
  if (!is_superseded) HF_CHECK(current);
  const bool is_cluster = ledger.plan()->find_workload(id.workload)->is_kubernetes;
  // A gateway logs the new start early if the replaced containers need a destination. Their grace ends all the same.
  if (!is_cluster && request.serving && *request.serving != ledger.workloads().find(id.index)->release &&
      !is_in_grace(ledger, id, request.serving, now)) {
    return fail(Code::refused, "workload.release", id.workload, "another release of this workload is in force");
  }
  json::object out = describe_endpoints(ledger, *ledger.plan()->find_workload(id.workload), now, may_release);
  out["agreement"] = ledger.plan()->version;
  for (json::value& port : out["ports"].as_array()) close_for_earlier_gateways(port.as_object());
  if (!is_superseded) return out;
  out["superseded"] = true;
  // A cluster's pods run on during a rollout, and its gateway logs the new start at once.
  if (is_cluster || request.serving) return out;
  // The ledger accepts connections only from the release in force.
  for (json::value& destination : out["destinations"].as_array()) {
    destination.as_object()["open"] = false;
    destination.as_object()["closed"] = "a newer release is being started";
  }
  return out;
}

Result<json::array> parse_container_states(const std::string& text) {
  constexpr std::string_view kStates[] = {"running",  "restarting", "finished", "waiting",
                                          "starting", "unhealthy",  "failed"};
  json::array out;
  std::istringstream items(text);
  for (std::string item; std::getline(items, item, ',');) {
    std::istringstream parts(item);
    std::string name, state, count;
    std::getline(std::getline(std::getline(parts, name, ':'), state, ':'), count);
    std::uint32_t restarts = 0;
    const auto [end, error] = std::from_chars(count.data(), count.data() + count.size(), restarts);
    if (out.size() == sealed::kContainersMax || !sealed::is_container_name(name) || error != std::errc() ||
        end != count.data() + count.size() || std::ranges::count(kStates, state) == 0) {
      return fail(Code::invalid, "request.query", "containers",
                  "expected at most 64 items of the form NAME:STATE:RESTARTS");
    }
    out.push_back(json::object{{"name", name}, {"state", state}, {"restarts", restarts}});
  }
  return out;
}

Result<json::object> parse_prepared(const std::string& text) {
  constexpr std::string_view kWords = "present importing missing unknown";
  json::object out;
  std::istringstream items(text);
  for (std::string item; std::getline(items, item, ',');) {
    std::istringstream parts(item);
    std::string hash, images, secrets;
    std::getline(std::getline(std::getline(parts, hash, ':'), images, ':'), secrets);
    if (out.size() > kProposalsPreparedMax || !Hash::from(from_hex(hash).value_or("")) ||
        !workload::is_among(images, kWords) || !workload::is_among(secrets, kWords)) {
      return fail(Code::invalid, "request.query", "prepared",
                  "expected at most 9 items of the form HASH:IMAGES:SECRETS");
    }
    out[hash] = json::object{{"images", images}, {"secrets", secrets}};
  }
  return out;
}

struct ReserveRequest {
  std::string destination;
  std::uint64_t agreement = 0, bytes = 0;
};

Result<ReserveRequest> parse_reserve_request(const std::string& request) {
  const auto parsed = parse_shallow_json(request);
  StrictMembers members(parsed ? &*parsed : nullptr);
  ReserveRequest out{members.text("destination"), members.number("agreement"), members.number("bytes")};
  if (!members.done()) return malformed_workload_request("{destination, agreement, bytes}");
  return out;
}

Result<evidence::Event> parse_start(const std::string& workload, const std::string& request) {
  const auto parsed = parse_shallow_json(request);
  StrictMembers members(parsed ? &*parsed : nullptr);
  const std::uint64_t version = members.number("version");
  evidence::WorkloadStarted out{
      workload, static_cast<std::uint32_t>(version), members.hash("hash"), {}, members.text("machine")};
  const json::array* images = members.list("images");
  const auto malformed = [] { return malformed_workload_request("{version, hash, images, machine}"); };
  if (!members.done() || version != out.version) return malformed();
  for (const json::value& each : *images) {
    const auto image = each.is_string() ? sealed::parse_image_digest(each.get_string()) : std::nullopt;
    if (!image) return malformed();
    out.images.push_back(*image);
  }
  return out;
}

Result<std::vector<evidence::Event>> parse_report(const Workloads::InstanceId& id, const std::string& request) {
  const auto malformed = [] { return malformed_workload_request("{traffic: […], blocked: […]}"); };
  const auto parsed = parse_shallow_json(request);
  StrictMembers members(parsed ? &*parsed : nullptr);
  const json::array* traffic = members.list("traffic");
  const json::array* blocked = members.list("blocked");
  if (!members.done() || traffic->size() > kTotalsPerReportMax) return malformed();
  std::vector<evidence::Event> out;
  evidence::WorkloadBlocked attempts{id.workload, id.index, {}, {}};
  for (const json::value& each : *blocked) {
    StrictMembers item(&each);
    attempts.attempts.push_back(item.text("attempt"));
    attempts.counts.push_back(item.number("count"));
    if (!item.done()) return malformed();
  }
  if (!blocked->empty()) out.emplace_back(std::move(attempts));
  for (const json::value& each : *traffic) {
    StrictMembers item(&each);
    out.emplace_back(evidence::WorkloadTraffic{id.workload, id.index, item.text("name"), item.number("connections"),
                                               item.number("sent_bytes"), item.number("received_bytes"),
                                               item.number("returned_bytes")});
    if (!item.done()) return malformed();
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
  HF_CO_TRY(evidence::Event event, parse_start(workload, request));
  HF_CO_TRY(const std::uint64_t instance, co_await append_for_workload(*impl_, caller, std::move(event)));
  note_contact(instance, {});
  co_return instance;
}

Task<std::string> Workloads::policy(Caller caller, InstanceId id, PolicyRequest request) {
  HF_CO_TRY(const json::array containers, parse_container_states(request.containers));
  if (!request.rollout.empty() && !workload::is_among(request.rollout, kRolloutWords)) {
    co_return fail(Code::invalid, "request.query", "rollout", "expected one of: " + std::string(kRolloutWords));
  }
  if (!request.outcome.empty() && !workload::is_among(request.outcome, "ready failed"))
    co_return fail(Code::invalid, "request.query", "outcome", "expected ready or failed");
  HF_CO_TRY(const json::object prepared, parse_prepared(request.prepared));
  json::array reads;
  boost::asio::steady_timer pause(co_await boost::asio::this_coro::executor);
  const auto until = std::chrono::steady_clock::now() + kPolicyWait;
  const auto count_changes = [this] { return impl_->state->orders_taken() + passes_->additions(); };
  while (true) {
    HF_CO_TRY(const auto active, impl_->active());
    HF_CO_CHECK(own_workload(*active->plan, caller, id.workload));
    // A server that cannot log an order must not keep connections open either.
    HF_CO_CHECK(impl_->clock.known());
    if (const auto failure = impl_->log_failure.load()) co_return tl::unexpected<Error>(*failure);
    const std::uint64_t changes = count_changes();
    const UnixMillis now = impl_->clock.now();
    const auto read = [&](const ledger::Ledger& ledger) {
      Result<json::object> out = policy_of(ledger, id, request, now, require_log_confirmed(*impl_));
      if (out) (*out)["snapshot"] = snapshots_->demand(ledger, id.index, request.serving, now);
      if (out) add_staff_passes(ledger, id.workload, *out, now);
      return out;
    };
    HF_CO_TRY(json::object current, impl_->state->ledger(read));
    const std::optional<Contact> before = last_contact(id.index);
    note_contact(
        id.index,
        {{}, containers, request.rollout, prepared, request.outcome, request.unstartable, request.staff_ports});
    if ((request.outcome == "failed" || !request.unstartable.empty()) &&
        (!before || before->outcome != request.outcome || before->unstartable != request.unstartable)) {
      keep_failure(*active->plan->find_workload(id.workload));
    }
    const std::string tag = to_hex(sha256(json::serialize(current)).view()).substr(0, 32);
    if (reads.empty()) reads = take_reads(id.workload, request.machine);
    if (tag != request.seen || !reads.empty() || std::chrono::steady_clock::now() >= until) {
      current["tag"] = tag;
      if (!reads.empty()) current["reads"] = reads;
      co_return json::serialize(current);
    }
    do {
      pause.expires_after(kPolicyCheckEvery);
      co_await pause.async_wait(kNoThrow);
      reads = take_reads(id.workload, request.machine);
    } while (reads.empty() && count_changes() == changes && std::chrono::steady_clock::now() < until);
  }
}

Task<std::string> Workloads::reserve(Caller caller, InstanceId id, bool connects, std::string request) {
  HF_CO_TRY(const auto active, impl_->active());
  const agreement::Plan& plan = *active->plan;
  HF_CO_TRY(const agreement::Workload* const workload, own_workload(plan, caller, id.workload));
  HF_CO_TRY(const ReserveRequest wanted, parse_reserve_request(request));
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
      const json::object granted{{"receipt", appended->receipt},
                                 {"bytes", bytes},
                                 {"window_end", window_end},
                                 {"valid_ms", window_end - appended->at}};
      co_return json::serialize(granted);
    }
    if (!ledger::is_over_byte_limit(appended.error()) || bytes == 1 || tries == kReserveTriesMax) {
      co_return tl::unexpected<Error>(appended.error());
    }
  }
}

Task<void> Workloads::report(Caller caller, InstanceId id, std::string request) {
  HF_CO_TRY(const auto active, impl_->active());
  HF_CO_TRY(const agreement::Workload* const workload, own_workload(*active->plan, caller, id.workload));
  HF_CO_TRY(std::vector<evidence::Event> events, parse_report(id, request));
  Result<void> out;
  for (evidence::Event& event : events) {
    if (auto* traffic = std::get_if<evidence::WorkloadTraffic>(&event)) cap_returned(*impl_, *workload, *traffic);
    const Result<std::uint64_t> appended = co_await append_for_workload(*impl_, caller, std::move(event));
    if (!appended && out) out = tl::unexpected<Error>(appended.error());
  }
  co_return out;
}

}  // namespace holdfast::trustee
