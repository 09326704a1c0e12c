// The checks that every request of a flow passes before anything is read.
#include "base/near.h"
#include "trustee/read/exit.h"
#include "trustee/upkeep/key_monitor.h"

namespace holdfast::trustee {

Result<agreement::FlowIndex> find_flow(const agreement::Plan& plan, agreement::PartyIndex party,
                                       const std::string& name) {
  const auto found = plan.find_flow(name);
  if (found && plan.flows[*found].to == party) return *found;
  std::vector<std::string_view> own;
  std::string list;
  for (const agreement::Flow& flow : plan.flows) {
    if (flow.to != party) continue;
    own.push_back(flow.name);
    list += (list.empty() ? "" : ", ") + flow.name;
  }
  const std::string& who = plan.parties[party].name;
  const std::string where = plan.agreement + " version " + std::to_string(plan.version);
  if (found) {
    return fail(Code::refused, "flow.party", name,
                where + " declares this flow to " + plan.parties[plan.flows[*found].to].name + ", not to " + who);
  }
  const std::string hint = did_you_mean(name, own);
  return fail(Code::refused, "flow.unknown", name,
              where + " declares no such flow to " + who + " (declared: " + (list.empty() ? "none" : list) + ")" +
                  (hint.empty() ? "." : hint) +
                  " To add a flow, declare its recipient, use and forms in an agreement that the parties sign");
}

namespace {

Result<void> check_operation(const agreement::Flow& flow, FlowOperation operation) {
  if (operation == FlowOperation::find && flow.finds.empty()) {
    return fail(Code::refused, "flow.finds", flow.name,
                "this flow does not support lookups, so it needs a subject id. To allow lookups, list the fields under "
                "the flow's 'finds' in the agreement");
  }
  if (operation == FlowOperation::aggregate && !flow.aggregate) {
    return fail(Code::refused, "flow.kind", flow.name,
                "this flow releases the data of single subjects, not aggregates; request a subject (GET /v1/flows/" +
                    flow.name + "/subjects/…, or holdfast get " + flow.name + " SUBJECT)");
  }
  if (operation != FlowOperation::read) return {};
  if (flow.makes) {
    return fail(
        Code::refused, "flow.job", flow.name,
        "this flow makes a product from all subjects' data, which stays in custody; it releases nothing. The trustee "
        "can start it: holdfast job start " +
            flow.name);
  }
  switch (flow.kind) {
    case agreement::Flow::Kind::gives:
    case agreement::Flow::Kind::run:
      return {};
    case agreement::Flow::Kind::aggregate:
      break;
  }
  return fail(Code::refused, "flow.kind", flow.name,
              "this flow releases only aggregates, not the data of a single subject; request it without a subject (GET "
              "/v1/flows/" +
                  flow.name + "/aggregate, or holdfast get " + flow.name + ")");
}

/// A release that no witness can cosign would spend its limit for nothing.
Result<void> check_witnesses(const Trustee::Impl& self, const FlowAccess& access) {
  if (!access.flow().witnessed || !self.role.is_leader()) return {};
  if (self.options.keys) HF_CHECK(self.options.keys->can_sign());  // Witnesses cosign only what the log has signed.
  const WitnessPolicy& policy = access.plan().witnesses;
  const auto& witnesses = self.role.leader().witnesses;
  return witnesses ? witnesses->ready(policy) : no_witnesses(policy);
}

}  // namespace

Result<FlowAccess> authorise(const Trustee::Impl& self, const Caller& caller, const std::string& flow,
                             FlowOperation operation, std::optional<std::uint64_t> ticket) {
  FlowAccess out;
  HF_TRY(out.active, self.active());

  // 1. who
  HF_TRY(const auto party, self.party(*out.active, caller));

  // 2. plan
  HF_TRY(out.index, find_flow(out.plan(), party, flow));
  HF_CHECK(check_operation(out.flow(), operation));
  // A follower's vault has no schema, so it cannot tell whether a parent has expired. The session forwards the request.
  const auto has_parent = [&](const auto& given) {
    return out.plan().collections[given.collection].parent.has_value();
  };
  if (!self.role.is_leader() && std::ranges::any_of(out.flow().gives, has_parent))
    return fail(Code::refused, "cluster.entry", "", "the leader handles reads of child records");
  HF_CHECK(self.clock.known());
  HF_CHECK(check_witnesses(self, out));

  // 3. limit: this refuses early, and the log checks each entry again before it assigns an index
  out.now = self.clock.now();
  if (out.flow().request) out.ticket = ticket;
  HF_CHECK(self.state->ledger([&](const ledger::Ledger& ledger) -> Result<void> {
    HF_CHECK(ledger.by_ticket(out.index, out.ticket, out.now));
    const bool can_miss = operation == FlowOperation::find || operation == FlowOperation::query;
    return can_miss ? ledger.may_look_up(out.index, out.now) : ledger.may_flow(out.index, out.now);
  }));
  return out;
}

Result<void> has_room(const Trustee::Impl& self, const FlowAccess& access, const Pseudonym& subject) {
  return self.state->ledger(
      [&](const ledger::Ledger& ledger) { return ledger.has_room(access.index, access.now, access.ticket, subject); });
}

}  // namespace holdfast::trustee
