// Reads of a workload's output. A gateway only calls out, so a read waits here until the gateway's next policy carries
// it there and the gateway posts the result.
#include <boost/asio/steady_timer.hpp>

#include "base/address.h"
#include "base/json_access.h"
#include "base/json_strict.h"
#include "ledger/modules/workloads.h"
#include "trustee/read/exit.h"
#include "trustee/workloads/requests.h"
#include "trustee/workloads/workloads.h"
#include "workload/manifests/checks.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;

constexpr std::size_t kPendingReadsMax = 16;
constexpr std::chrono::seconds kOutputWithin{25}, kCanaryWithin{150};
constexpr std::chrono::milliseconds kOutputCheckEvery{50};

bool is_canary(const json::value& canary) {
  StrictMembers members(&canary);
  const std::uint64_t port = members.number("port");
  return IpAddress::parse(members.text("address")) && port > 0 && port <= 65535 &&
         workload::is_object_name(members.text("token")) && members.done();
}

Result<json::object> parse_output_request(const std::string& request) {
  const auto is_valid = [](const json::key_value_pair& each) {
    const std::string_view key = each.key();
    if (key == "pod" || key == "container") return workload::is_object_name(json_string(each.value()));
    if (key == "machine") return ledger::is_machine_name(json_string(each.value()));
    if (key == "lines") return each.value().is_int64() && each.value().get_int64() >= 0;
    return key == "previous" ? each.value().is_bool() : key == "canary" && is_canary(each.value());
  };
  const auto parsed = parse_shallow_json(request);
  if (parsed && parsed->is_object() && std::ranges::all_of(parsed->get_object(), is_valid)) return parsed->get_object();
  return malformed_workload_request(
      "any of {pod, container, machine, lines, previous, canary}, with names of a-z, 0-9, '-' and '.'");
}

}  // namespace

Result<void> Workloads::may_read_output(const Caller& caller, const std::string& workload,
                                        std::optional<std::uint64_t> ticket) const {
  HF_TRY(const auto active, impl_->active());
  HF_CHECK(impl_->party(*active, caller));
  HF_CHECK(impl_->clock.known());
  const UnixMillis now = impl_->clock.now();
  return impl_->state->ledger(
      [&](const ledger::Ledger& ledger) { return ledger.may_read_output(workload, caller.name, ticket, now); });
}

Result<std::shared_ptr<Workloads::PendingRead>> Workloads::queue_read(const std::string& workload,
                                                                      const std::string& wanted,
                                                                      protocol::OutputRequest request) {
  auto read = std::make_shared<PendingRead>();
  impl_->state->ledger([&](const ledger::Ledger& ledger) {
    for (const auto& [index, instance] : ledger.workloads().instances()) {
      if (instance.workload != workload || !instance.stopped_by.empty() ||
          (!wanted.empty() && instance.machine != wanted))
        continue;
      const auto contact = last_contact(index);
      // The deployer is preferred, because only it knows the release that the cluster should match.
      if (contact && (read->machine.empty() || !contact->rollout.empty())) read->machine = instance.machine;
    }
  });
  if (read->machine.empty()) {
    return fail(Code::not_found, "workload.instance.unknown", workload,
                "no such instance is in contact with the server; 'holdfast workload list' shows the instances");
  }
  read->workload = workload;
  read->request = std::move(request);
  read->request.id = to_hex(random_bytes(16));
  const std::lock_guard lock(contact_mutex_);
  std::erase_if(reads_, [](const auto& each) { return each.expired(); });
  // Readers with tickets must not keep the trustee's check out.
  if (reads_.size() >= kPendingReadsMax * (read->request.canary ? 2 : 1))
    return fail(Code::unavailable, "workload.logs.busy", workload, "too many reads are waiting for gateways; try again",
                1);
  reads_.push_back(read);
  return read;
}

std::vector<protocol::OutputRequest> Workloads::take_reads(const std::string& workload, const std::string& machine) {
  std::vector<protocol::OutputRequest> out;
  const std::lock_guard lock(contact_mutex_);
  for (const auto& each : reads_) {
    const auto read = each.lock();
    if (read && read->workload == workload && read->machine == machine && !std::exchange(read->is_sent, true))
      out.push_back(read->request);
  }
  return out;
}

Result<void> Workloads::deliver_output(const Caller& caller, const std::string& workload, const std::string& id,
                                       const std::string& request) {
  HF_TRY(const auto active, impl_->active());
  HF_CHECK(own_workload(*active->plan, caller, workload));
  HF_TRY(const auto delivery, protocol::decode<protocol::OutputDelivery>(request));
  const std::lock_guard lock(contact_mutex_);
  for (const auto& each : reads_) {
    const auto read = each.lock();
    if (!read || read->workload != workload || read->request.id != id) continue;
    read->result = delivery;
  }
  return {};
}

Task<Workloads::Delivered> Workloads::fetch_from_gateway(std::string workload, std::string machine,
                                                         protocol::OutputRequest request,
                                                         std::function<Result<void>()> check) {
  const auto until = std::chrono::steady_clock::now() + (request.canary ? kCanaryWithin : kOutputWithin);
  HF_CO_TRY(const auto read, queue_read(workload, machine, std::move(request)));
  boost::asio::steady_timer pause(co_await boost::asio::this_coro::executor);
  while (std::chrono::steady_clock::now() < until) {
    pause.expires_after(kOutputCheckEvery);
    co_await pause.async_wait(kNoThrow);
    HF_CO_CHECK(check());
    const std::lock_guard lock(contact_mutex_);
    if (read->result) co_return Delivered{*std::move(read->result), read->machine};
  }
  co_return fail(Code::unavailable, "workload.logs.timeout", read->machine,
                 "the gateway on this machine did not respond in time; try again, or ask the trustee to check it");
}

Task<Disclosure> Workloads::read_output(Caller caller, std::string workload, std::optional<std::uint64_t> ticket,
                                        std::string request) {
  const auto check = [&] {
    Result<void> allowed = may_read_output(caller, workload, ticket);
    if (!allowed) record_refusal(caller, allowed.error());
    return allowed;
  };
  HF_CO_CHECK(check());
  HF_CO_TRY(const json::object wanted, parse_output_request(request));
  protocol::OutputRequest read{"", json_string(wanted, "pod"), json_string(wanted, "container"),
                               json_number(wanted, "lines"), json_member(wanted, "previous") == true};
  if (wanted.contains("canary")) {
    HF_CO_CHECK(impl_->require_trustee(caller, "workload"));
    read.canary = json::value_to<protocol::Canary>(wanted.at("canary"));
  }
  const std::string machine = json_string(wanted, "machine");
  HF_CO_TRY(const Delivered delivered, co_await fetch_from_gateway(workload, machine, read, check));
  Prepared out;
  out.formed.payload = json::serialize(
      json::object{{"machine", delivered.machine}, {"output", delivered.output}, {"failed", delivered.failed}});
  HF_CO_TRY(const auto active, impl_->active());
  out.entry =
      impl_->entry(*active, caller.name,
                   evidence::WorkloadLogRead{workload, salt_payload(out.formed), out.formed.payload.size(), ticket});
  co_return co_await Exit::release(*impl_, out);
}

Task<std::uint64_t> Workloads::record_check(Caller caller, std::string workload, std::string request) {
  HF_CO_CHECK(impl_->require_trustee(caller, "workload"));
  const auto parsed = parse_shallow_json(request);
  StrictMembers members(parsed ? &*parsed : nullptr);
  const std::string listener = members.text("listener");
  const json::array* const findings = members.list("findings");
  if (!members.done() || !std::ranges::all_of(*findings, &json::value::is_string))
    co_return malformed_workload_request("{listener, findings: […]}");
  evidence::Event event = evidence::WorkloadChecked{std::move(workload), listener,
                                                    json::value_to<std::vector<std::string>>(json::value(*findings)),
                                                    findings->empty() ? "passed" : "failed"};
  co_return co_await append_for_workload(*impl_, std::move(caller), std::move(event));
}

}  // namespace holdfast::trustee
