// The links to staff ports: a party gets them under its ticket, and a gateway exchanges each for a session.
#include <fmt/format.h>

#include "agreement/checks/browser_policy.h"
#include "base/secret.h"
#include "ledger/governance/staff_rights.h"
#include "ledger/modules/workloads.h"
#include "trustee/workloads/requests.h"
#include "trustee/workloads/staff_passes.h"
#include "trustee/workloads/workloads.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;

constexpr std::uint16_t kDefaultHttpsPort = 443;

std::vector<std::uint64_t> open_staff_tickets(const ledger::Ledger& ledger, UnixMillis now) {
  std::vector<std::uint64_t> out;
  for (const auto& [ticket, grant] : ledger.staff().grants()) {
    if (grant.is_open(ledger.time(now))) out.push_back(ticket);
  }
  return out;
}

Result<void> require_open(const ledger::Ledger::Ticket& ticket, UnixMillis now) {
  if (ticket.stands(now)) return {};
  const std::string name = fmt::format("ticket {}", ticket.number);
  if (ticket.waits(now)) return fail(Code::refused, "ticket.waits", ticket.flow, name + " is waiting for approval");
  if (ticket.state == ledger::Ledger::Ticket::State::refused)
    return fail(Code::refused, "ticket.refused", ticket.flow, name + " was refused (holdfast ticket list)");
  return fail(Code::refused, "ticket.ended", ticket.flow,
              name + " has ended; ask for another: holdfast ticket ask " + ticket.flow);
}

/// The workload whose staff ports `party` may open under this ticket.
Result<const agreement::Workload*> workload_to_open(const ledger::Ledger& ledger, const std::string& party,
                                                    std::uint64_t number, UnixMillis now) {
  HF_CHECK(ledger.may_receive(party, now));
  const ledger::Ledger::Ticket* const ticket = ledger.ticket(number);
  if (!ticket) {
    return fail(Code::not_found, "ticket.unknown", std::to_string(number),
                "there is no such ticket, or it ended long ago (holdfast ticket list)");
  }
  if (ticket->party != party) return fail(Code::refused, "party.wrong", party, "another party asked for this ticket");
  if (!ticket->is_for_staff()) {
    return fail(Code::conflict, "ticket.port", ticket->flow,
                "this ticket is not for staff, so it opens no port; use it with --ticket NUMBER");
  }
  HF_CHECK(require_open(*ticket, ledger.time(now)));
  const agreement::Workload* const workload = ledger.plan()->find_workload(ticket->flow);
  if (!workload || !workload->has_staff_port()) {
    return fail(Code::conflict, "ticket.port", ticket->flow,
                "the agreement gives this workload no port 'to: staff', so there is no link; sign in at the app's "
                "usual address");
  }
  for (const agreement::PublishedPort& port : workload->ports) {
    if (port.is_staff) HF_CHECK(ledger.may_serve(*workload, port, now));
  }
  return workload;
}

json::object new_link(StaffPasses& passes, const StaffPasses::Door& door, const std::string& host,
                      std::uint16_t number) {
  const std::string secret = to_hex(random_bytes(agreement::kStaffSecretBytes));
  passes.add_link(door, sha256(secret), std::chrono::steady_clock::now());
  const std::string authority = number == kDefaultHttpsPort ? host : fmt::format("{}:{}", host, number);
  return {{"port", door.port},
          {"host", host},
          {"url", fmt::format("https://{}{}?link={}", authority, agreement::kStaffSignInPath, secret)}};
}

}  // namespace

std::uint16_t Workloads::published_number(const ledger::Ledger& ledger, const std::string& workload,
                                          const std::string& port) const {
  std::uint16_t out = 0;
  for (const auto& [index, instance] : ledger.workloads().instances()) {
    if (out != 0 || instance.workload != workload || !instance.stopped_by.empty()) continue;
    if (std::optional<Contact> contact = last_contact(index)) out = contact->staff_ports[port];
  }
  return out;
}

Result<std::string> Workloads::staff_links(const Caller& caller, std::uint64_t ticket) {
  HF_TRY(const auto active, impl_->active());
  HF_CHECK(impl_->party(*active, caller));
  HF_CHECK(impl_->clock.known());
  const UnixMillis now = impl_->clock.now();
  Result<std::string> out = impl_->state->ledger([&](const ledger::Ledger& ledger) -> Result<std::string> {
    HF_TRY(const agreement::Workload* const workload, workload_to_open(ledger, caller.name, ticket, now));
    passes_->keep_only(open_staff_tickets(ledger, now));
    json::array links;
    for (const agreement::PublishedPort& port : workload->ports) {
      const std::uint16_t number = published_number(ledger, workload->name, port.name);
      if (!port.is_staff || !port.https || number == 0) continue;
      for (const std::string& host : port.https->hosts)
        links.push_back(new_link(*passes_, {ticket, port.name}, host, number));
    }
    if (links.empty()) {
      return fail(
          Code::conflict, "workload.staff.unserved", workload->name,
          "no gateway serves the staff port at the moment. 'holdfast workload run' must be running, from this "
          "release of Holdfast, with an address and a certificate for the port; its messages say what it lacks");
    }
    const UnixMillis until = ledger.ticket(ticket)->until;
    const UnixMillis expires = std::min(until, now + std::chrono::milliseconds(StaffPasses::kLinkLasts).count());
    return json::serialize(json::object{{"ticket", ticket},
                                        {"workload", workload->name},
                                        {"expires", to_rfc3339(expires)},
                                        {"until", to_rfc3339(until)},
                                        {"links", std::move(links)}});
  });
  if (!out) impl_->refuse(caller, "ticket", {}, out.error());
  return out;
}

Task<std::uint64_t> Workloads::sign_in(Caller caller, std::string workload, std::string request) {
  HF_CO_TRY(const auto active, impl_->active());
  HF_CO_CHECK(own_workload(*active->plan, caller, workload));
  HF_CO_TRY(const auto asked, protocol::decode<protocol::SignIn>(request));
  const Hash link = sha256(asked.link);
  const std::optional<Hash> session = Hash::from(from_hex(asked.session).value_or(""));
  if (!session) co_return malformed_workload_request("a SHA-256 in hex as the session");
  const std::optional<StaffPasses::Door> door = passes_->take_link(link, std::chrono::steady_clock::now());
  if (!door) co_return fail(Code::not_found, "ticket.link", workload, "this link was used, or has expired");
  // The ledger refuses the entry unless the ticket is open, and is for this workload.
  evidence::Event event =
      evidence::WorkloadRights{std::move(workload), std::string(evidence::WorkloadRights::kSignedIn), door->ticket};
  HF_CO_TRY(const std::uint64_t index, co_await append_for_workload(*impl_, std::move(caller), std::move(event)));
  passes_->add_session(*door, *session);
  co_return index;
}

void Workloads::add_staff_passes(const ledger::Ledger& ledger, const std::string& workload, protocol::Policy& policy,
                                 UnixMillis now) const {
  const std::vector<std::uint64_t> tickets = open_staff_tickets(ledger, now);
  for (protocol::Policy::Entry& port : policy.endpoints) {
    if (!port.browser.is_staff) continue;
    for (const std::uint64_t ticket : tickets) {
      if (ledger.staff().grant(ticket)->period.workload != workload) continue;
      const StaffPasses::Listed listed = passes_->list({ticket, port.rule.name}, std::chrono::steady_clock::now());
      for (const Hash& link : listed.links) port.staff.links.insert(to_hex(link.view()));
      for (const Hash& session : listed.sessions) port.staff.sessions.insert(to_hex(session.view()));
    }
  }
}

}  // namespace holdfast::trustee
