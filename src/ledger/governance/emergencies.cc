// Flows that are shut until parties declare an emergency: who may, for how long, and what stays to be reviewed.
#include "ledger/governance/emergencies.h"

#include <algorithm>

#include "agreement/agreement.h"
#include "agreement/sections/emergency.h"
#include "agreement/signing/suspension.h"
#include "ledger/state.h"

namespace holdfast::ledger {
namespace {

std::string ago(UnixMillis at) { return to_rfc3339(at).substr(0, 16) + "Z"; }

}  // namespace

// ---- What is kept

const Ledger::Emergency* Emergencies::find(const Hash& order) const {
  const auto found = std::ranges::find_if(all_, [&](const Emergency& each) { return each.opened.order == order; });
  return found == all_.end() ? nullptr : &*found;
}

const Ledger::Emergency* Emergencies::open(std::string_view flow, UnixMillis at) const {
  const auto found =
      std::ranges::find_if(all_, [&](const Emergency& each) { return each.stands(at) && each.flow() == flow; });
  return found == all_.end() ? nullptr : &*found;
}

void Emergencies::take(const Ledger::Suspension& given) {
  switch (given.says.does) {
    case Order::Does::suspend:
    case Order::Does::revoke:
    case Order::Does::resume:
    case Order::Does::approve:
    case Order::Does::refuse:
    case Order::Does::declare:
    case Order::Does::delegate:
    case Order::Does::rehearse:
      return;
    case Order::Does::open: {
      const auto lasts = std::chrono::milliseconds(given.says.lasts.value_or(std::chrono::minutes(0)));
      all_.push_back({given, given.since + lasts.count(), false, 0, 0, {}, {}});
      return;
    }
    case Order::Does::close:
    case Order::Does::review:
      break;
  }
  for (Emergency& each : all_) {
    if (to_hex(each.opened.order.view()) != given.says.name) continue;
    if (given.says.does == Order::Does::close) {
      end(each.opened.order, given.since);
    } else {
      each.reviewed_at = given.since;
      each.reviewed_by = given.signed_by;
      each.review = given.says.reason;
    }
  }
}

void Emergencies::end(const Hash& order, UnixMillis at) {
  for (Emergency& each : all_) {
    if (each.opened.order != order || each.ended) continue;
    each.until = std::min(each.until, at);
    each.ended = true;
  }
}

void Emergencies::end_all(UnixMillis at) {
  for (const Emergency& each : all_) end(each.opened.order, at);
}

void Emergencies::count(std::string_view flow, UnixMillis at) {
  for (Emergency& each : all_) {
    if (each.stands(at) && each.flow() == flow) ++each.releases;
  }
}

void Emergencies::advance(UnixMillis at) {
  std::erase_if(all_, [at](const Emergency& each) {
    return each.reviewed_at != 0 && std::max(each.reviewed_at, each.until) + kOrderLasts.count() < at;
  });
}

void Emergencies::encode(Bytes& out) const {
  put_varint(out, all_.size());
  for (const Emergency& each : all_) {
    put_suspension(out, each.opened);
    put_u64(out, static_cast<std::uint64_t>(each.until));
    out.push_back(each.ended ? 1 : 0);
    put_varint(out, each.releases);
    put_u64(out, static_cast<std::uint64_t>(each.reviewed_at));
    put_texts(out, each.reviewed_by);
    put_sized(out, each.review);
  }
}

void Emergencies::decode(ByteReader& in) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    Emergency each;
    each.opened = take_suspension(in);
    if (each.opened.says.does != Order::Does::open) return in.fail();
    each.until = static_cast<UnixMillis>(in.u64());
    const std::uint8_t ended = in.u8();
    if (ended > 1) return in.fail();
    each.ended = ended == 1;
    each.releases = in.varint();
    each.reviewed_at = static_cast<UnixMillis>(in.u64());
    each.reviewed_by = take_texts(in);
    each.review = in.sized();
    all_.push_back(std::move(each));
  }
}

// ---- What is right

Result<void> Ledger::State::may_open(const Order& order, const std::vector<agreement::PartyIndex>& signed_by,
                                     UnixMillis at) const {
  const auto index = find_flow(order.name);
  if (!index || plan->flows[*index].by != agreement::Flow::By::emergency) {
    return fail(Code::refused, "order.flow", order.name,
                "this flow needs no emergency: only a flow with 'by: emergency' in the agreement can be opened");
  }
  HF_CHECK(in_term(plan->flows[*index], at));
  if (!order.lasts || *order.lasts > plan->emergency_at_most) {
    return fail(Code::refused, "order.long", order.name,
                "an emergency lasts at most " + std::to_string(plan->emergency_at_most.count() / 3600) +
                    "h under the agreement; sign an order for a shorter time");
  }
  // Orders that were signed together would last longer one after the other.
  for (const Emergency& each : emergencies.all()) {
    if (each.flow() != order.name || (!each.stands(at) && each.until <= order.signed_at)) continue;
    return fail(Code::conflict, "order.open", order.name,
                each.stands(at) ? "this flow is already open, until " + to_rfc3339(each.until)
                                : "this order was signed before the last emergency of this flow had ended, at " +
                                      to_rfc3339(each.until) + "; if it is needed again, sign a new one");
  }
  return agreement::check_emergency_quorum(*plan, signed_by);
}

Result<void> Ledger::State::may_end_or_review(const Order& order, const std::vector<agreement::PartyIndex>& signed_by,
                                              UnixMillis at) const {
  const Emergency* found = nullptr;
  for (const Emergency& each : emergencies.all()) {
    if (to_hex(each.opened.order.view()) == order.name) found = &each;
  }
  const bool closes = order.does == Order::Does::close;
  if (!found || found->reviewed_at != 0 || (closes && !found->stands(at))) {
    return fail(Code::not_found, "order.unknown", order.name,
                closes ? "this order has no open emergency: it has ended, or was never declared"
                       : "this order has no emergency that is awaiting review");
  }
  if (!closes && found->stands(at)) {
    return fail(Code::conflict, "order.open", found->flow(),
                "the emergency lasts until " + to_rfc3339(found->until) + "; review it then, or close it first");
  }
  if (!closes) return agreement::check_review_quorum(*plan, found->opened.signed_by, signed_by);
  // Whoever declared it takes their word back.
  const bool declared = std::ranges::any_of(signed_by, [&](agreement::PartyIndex party) {
    return std::ranges::find(found->opened.signed_by, plan->parties[party].name) != found->opened.signed_by.end();
  });
  return declared ? Result<void>() : agreement::check_suspend_quorum(*plan, signed_by);
}

Result<void> Ledger::State::may_end(const evidence::EmergencyEnded& ended) const {
  const Emergency* const found = emergencies.find(ended.document);
  if (found && !found->ended && found->flow() == ended.flow) return {};
  return fail(Code::conflict, "order.unknown", shown(ended.flow),
              "the entry ends an emergency that was never declared or has already ended");
}

Result<void> Ledger::State::is_open(const agreement::Flow& flow, UnixMillis at) const {
  switch (flow.by) {
    case agreement::Flow::By::itself:
      return {};
    case agreement::Flow::By::emergency:
      if (emergencies.open(flow.name, at)) return {};
      break;
    case agreement::Flow::By::request:
      if (tickets.any_open(flow.name, at)) return {};
      return fail(Code::refused, "flow.shut", flow.name,
                  "this flow releases data " + agreement::describe_by(*plan, flow) +
                      ", and no ticket is open (holdfast ticket ask " + flow.name + ")");
  }
  const Emergency* last = nullptr;
  for (const Emergency& each : emergencies.all()) {
    if (each.flow() == flow.name) last = &each;
  }
  return fail(Code::refused, "flow.shut", flow.name,
              "this flow releases data " + agreement::describe_by(*plan, flow) + " (holdfast emergency open " +
                  flow.name + ")" + (last ? "; the last one ended at " + ago(last->until) : "; none is declared"));
}

std::vector<Ledger::Emergency> Ledger::emergencies() const { return state_->emergencies.all(); }

UnixMillis Ledger::time(UnixMillis now) const { return std::max(now, state_->newest_at); }

}  // namespace holdfast::ledger
