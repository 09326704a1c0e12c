#include "server/console/staff_access.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <string_view>

#include "agreement/signing/powers.h"
#include "trustee/rights/console_sessions.h"

namespace holdfast::server {
namespace {

/// The routes of the power `read`. The party's own rights still apply to each. The other powers need only public
/// routes. GET /v1/modules/{hash} is absent because it records that the party has seen a release.
constexpr auto kStaffReads = std::to_array<std::string_view>({
    "GET /log/private/{path...}",
    "GET /metrics",
    "GET /v1/jobs",
    "GET /v1/modules",
    "GET /v1/proposals",
    "GET /v1/proposals/{id}",
    "GET /v1/status",
    "GET /v1/workloads",
    "GET /v1/workloads/{workload}/activity",
    "GET /v1/workloads/{workload}/rollout",
    "POST /v1/drafts/ask",
    "POST /v1/drafts/check",
});

}  // namespace

Result<Grant> staff_grant(const Service& service, const std::string& party, const Note& challenge) {
  for (const ledger::Delegation& each : service.trustee.console_sessions().staff_of(party)) {
    HF_TRY(const VerifierKey key, VerifierKey::parse(each.key()));
    const auto signers = challenge.verify({&key, 1});
    if (!signers || signers->empty()) continue;
    Grant out{{Caller::Kind::party, party}, {trustee::SignIn::How::key}, {}};
    out.caller.staff_key = each.key();
    out.sign_in.delegation = each.given.entry;
    return out;
  }
  return fail(Code::refused, "staff.power", party,
              "this staff key has no delegation in force; ask the holder of the party's key for one");
}

boost::json::object describe_staff(const Service& service, const Caller& caller) {
  const auto delegation = service.trustee.console_sessions().delegation_of(caller).value_or(ledger::Delegation());
  return {{"name", delegation.name},
          {"key", caller.staff_key},
          {"powers", boost::json::value_from(agreement::power_names(delegation.powers))},
          {"until", to_rfc3339(delegation.until)}};
}

Result<void> check_staff_access(Service& service, const Operation& operation, const Caller& caller) {
  if (operation.audience == Audience::anyone_plain || operation.audience == Audience::console) return {};
  const std::string route = std::string(operation.route.method).append(" ").append(operation.route.path);
  const bool reads = std::ranges::count(kStaffReads, route) > 0;
  return service.trustee.console_sessions().require_power(caller,
                                                          reads ? std::optional(agreement::Power::read) : std::nullopt);
}

}  // namespace holdfast::server
