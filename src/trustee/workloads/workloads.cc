// What parties see of workloads and do to them.
#include "trustee/workloads/workloads.h"

#include <set>

#include "agreement/checks/decisions.h"
#include "base/json_strict.h"
#include "base/protocol.h"
#include "ledger/findings/findings.h"
#include "ledger/limits/window.h"
#include "ledger/modules/workloads.h"
#include "trustee/upkeep/recovery.h"
#include "trustee/workloads/releases.h"
#include "trustee/workloads/requests.h"
#include "trustee/workloads/snapshots.h"
#include "trustee/workloads/staff_passes.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;

/// A gateway asks for its policy every second.
constexpr std::chrono::seconds kContactLasts{5};

bool sees_activity(const agreement::Plan& plan, agreement::PartyIndex party) {
  return plan.is_auditor(party) || party == plan.trustee();
}

bool sees_rollout(const agreement::Plan& plan, agreement::PartyIndex party) {
  return sees_activity(plan, party) || std::ranges::any_of(plan.channels, [party](const agreement::Channel& each) {
           return each.kind == agreement::Channel::Kind::workload_status && each.to == party;
         });
}

json::array describe_engineers(const ledger::Ledger& ledger, const StaffAccounts& accounts, const std::string& workload,
                               UnixMillis now) {
  json::array out;
  for (const ledger::Ledger::Ticket& each : ledger.tickets()) {
    if (each.flow != workload || !each.is_for_workload() || (!each.waits(now) && !each.stands(now))) continue;
    out.push_back(json::object{
        {"ticket", each.number}, {"party", each.party}, {"engineer", each.engineer}, {"state", each.state_at(now)}});
    if (each.is_for_staff()) out.back().as_object()["staff"] = true;
    if (each.opens() == agreement::TicketFor::code) out.back().as_object()["code"] = true;
    if (each.account && !ledger.erased(*each.account))
      out.back().as_object()["account"] = accounts.id_of(*each.account);
  }
  return out;
}

json::array describe_former_engineers(const ledger::Ledger& ledger, const std::string& workload, UnixMillis now) {
  json::array out;
  for (const ledger::Ledger::Ticket& each : ledger.tickets()) {
    if (each.flow == workload && !each.engineer.empty() && !each.waits(now) && !each.stands(now))
      out.push_back(json::object{{"ticket", each.number}, {"engineer", each.engineer}});
  }
  return out;
}

json::object describe_https(const ledger::Ledger& ledger, const agreement::Workload& workload,
                            const agreement::HttpsTerms& https, bool is_staff, UnixMillis now) {
  json::array origins;
  for (const agreement::BrowserOrigin& each : https.origins) {
    const Result<void> may_send = ledger.may_send(workload, each.party, now);
    origins.push_back(json::object{{"origin", each.origin},
                                   {"to", ledger.plan()->parties[each.party].name},
                                   {"use", each.use},
                                   {"open", may_send.has_value()}});
    if (!may_send) origins.back().as_object()["closed"] = may_send.error().text();
  }
  json::object out{{"hosts", json::value_from(https.hosts)},
                   {"origins", std::move(origins)},
                   {"report_only", https.is_report_only},
                   {"isolated", https.is_isolated},
                   {"app_redirects", json::value_from(https.app_redirects)}};
  if (https.has_external_links) out["external_links"] = true;
  if (is_staff) out["staff"] = true;
  if (!https.staff_paths.empty()) out["staff_paths"] = json::value_from(https.staff_paths);
  return out;
}

json::object describe_endpoints(const ledger::Ledger& ledger, const agreement::Workload& workload, UnixMillis now,
                                const Result<void>& may_release) {
  json::array destinations, ports;
  for (const protocol::Policy::Entry& each : endpoints_of(ledger, workload, now, may_release)) {
    const protocol::EndpointRule& rule = each.rule;
    json::object out{{"name", rule.name},
                     {"port", rule.port},
                     {"limit", rule.limit},
                     {"limit_bytes", rule.limit_bytes},
                     {"open", each.closed.empty()}};
    if (!each.closed.empty()) out["closed"] = each.closed;
    if (!rule.host.empty()) {
      out.insert({{"host", rule.host},
                  {"protocol", to_string(rule.protocol)},
                  {"party", rule.party},
                  {"use", workload.find_destination(rule.name)->use}});
      destinations.push_back(std::move(out));
      continue;
    }
    out.insert({{"to", rule.party}, {"from", json::value_from(rule.from)}, {"proxy_protocol", rule.proxy_protocol}});
    const agreement::PublishedPort& port = *workload.find_port(rule.name);
    if (port.https) out["https"] = describe_https(ledger, workload, *port.https, port.is_staff, now);
    ports.push_back(std::move(out));
  }
  return {{"runs_on", workload.is_kubernetes ? "kubernetes" : "runc"},
          {"dns", workload.answers_all_names ? "answer-all" : "agreed-only"},
          {"destinations", std::move(destinations)},
          {"ports", std::move(ports)}};
}

json::array describe_proposals(const ledger::Ledger& ledger, const std::string& workload) {
  const auto last = ledger.module_releases().find(workload);
  const std::uint32_t used = last == ledger.module_releases().end() ? 0 : last->second.used;
  std::multimap<UnixMillis, const ledger::Ledger::SubmittedModule*, std::greater<>> newest_first;
  for (const auto& [hash, each] : ledger.submitted_modules()) {
    if (each.module == workload && each.version > used) newest_first.emplace(each.at, &each);
  }
  json::array out;
  for (const auto& [at, each] : newest_first) {
    if (out.size() == kProposalsPreparedMax) break;
    out.push_back(json::object{{"version", each->version},
                               {"hash", to_hex(each->hash.view())},
                               {"statement", to_hex(each->statement.view())}});
  }
  return out;
}

json::object describe_release(const ledger::Ledger::ReleasedModule& release) {
  return {{"version", release.version},
          {"hash", to_hex(release.hash.view())},
          {"statement", to_hex(release.statement.view())},
          {"released", to_rfc3339(release.at)}};
}

std::uint32_t next_version(const ledger::Ledger& ledger, const std::string& workload) {
  const auto last = ledger.module_releases().find(workload);
  std::uint32_t highest = last == ledger.module_releases().end() ? 0 : last->second.used;
  for (const auto& [hash, each] : ledger.submitted_modules()) {
    if (each.module == workload) highest = std::max(highest, each.version);
  }
  return highest + 1;
}

/// "required", "waived" or "none".
std::string_view rehearsals_of(const agreement::Plan& plan, const agreement::Workload& workload) {
  if (!workload.holds_releases()) return "none";
  return find_waiver(plan, agreement::Waiver::Of::rehearsal, workload.name) ? "waived" : "required";
}

json::object describe_workload(const ledger::Ledger& ledger, const agreement::Workload& workload, UnixMillis now,
                               const Result<void>& may_release) {
  json::object out = describe_endpoints(ledger, workload, now, may_release);
  out["workload"] = workload.name;
  out["release_status"] = workload.has_release_status;
  out["proposals"] = describe_proposals(ledger, workload.name);
  out["next_version"] = next_version(ledger, workload.name);
  out["party"] = ledger.plan()->parties[workload.party].name;
  out["rehearsals"] = rehearsals_of(*ledger.plan(), workload);
  if (const auto* release = ledger.released_module(workload.name)) out["release"] = describe_release(*release);
  if (const auto* release = ledger.release_to_start(workload.name)) out["serving"] = describe_release(*release);
  if (const auto* held = ledger.held_anywhere(workload.name))
    out["held"] = ledger.workloads().rollout(workload.name)->failed == held->version ? "failed" : "pending";
  return out;
}

/// Fails if no gateway gets a policy that opens anything.
Result<void> require_policy_given(const Trustee::Impl& self) {
  HF_CHECK(self.clock.known());
  if (self.log_failure.load())
    return fail(Code::unavailable, "evidence.log.failed", "", "the server cannot write its log");
  return require_log_confirmed(self);
}

json::object describe_usage(const ledger::Workloads& state, const std::string& workload, const std::string& endpoint) {
  const ledger::Workloads::Usage usage = state.usage(workload, endpoint);
  return {{"name", endpoint},
          {"connections", usage.connections},
          {"sent_bytes", usage.sent},
          {"received_bytes", usage.received}};
}

json::object describe_activity(const ledger::Workloads& state, const agreement::Workload& workload, UnixMillis now) {
  json::array destinations, ports, blocked;
  for (const agreement::Destination& each : workload.destinations) {
    json::object described = describe_usage(state, workload.name, each.name);
    described["limit_bytes"] = each.limit.bytes;
    described["reserved_bytes"] = state.usage(workload.name, each.name).reserved.at(each.limit, now);
    described["left_bytes"] = state.left(workload.name, each, now);
    described["renews"] = to_rfc3339(ledger::calendar_window(each.limit.window, now).end);
    destinations.push_back(std::move(described));
  }
  for (const agreement::PublishedPort& each : workload.ports) {
    ports.push_back(describe_usage(state, workload.name, each.name));
  }
  for (const auto& [key, attempt] : state.attempts()) {
    if (key.first != workload.name) continue;
    blocked.push_back(json::object{{"attempt", key.second},
                                   {"count", attempt.count},
                                   {"first", to_rfc3339(attempt.first_at)},
                                   {"last", to_rfc3339(attempt.last_at)}});
  }
  return {{"workload", workload.name},
          {"destinations", std::move(destinations)},
          {"ports", std::move(ports)},
          {"blocked", std::move(blocked)}};
}

}  // namespace

std::vector<protocol::Policy::Entry> endpoints_of(const ledger::Ledger& ledger, const agreement::Workload& workload,
                                                  UnixMillis now, const Result<void>& may_release) {
  const auto& parties = ledger.plan()->parties;
  const auto why_closed = [&may_release](const Result<void>& allowed) {
    return !may_release ? may_release.error().text() : allowed ? "" : allowed.error().text();
  };
  std::vector<protocol::Policy::Entry> out;
  out.reserve(workload.destinations.size() + workload.ports.size());
  for (const agreement::Destination& each : workload.destinations) {
    out.push_back({{each.name,
                    each.host,
                    each.port,
                    each.protocol,
                    parties[each.party].name,
                    {},
                    each.limit.text,
                    each.limit.bytes},
                   why_closed(ledger.may_send(workload, each.party, now))});
  }
  for (const agreement::PublishedPort& each : workload.ports) {
    out.push_back({{.name = each.name,
                    .port = each.port,
                    .party = each.party      ? parties[*each.party].name
                             : each.is_staff ? "staff"
                                             : "subjects",
                    .from = each.from,
                    .limit = each.limit.text,
                    .limit_bytes = each.limit.bytes,
                    .proxy_protocol = each.proxy_protocol,
                    .is_https = each.https.has_value()},
                   why_closed(ledger.may_serve(workload, each, now))});
    if (!each.https) continue;
    const agreement::HttpsTerms& https = *each.https;
    out.back().browser = {https.hosts,          {},
                          https.is_report_only, https.is_isolated,
                          https.app_redirects,  https.staff_paths,
                          each.is_staff,        https.has_external_links};
    for (const agreement::BrowserOrigin& origin : https.origins) {
      if (ledger.may_send(workload, origin.party, now)) out.back().browser.origins.push_back(origin.origin);
    }
  }
  return out;
}

Task<std::uint64_t> append_for_workload(Trustee::Impl& self, Caller caller, evidence::Event event) {
  HF_CO_TRY(const auto active, self.active());
  HF_CO_CHECK(self.party(*active, caller));
  evidence::Entry entry = self.entry(*active, caller.name, std::move(event));
  const Result<evidence::Appended> appended = co_await self.append(std::move(entry));
  if (appended) co_return appended->index;
  self.refuse(caller, "workload", {}, appended.error());
  co_return std::unexpected<Error>(appended.error());
}

Result<void> Trustee::check_confinement(const Caller& caller) const {
  // A server that has handed over has no agreement, and check_handover refuses all routes that serve data.
  if (caller.kind != Caller::Kind::party || !impl_->options.moved_to.empty()) return {};
  const auto active = impl_->state->active();
  const auto party = active ? active->plan->find_party(caller.name) : std::nullopt;
  const agreement::Workload* workload = party ? active->plan->workload_of(*party) : nullptr;
  if (caller.is_gateway == (workload != nullptr)) return {};
  Error error{Code::refused, "caller.gateway", caller.name,
              "this is a gateway's certificate, but no workload of the agreement in force runs as its party. Give "
              "'key certificate --gateway' the name after 'runs-as', and not the workload's"};
  if (workload) {
    error = {Code::refused, "caller.confined", caller.name,
             "workload '" + workload->name +
                 "' runs as this party, so only its gateway can call; use the HOLDFAST_* "
                 "credentials inside the workload"};
  }
  impl_->refuse(caller, "workload", {}, error);
  return std::unexpected<Error>(std::move(error));
}

Workloads::Workloads(Trustee::Impl& impl)
    : impl_(&impl), snapshots_(std::make_unique<Snapshots>(impl, *this)), passes_(std::make_unique<StaffPasses>()) {}
Workloads::~Workloads() = default;

std::vector<std::string> Workloads::names() const {
  std::vector<std::string> out;
  const auto active = impl_->active();
  if (!active) return out;
  for (const agreement::Workload& workload : (*active)->plan->workloads) out.push_back(workload.name);
  return out;
}

Result<std::string> Workloads::list(const Caller& caller) const {
  HF_TRY(const auto active, impl_->active());
  HF_TRY(const auto party, impl_->party(*active, caller));
  const UnixMillis now = impl_->clock.now();
  const bool may_receive = impl_->state->ledger(
      [&](const ledger::Ledger& ledger) { return ledger.may_receive(caller.name, now).has_value(); });
  const Result<void> may_release = require_policy_given(*impl_);
  json::array all;
  impl_->state->ledger([&](const ledger::Ledger& ledger) {
    for (const agreement::Workload& workload : ledger.plan()->workloads) {
      json::array instances;
      for (const auto& [index, instance] : ledger.workloads().instances()) {
        if (instance.workload != workload.name) continue;
        const std::optional<Contact> contact = last_contact(index);
        const char* state = contact ? "running" : "no contact";
        instances.push_back(json::object{{"instance", index},
                                         {"machine", instance.machine},
                                         {"version", instance.version},
                                         {"started", to_rfc3339(instance.started_at)},
                                         {"state", instance.stopped_by.empty() ? state : "stopped"}});
        const bool is_second_gateway = workload.is_kubernetes && contact && contact->rollout.empty();
        if (instance.stopped_by.empty() && !is_second_gateway && may_receive &&
            reads_manifests(*active->plan, party, workload.name))
          instances.back().as_object()["prepared"] = json::value_from(contact.value_or(Contact()).prepared);
      }
      all.push_back(describe_workload(ledger, workload, now, may_release));
      all.back().as_object()["instances"] = std::move(instances);
      all.back().as_object()["sees_comparisons"] = may_receive && sees_comparisons(*active->plan, party, workload);
    }
  });
  return json::serialize(json::object{{"workloads", std::move(all)},
                                      {"protocol", kProtocol},
                                      {"sees_rollout", may_receive && sees_rollout(*active->plan, party)},
                                      {"sees_activity", may_receive && sees_activity(*active->plan, party)}});
}

Result<std::string> Workloads::activity(const Caller& caller, const std::string& workload) const {
  HF_TRY(const auto active, impl_->active());
  HF_TRY(const auto party, impl_->party(*active, caller));
  if (!sees_activity(*active->plan, party)) {
    Error error{Code::refused, "caller.auditor", caller.name,
                "only the agreement's 'auditors' and the trustee see a workload's byte counts and blocked attempts"};
    impl_->refuse(caller, "audit", {}, error);
    return std::unexpected<Error>(std::move(error));
  }
  const agreement::Workload* declared = active->plan->find_workload(workload);
  if (!declared) {
    return fail(Code::not_found, "workload.undeclared", "", "the agreement in force declares no such workload");
  }
  const UnixMillis now = impl_->clock.now();
  return json::serialize(impl_->state->ledger([&](const ledger::Ledger& ledger) {
    json::object out = describe_activity(ledger.workloads(), *declared, ledger.time(now));
    out["tickets"] = describe_engineers(ledger, impl_->role.leader().staff, workload, ledger.time(now));
    out["ended_tickets"] = describe_former_engineers(ledger, workload, ledger.time(now));
    const auto* const held = ledger.held_anywhere(workload);
    if (const auto* const rollout = ledger.workloads().rollout(workload); held && rollout->failed == held->version)
      out["failed_step"] = rollout->failed_step;
    json::array& instances = out["instances"].emplace_array();
    for (const auto& [index, instance] : ledger.workloads().instances()) {
      if (instance.workload != workload || !instance.stopped_by.empty()) continue;
      const auto contact = last_contact(index);
      if (!contact) continue;
      json::object closed;
      for (const auto& [port, cause] : contact->closed_ports) {
        if (declared->find_port(port)) closed[port] = cause;
      }
      if (contact->containers.empty() && contact->failing_ports.empty() && closed.empty()) continue;
      json::array failing;
      for (const auto& each : contact->failing_ports) {
        if (declared->find_port(each.first)) failing.emplace_back(each.first);
      }
      instances.push_back(json::object{{"instance", index}, {"containers", json::value_from(contact->containers)}});
      if (!failing.empty()) instances.back().as_object()["failing_ports"] = std::move(failing);
      if (!closed.empty()) instances.back().as_object()["closed_ports"] = std::move(closed);
    }
    return out;
  }));
}

void Workloads::add_failing_ports(std::vector<findings::Finding>& out, const ledger::Ledger& ledger,
                                  const std::string& party, UnixMillis now) const {
  const agreement::Plan& plan = *ledger.plan();
  const auto reader = plan.find_party(party);
  if (!reader || !sees_activity(plan, *reader) || !ledger.may_receive(party, now)) return;
  std::vector<findings::FailingPort> failing;
  for (const auto& [index, instance] : ledger.workloads().instances()) {
    const agreement::Workload* const workload = plan.find_workload(instance.workload);
    const std::optional<Contact> contact = last_contact(index);
    if (!workload || !contact || !instance.stopped_by.empty()) continue;
    for (const auto& [port, since] : contact->failing_ports) {
      if (workload->find_port(port))
        failing.push_back({instance.workload, port, instance.machine, std::clamp<UnixMillis>(since, 0, now)});
    }
  }
  findings::add_failing_ports(out, plan, failing);
}

std::pair<std::uint32_t, std::string> Workloads::reported_status(const agreement::Workload& workload) const {
  return impl_->state->ledger([&](const ledger::Ledger& ledger) -> std::pair<std::uint32_t, std::string> {
    const auto* const release = ledger.released_module(workload.name);
    if (!release) return {0, "no-release"};
    if (ledger.held_anywhere(workload.name) && ledger.workloads().rollout(workload.name)->failed == release->version)
      return {release->version, "failed"};
    std::string of_deployer = "no-deployer";
    std::set<std::string> outcomes;
    for (const auto& [index, instance] : ledger.workloads().instances()) {
      if (instance.workload != workload.name) continue;
      // A machine that is between the stop and the start of an upgrade still counts.
      const std::optional<Contact> contact = last_contact(index);
      if (!contact) continue;
      const bool is_current = instance.version == release->version;
      if (instance.stopped_by.empty() && !contact->rollout.empty())
        of_deployer = is_current ? contact->rollout : "pending";
      outcomes.insert(is_current ? contact->outcome : "");
      if (contact->unstartable == release->hash) outcomes.insert("failed");
    }
    if (workload.is_kubernetes) return {release->version, of_deployer};
    if (outcomes.contains("failed")) return {release->version, "failed"};
    return {release->version, outcomes.contains("ready") && outcomes.size() == 1 ? "ready" : "pending"};
  });
}

/// A word that could change would let the workload spell data, for example across restarts of its gateway.
Result<std::string> Workloads::fixed_status(const std::string& workload, std::uint32_t version, std::string reported) {
  const bool is_skipped = impl_->state->ledger([&](const ledger::Ledger& ledger) {
    const ledger::Workloads::Rollout* const rollout = ledger.workloads().rollout(workload);
    return rollout != nullptr && rollout->skipped == version;
  });
  const storage::Blob blob{
      "workload-status/" + workload + "/" + std::to_string(version) + (is_skipped ? "-skipped" : ""),
      std::move(reported)};
  const std::lock_guard lock(status_mutex_);
  HF_TRY(const auto stored, impl_->store.get_blob(blob.name));
  if (stored) return *stored;
  const bool is_final = blob.bytes == "ready" || blob.bytes == "failed";
  if (is_final && !impl_->store.put_blobs({&blob, 1})) return "pending";
  return blob.bytes;
}

/// This writes once for each release. It does not wait for a job thread, which could outlast the gateway's lease.
void Workloads::keep_failure(const agreement::Workload& workload) {
  if (!workload.has_release_status || workload.is_kubernetes) return;
  const auto [version, word] = reported_status(workload);
  if (word == "failed") static_cast<void>(fixed_status(workload.name, version, word).has_value());
}

Task<std::string> Workloads::rollout(Caller caller, std::string workload) {
  HF_CO_TRY(const auto active, impl_->active());
  HF_CO_TRY(const auto party, impl_->party(*active, caller));
  const agreement::Workload* declared = active->plan->find_workload(workload);
  if (!declared || !declared->has_release_status) {
    co_return fail(Code::not_found, "workload.undeclared", "",
                   "the agreement in force declares no such workload on Kubernetes, or with 'release-status'");
  }
  if (!sees_rollout(*active->plan, party)) {
    Error error{Code::refused, "caller.role", caller.name,
                "only the operator, auditors and the trustee see a rollout's status"};
    impl_->refuse(caller, "workload", {}, error);
    co_return std::unexpected<Error>(std::move(error));
  }
  const auto reported = reported_status(*declared);
  json::object out{{"version", reported.first}, {"status", reported.second}};
  if (!declared->is_kubernetes) {
    const auto fix = [&] { return fixed_status(workload, reported.first, reported.second); };
    HF_CO_TRY(const std::string word, co_await await_job(impl_->jobs, fix));
    out["status"] = word;
    out["runs_on"] = "runc";
  }
  co_return json::serialize(out);
}

Task<std::uint64_t> Workloads::record_access(Caller caller, std::string workload, std::string request) {
  StrictMembers members(request);
  evidence::Event event = evidence::WorkloadAccessed{std::move(workload), members.text("machine"),
                                                     members.text("operation"), members.hash("digest")};
  if (!members.done()) co_return malformed_workload_request("{operation, machine, digest}");
  co_return co_await append_for_workload(*impl_, std::move(caller), std::move(event));
}

Task<std::uint64_t> Workloads::stop(Caller caller, InstanceId id) {
  evidence::Event event = evidence::WorkloadStopped{std::move(id.workload), id.index};
  co_return co_await append_for_workload(*impl_, std::move(caller), std::move(event));
}

Task<std::uint64_t> Workloads::record_log_read(Caller caller, std::string workload, std::string request) {
  HF_CO_CHECK(impl_->require_trustee(caller, "workload"));
  const auto parsed = parse_shallow_json(request);
  StrictMembers members(parsed ? &*parsed : nullptr);
  evidence::Event event =
      evidence::WorkloadLogRead{std::move(workload), members.hash("digest"), members.number("size_bytes")};
  if (!members.done()) co_return malformed_workload_request("{digest, size_bytes}");
  co_return co_await append_for_workload(*impl_, std::move(caller), std::move(event));
}

void Workloads::record_refusal(const Caller& caller, const Error& error) {
  impl_->refuse(caller, "workload", {}, error);
}

void Workloads::note_contact(std::uint64_t instance, protocol::InstanceState state) {
  const auto now = std::chrono::steady_clock::now();
  const std::lock_guard lock(contact_mutex_);
  const bool is_new = last_contact_.insert_or_assign(instance, Contact{std::move(state), now}).second;
  if (is_new) std::erase_if(last_contact_, [now](const auto& each) { return each.second.at + kContactLasts < now; });
}

std::optional<bool> Workloads::deploys(std::uint64_t instance) const {
  const std::optional<Contact> contact = last_contact(instance);
  return contact ? std::optional(!contact->rollout.empty()) : std::nullopt;
}

std::optional<Workloads::Contact> Workloads::last_contact(std::uint64_t instance) const {
  const std::lock_guard lock(contact_mutex_);
  const auto found = last_contact_.find(instance);
  if (found == last_contact_.end() || found->second.at + kContactLasts < std::chrono::steady_clock::now()) return {};
  return found->second;
}

}  // namespace holdfast::trustee
