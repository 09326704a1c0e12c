// `by`: what opens a flow that is shut otherwise.
#include "agreement/sections/emergency.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agreement/agreement.h"
#include "agreement/span.h"
#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

constexpr std::array<std::string_view, 2> kBys{"emergency", "request"};
/// What only a flow that gives by request says.
constexpr std::array<std::string_view, 3> kOfRequest{"approved-by", "for-at-most", "subjects-at-most"};

void check_emergency(const Node& node, const Flow& flow, Draft& draft) {
  if (!draft.has_emergency) {
    draft.findings.add(
        "agreement.emergency.undeclared", node.at,
        "nobody could open this flow: 'changes' does not say who declares an emergency, and for how long "
        "(emergency: {signed-by: any 2, for-at-most: 4h})");
  }
  if (flow.makes) {
    draft.findings.add("agreement.product.stays", node.at,
                       "this flow releases nothing, so an emergency would have no effect");
  }
}

}  // namespace

std::string describe_by(const Plan& plan, const Flow& flow) {
  switch (flow.by) {
    case Flow::By::itself:
      return "";
    case Flow::By::request:
      return fmt::format("only by request, each approved by {}, for at most {} {} and {}",
                         plan.parties[flow.request->approver].name, flow.request->subjects,
                         flow.request->subjects == 1 ? "subject" : "subjects", span_text(flow.request->at_most));
    case Flow::By::emergency:
      break;
  }
  return fmt::format("only in an emergency, declared by {}, for at most {}",
                     plan.change_emergency ? describe(plan, *plan.change_emergency) : "nobody",
                     span_text(plan.emergency_at_most));
}

std::string_view describe_by_briefly(const Flow& flow) {
  switch (flow.by) {
    case Flow::By::itself:
      return "";
    case Flow::By::request:
      return "only by request";
    case Flow::By::emergency:
      break;
  }
  return "only in an emergency";
}

void read_by(const Terms& terms, Flow& flow, Draft& draft) {
  const Node* const node = terms.optional("by");
  const std::string* text = node ? text_of(*node, "emergency or request", draft.findings) : nullptr;
  const bool known = text && std::ranges::find(kBys, *text) != kBys.end();
  if (text && !known) {
    draft.findings.add_unknown(
        "agreement.by.unknown", node->at, *text,
        "is not a way to open a flow; expected 'emergency' or 'request', or omit 'by' for a flow that is always open", kBys);
  }
  if (known && *text == "request") {
    flow.by = Flow::By::request;
    return read_request(terms, node->at, flow, draft);
  }
  if (known) {
    flow.by = Flow::By::emergency;
    check_emergency(*node, flow, draft);
  }
  if (node && !known) return;
  for (const std::string_view term : kOfRequest) {
    if (const Node* misplaced = terms.optional(term)) {
      draft.findings.add("agreement.request.term", misplaced->at,
                         fmt::format("'{}' is only valid in a flow with 'by: request'", term));
    }
  }
}

}  // namespace holdfast::agreement
