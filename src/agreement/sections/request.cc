// `by: request`: a flow that gives nothing but by tickets, each asked for and approved by itself.
#include <fmt/format.h>

#include <algorithm>

#include "agreement/syntax/spelling.h"
#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

/// Whoever is counted under a ticket is kept in memory while it lasts.
constexpr std::uint64_t kSubjectsMax = 1000;

/// Who runs `party` in the end.
PartyIndex head_of(const Plan& plan, PartyIndex party) {
  for (std::size_t steps = 0; plan.parties[party].operated_by && steps <= plan.parties.size(); ++steps) {
    party = *plan.parties[party].operated_by;
  }
  return party;
}

std::optional<PartyIndex> read_approver(const Node& node, const std::vector<PartyIndex>& requesters, Draft& draft) {
  const std::string* text = text_of(node, "a role or a party, such as trustee", draft.findings);
  const auto meant = text ? parties_meant(node, draft) : std::vector<PartyIndex>();
  if (meant.empty()) return std::nullopt;
  const Party& who = draft.plan.parties[meant.front()];
  if (meant.size() > 1 || who.role == Role::recipient) {
    draft.findings.add("agreement.request.approver", node.at,
                       meant.size() > 1 ? fmt::format("several parties have the role {}; name one of them", *text)
                                        : fmt::format("'{}' has no key, so it cannot approve anything", who.name));
    return std::nullopt;
  }
  const auto head = [&draft](PartyIndex party) { return head_of(draft.plan, party); };
  if (std::ranges::count(requesters, head(meant.front()), head) > 0) {
    draft.findings.add("agreement.request.approver", node.at,
                       fmt::format("'{}' would approve its own requests, or those of a party that it operates; name "
                                   "another approver",
                                   who.name));
  }
  return meant.front();
}

}  // namespace

Request read_approval(const Terms& terms, const std::vector<PartyIndex>& requesters, Draft& draft) {
  Request request;
  if (const Node* node = terms.required("approved-by", "who approves each request, such as trustee")) {
    if (const auto approver = read_approver(*node, requesters, draft)) request.approver = *approver;
  }
  if (const Node* node = terms.required("for-at-most", "the maximum lifetime of a ticket, such as 4h")) {
    const std::string* text = text_of(*node, "a duration such as 4h", draft.findings);
    const auto at_most = text ? parse_duration(*text) : std::nullopt;
    if (text && !at_most) {
      add_expected("agreement.duration.malformed", *node, "a duration such as 4h or 2d", draft.findings);
    }
    request.at_most = at_most.value_or(request.at_most);
  }
  return request;
}

void read_workload_tickets(const Terms& terms, Position at, const std::string& workload, std::string_view code,
                           LogAccess& out, Draft& draft) {
  const std::size_t findings_before = draft.findings.count();
  out.line = at.line;
  if (const Node* to = terms.required("to", "the parties that may ask for a ticket")) {
    each_text(*to, "parties", true, draft.findings, [&](const Node& item) {
      if (const auto party = resolve_party(item, draft)) out.readers.push_back(*party);
    });
  }
  out.request = read_approval(terms, out.readers, draft);
  if (draft.findings.count() != findings_before || out.readers.empty()) return;
  const PartyIndex approver = out.request.approver;
  if (draft.plan.parties[approver].role != Role::trustee && !draft.plan.is_auditor(approver)) {
    draft.findings.add(
        code, at, "the approver must be the trustee or an auditor, because only they see which engineer a ticket names");
  }
  if (std::ranges::count(draft.plan.flows, workload, &Flow::name) > 0)
    draft.findings.add(code, at, "a flow has this workload's name, so a ticket could mean either; rename the flow");
}

const Request* Plan::ticket_terms(std::string_view name, TicketFor what) const {
  const Workload* const workload = find_workload(name);
  if (what == TicketFor::staff) return workload && workload->staff ? &workload->staff->request : nullptr;
  if (what == TicketFor::code) return workload && workload->code ? &workload->code->request : nullptr;
  if (workload && workload->logs) return &workload->logs->request;
  const auto flow = find_flow(name);
  return flow && flows[*flow].request ? &*flows[*flow].request : nullptr;
}

void read_request(const Terms& terms, Position at, Flow& flow, Draft& draft) {
  if (flow.kind != Flow::Kind::gives) {
    draft.findings.add("agreement.request.kind", at,
                       "a ticket grants access to fields, but this flow gives no fields; remove 'by'");
  }
  if (!flow.counts.empty()) {
    draft.findings_of(3).add("agreement.request.kind", {flow.counts.front().line, 1},
                             "a count can be about anybody, so a ticket cannot limit it to its subjects; move 'counts' "
                             "to a flow without 'by: request'");
  }
  Request request = read_approval(terms, {flow.to}, draft);
  if (const Node* node = terms.required("subjects-at-most", "the maximum number of people per ticket, such as 20")) {
    const auto most = number_of(*node, "a number of people from 1 to 1000", kSubjectsMax, draft.findings);
    if (most && *most == 0) {
      add_expected("agreement.number.malformed", *node, "a number of people from 1 to 1000", draft.findings);
    }
    request.subjects = static_cast<std::uint32_t>(most.value_or(0));
  }
  flow.request = request;
}

}  // namespace holdfast::agreement
