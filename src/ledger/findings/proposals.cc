// Proposals are not in the log. Only the trustee's server knows them, so nothing in its response is trusted.
#include <algorithm>
#include <boost/json.hpp>

#include "base/json_access.h"
#include "ledger/findings/collector.h"

namespace holdfast::findings {
namespace {

constexpr std::size_t kProposalsListedMax = 64;

std::optional<Finding> proposal_finding(const agreement::Plan& plan, const boost::json::value& proposal) {
  const std::string id = json_string(proposal, "id"), by = json_string(proposal, "by");
  const auto at = from_rfc3339(json_string(proposal, "at"));
  if (!at || id.size() != 2 * Hash::kSize || !from_hex(id)) return {};
  const bool is_complete = json_member(proposal, "complete") == true;
  const bool is_blocked = json_member(proposal, "blocked") == true;
  Parties parties;
  for (const agreement::Party& party : plan.parties) {
    const auto is_party = [&](const boost::json::value& each) { return json_string(each) == party.name; };
    const auto is_its = [&](const boost::json::value& each) { return json_string(each, "party") == party.name; };
    const bool should_sign = std::ranges::any_of(json_items(proposal, "to-sign"), is_party) &&
                             std::ranges::none_of(json_items(proposal, "declined"), is_its);
    if (is_complete || is_blocked ? party.name == by : should_sign) parties.push_back(party.name);
  }
  const std::string start = "Version {version} of the agreement, proposed by {by}, ";
  Finding out =
      make("proposal.waiting", Severity::warning, single(id, {0, *at}), parties,
           start + (is_complete  ? "is signed and can be adopted."
                    : is_blocked ? "was declined by a party that must sign it."
                                 : "is waiting for signatures."),
           {{"proposal", id},
            {"version", std::to_string(std::max<std::uint64_t>(json_count(proposal, "version"), plan.version + 1))},
            {"by", plan.find_party(by) ? by : "?"},
            {"state", is_complete  ? "complete"
                      : is_blocked ? "blocked"
                                   : "unsigned"}});
  out.reported_by = "trustee";
  return out;
}

}  // namespace

void add_proposals(std::vector<Finding>& findings, const agreement::Plan& plan, std::string_view json, UnixMillis now) {
  boost::system::error_code ignored;
  const boost::json::value response = boost::json::parse(json, ignored);
  const boost::json::array& all = json_items(response, "proposals");
  bool is_read = json_member(response, "proposals").is_array() && all.size() <= kProposalsListedMax;
  for (std::size_t i = 0; i < std::min(all.size(), kProposalsListedMax); ++i) {
    auto finding = proposal_finding(plan, all[i]);
    is_read = is_read && finding.has_value();
    if (finding) findings.push_back(*std::move(finding));
  }
  if (!is_read) {
    findings.push_back(make("unknown.proposals", Severity::warning, {}, {plan.parties[plan.trustee()].name},
                            "The proposals for a new agreement could not be read, so some may be waiting.", {}));
    findings.back().since = now;
  }
  sort(findings);
}

}  // namespace holdfast::findings
