// What parties bring about by their signature alone: nothing leaves any more for somebody, by a flow or through a
// module, or a certificate is not taken; until an end, or another order.
#include "ledger/governance/orders.h"

#include <algorithm>

#include "agreement/agreement.h"
#include "agreement/signing/suspension.h"
#include "base/certificate_serial.h"
#include "base/hash.h"
#include "ledger/operator_chain.h"
#include "ledger/state.h"

namespace holdfast::ledger {
namespace {

using agreement::PartyIndex;

/// So many orders of the same signers count at once. Whoever may sign them could otherwise fill the memory of all.
constexpr std::size_t kOrdersMax = 1000;

std::string joined(const std::vector<std::string>& names) {
  std::string out;
  for (const std::string& name : names) out += (out.empty() ? "" : ", ") + name;
  return out;
}

bool is_of_certificate(Order::What what) {
  return what == Order::What::certificate || what == Order::What::certificates;
}

/// Does it stop something, and so add to what is kept?
bool stops(const Order& order) {
  return order.does == Order::Does::suspend || (order.does == Order::Does::revoke && order.what != Order::What::staff);
}

/// The signers as kOrdersMax counts them. Staff have a quota of their own, so that they cannot use up their party's.
std::vector<std::string> quota_names(const agreement::Plan& plan, const OrderSigners& by) {
  std::vector<std::string> out;
  out.reserve(by.parties.size() + 1);
  for (const PartyIndex party : by.parties) out.push_back(plan.parties[party].name);
  if (!by.staff.empty()) out.emplace_back(kStaffLabel);
  return out;
}

/// Is `party` the one of that name, or operated by it, whoever is between?
bool is_or_serves(const agreement::Plan& plan, PartyIndex party, std::string_view name) {
  return any_in_operator_chain(plan, party, [name](std::string_view each) { return each == name; });
}

/// Does what `flow` gives go through `module`, now or when the product was made that it runs with?
bool goes_through(const agreement::Plan& plan, const agreement::Flow& flow, std::string_view module) {
  const agreement::Flow* at = &flow;
  for (std::size_t steps = 0; steps <= plan.flows.size(); ++steps) {
    if (at->runs(module)) return true;
    if (!at->maker) return false;
    at = &plan.flows[*at->maker];
  }
  return false;
}

/// " since …, by order of treasury (1a2b…)"
std::string since(const Ledger::Suspension& by) {
  const std::string until = by.says.until ? " until " + to_rfc3339(*by.says.until) : "";
  return " since " + to_rfc3339(by.since) + until + ", by order of " + joined(by.signed_by) + " (" +
         to_hex(by.order.view()).substr(0, 16) + ")";
}

std::string workload_hint(const agreement::Plan& plan, const std::string& name) {
  const agreement::Workload* workload = plan.find_workload(name);
  return workload ? "; it is a workload, so name its party '" + plan.parties[workload->party].name + "' instead" : "";
}

Result<Note> read_order(const DocumentReader& documents, const Hash& hash) {
  const std::string where = document_path(DocumentKind::order, hash);
  auto bytes = documents(DocumentKind::order, hash);
  if (!bytes && bytes.error().code == Code::not_found) {
    return fail(Code::not_found, "order.missing", where, "the log has no such order");
  }
  HF_CHECK(bytes);
  HF_TRY(Note note, Note::parse(*bytes));
  if (sha256(note.text) == hash) return note;
  return fail(Code::corrupt, "order.forged", where, "the order is not the one that was recorded: its hash differs");
}

}  // namespace

bool names_certificate(const Order& order, std::string_view party, std::string_view serial, UnixMillis issued) {
  return order.what == Order::What::certificate
             ? (order.party.empty() || order.party == party) && same_serial_family(order.name, serial)
             : order.name == party && issued < *order.before;
}

// ---- What is kept

std::vector<Orders::Suspension>& Orders::place_of(Order::What what) {
  return is_of_certificate(what) ? certificates_ : stopped_;
}

std::size_t Orders::count_by(const std::vector<std::string>& signed_by) const {
  const std::string by = joined(signed_by);
  return static_cast<std::size_t>(
      std::ranges::count_if(given_, [&](const auto& each) { return each.second.by == by; }));
}

const Ledger::Suspension* Orders::find(const Hash& order) const {
  for (const auto* list : {&stopped_, &certificates_}) {
    const auto found = std::ranges::find(*list, order, &Suspension::order);
    if (found != list->end()) return &*found;
  }
  return nullptr;
}

void Orders::take(Suspension given, const std::vector<std::string>& counted_as) {
  // A ticket is answered once: that keeps old answers from counting again, and so many of them from stopping others.
  if (given.says.what == Order::What::ticket) return;
  given_.emplace(given.order, Given{given.says.signed_at, joined(counted_as)});
  switch (given.says.does) {
    case Order::Does::suspend:
    case Order::Does::revoke:
      if (stops(given.says)) place_of(given.says.what).push_back(std::move(given));
      return;
    case Order::Does::open:
    case Order::Does::close:
    case Order::Does::review:
      return;  // emergencies.cc
    case Order::Does::approve:
    case Order::Does::refuse:
      return;  // tickets.cc
    case Order::Does::declare:
    case Order::Does::delegate:
    case Order::Does::rehearse:
      return;
    case Order::Does::resume:
      break;
  }
  for (auto* list : {&stopped_, &certificates_}) {
    std::erase_if(*list, [&](const Suspension& each) { return to_hex(each.order.view()) == given.says.name; });
  }
}

void Orders::advance(UnixMillis at) {
  delegations_.advance(at);
  for (auto* list : {&stopped_, &certificates_}) {
    std::erase_if(*list, [at](const Suspension& each) { return !each.stands(at); });
  }
  std::erase_if(given_, [at](const auto& each) { return each.second.signed_at + kOrderLasts.count() < at; });
}

void put_suspension(Bytes& out, const Ledger::Suspension& each) {
  out += each.order.view();
  put_varint(out, each.entry);
  put_sized(out, each.says.text());
  put_u64(out, static_cast<std::uint64_t>(each.since));
  put_texts(out, each.signed_by);
}

Ledger::Suspension take_suspension(ByteReader& in) {
  Ledger::Suspension out;
  out.order = Hash::from(in.take(Hash::kSize)).value_or(Hash{});
  out.entry = in.varint();
  auto says = Order::parse(in.sized());
  if (!says) {
    in.fail();
    return out;
  }
  out.says = *std::move(says);
  out.since = static_cast<UnixMillis>(in.u64());
  out.signed_by = take_texts(in);
  return out;
}

void Orders::encode(Bytes& out) const {
  delegations_.encode(out);
  for (const auto* list : {&stopped_, &certificates_}) {
    put_varint(out, list->size());
    for (const Suspension& each : *list) put_suspension(out, each);
  }
  put_varint(out, given_.size());
  for (const auto& [order, given] : given_) {
    out += order.view();
    put_u64(out, static_cast<std::uint64_t>(given.signed_at));
    put_sized(out, given.by);
  }
}

void Orders::decode(ByteReader& in) {
  delegations_.decode(in);
  for (auto* list : {&stopped_, &certificates_}) {
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      Suspension each = take_suspension(in);
      if (!stops(each.says) || &place_of(each.says.what) != list) return in.fail();
      list->push_back(std::move(each));
    }
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const Hash order = Hash::from(in.take(Hash::kSize)).value_or(Hash{});
    Given given;
    given.signed_at = static_cast<UnixMillis>(in.u64());
    given.by = in.sized();
    if (!given_.emplace(order, std::move(given)).second) return in.fail();
  }
}

// ---- What is right

Result<void> Ledger::State::check_signers(const Order& order, const std::vector<PartyIndex>& signed_by) const {
  const auto signed_it = [&](std::string_view name) {
    return std::ranges::any_of(signed_by, [&](PartyIndex party) { return plan->parties[party].name == name; });
  };
  if (order.what == Order::What::order) {
    const Suspension* const lifted = orders.find(Hash::from(*from_hex(order.name)).value());
    if (!lifted) {
      return fail(Code::not_found, "order.unknown", order.name,
                  "this order is not in force: it was lifted, has expired, or was never given");
    }
    if (lifted->says.does == Order::Does::revoke) {
      return fail(Code::refused, "order.final", order.name,
                  "a revocation is permanent; have a new certificate issued instead");
    }
    // Whoever stopped a certificate of their own lets it go on.
    const bool own = is_of_certificate(lifted->says.what) && std::ranges::all_of(lifted->signed_by, signed_it);
    return own ? Result<void>() : agreement::check_resume_quorum(*plan, signed_by);
  }
  if (is_of_certificate(order.what)) {
    const std::string& whose = order.what == Order::What::certificate ? order.party : order.name;
    if (signed_it(plan->parties[plan->trustee()].name) || (!whose.empty() && signed_it(whose))) return {};
  }
  return agreement::check_suspend_quorum(*plan, signed_by);
}

static Result<void> check_order_times(const Order& order, UnixMillis at) {
  const auto refused = [&order](std::string_view slug, std::string what) {
    return fail(Code::refused, slug, order.says(), std::move(what));
  };
  if (order.signed_at > at + kOrderAheadMax.count()) {
    return refused("order.future", "the order was signed at " + to_rfc3339(order.signed_at) + ", but the time is now " +
                                       to_rfc3339(at) +
                                       "; correct the clock of the machine where it was signed, and sign it again");
  }
  if (order.signed_at + kOrderLasts.count() < at) {
    return refused("order.old", "the order was signed at " + to_rfc3339(order.signed_at) +
                                    " and had to be submitted within 7 days; sign it again");
  }
  if (order.until && *order.until <= at) return refused("order.ended", "the order's end time has passed");
  return {};
}

Result<void> Ledger::State::check_authority(const Order& order, const Note& note, const OrderSigners& by,
                                            UnixMillis at) const {
  switch (order.does) {
    case Order::Does::suspend:
    case Order::Does::revoke:
    case Order::Does::resume:
    case Order::Does::delegate:
      break;
    case Order::Does::open:
      return may_open(order, by.parties, at);
    case Order::Does::close:
    case Order::Does::review:
      return may_end_or_review(order, by.parties, at);
    case Order::Does::approve:
    case Order::Does::refuse:
      return may_answer(order, by.parties, at);
    case Order::Does::rehearse:
      return may_rehearse(note, at);
    case Order::Does::declare:
      return check_gap_quorum(*plan, by.parties);
  }
  if (order.what == Order::What::staff) return orders.delegations().may_change(*plan, order, by, at);
  return check_signers(order, by.parties);
}

Result<evidence::OrderGiven> Ledger::State::judge_order(const Note& note, UnixMillis at) const {
  HF_TRY(const Order order, Order::parse(note.text));
  const auto refused = [&order](std::string_view slug, std::string what) {
    return fail(Code::refused, slug, order.says(), std::move(what));
  };
  if (order.agreement != plan->agreement) {
    return refused("order.agreement", "this order is for the agreement '" + order.agreement + "', but '" +
                                          plan->agreement + "' is in force here");
  }
  HF_CHECK(check_order_times(order, at));
  const Hash hash = sha256(note.text);
  if (orders.knows(hash)) {
    return fail(Code::conflict, "order.known", order.says(),
                "this order was already given and cannot be used twice; sign a new one");
  }
  if (order.what == Order::What::party || order.what == Order::What::certificates || !order.party.empty()) {
    const std::string& party = order.party.empty() ? order.name : order.party;
    if (!knows(party) && !is_successor(party))
      return refused("order.party",
                     "the agreement in force has no party '" + party + "'" + workload_hint(*plan, party));
  }
  if (order.what == Order::What::flow && !find_flow(order.name)) {
    return refused("order.flow", "the agreement in force has no flow '" + order.name + "'");
  }
  if (order.what == Order::What::module &&
      std::ranges::none_of(plan->flows, [&](const agreement::Flow& flow) { return flow.runs(order.name); })) {
    return refused("order.module", "no flow of the agreement in force runs a module '" + order.name + "'" +
                                       workload_hint(*plan, order.name));
  }
  HF_TRY(const OrderSigners by, orders.delegations().signers(*plan, order, note, at));
  if (auto allowed = check_authority(order, note, by, at); !allowed)
    return std::unexpected<Error>(by.ignored && allowed.error().code == Code::refused ? *by.ignored : allowed.error());
  evidence::OrderGiven out{hash, order.says(), by.keys};
  if (!by.staff.empty()) out.staff = by.staff;
  const bool is_limited = stops(order) || order.does == Order::Does::open || order.does == Order::Does::delegate;
  if (is_limited && orders.count_by(quota_names(*plan, by)) >= kOrdersMax) {
    return fail(Code::refused, "order.many", "",
                std::to_string(kOrdersMax) +
                    " orders by the same signers were given within 7 days; wait, or suspend a whole party together "
                    "with another signer");
  }
  return out;
}

Result<void> Ledger::State::may_order(const evidence::Entry& entry, const evidence::OrderGiven& given) const {
  HF_TRY(const Note note, read_order(documents, given.document));
  HF_TRY(const evidence::OrderGiven right, judge_order(note, entry.at));
  if (right.order != given.order || right.signed_by != given.signed_by) {
    return fail(Code::refused, "order.other", shown(given.order), "the entry's text or signers do not match the order");
  }
  HF_TRY(const Order order, Order::parse(note.text));
  HF_TRY(const OrderSigners by, orders.delegations().signers(*plan, order, note, entry.at));
  HF_CHECK(check_staff_names(entry, given, order, by));
  return plan->parties[by.parties.front()].name == entry.party ? Result<void>()
                                                               : wrong_party(entry.party, entry.kind());
}

void Ledger::State::take_order(std::uint64_t index, const evidence::Entry& entry, const evidence::OrderGiven& given) {
  const auto note = read_order(documents, given.document);
  auto says = note ? Order::parse(note->text) : std::unexpected<Error>(note.error());
  const auto by =
      says ? orders.delegations().signers(*plan, *says, *note, entry.at) : std::unexpected<Error>(says.error());
  if (!by) return;  // it was judged just now
  Suspension taken{given.document, index, *std::move(says), std::max(entry.at, newest_at), {}};
  for (const PartyIndex party : by->parties) taken.signed_by.push_back(plan->parties[party].name);
  if (taken.says.does == Order::Does::declare)
    custody.gaps.push_back({taken.says.gap, taken.since, plan->version, given.document});
  if (taken.says.does == Order::Does::rehearse) {
    Custody::Holder rehearser{Custody::Holder::Role::rehearser, index, taken.since, taken.says.until.value_or(0)};
    rehearser.describe(*plan, plan->find_party(taken.says.name).value_or(0));
    rehearser.order = given.document;
    custody.holders.push_back(std::move(rehearser));
  }
  incidents.take_order(taken, orders, emergencies);
  if (taken.says.what == Order::What::staff)
    orders.delegations().take(taken, given.staff && !entry.is_withheld() ? given.staff->front() : "");
  emergencies.take(taken);
  if (const Ticket* const approved = tickets.take(taken, *plan); approved && approved->is_for_staff())
    staff.open(*approved, *plan, taken.since);
  interruptions.take_order(*plan, taken.says, index, taken.since);
  if (taken.says.what == Order::What::certificate && taken.says.party.empty()) {
    // The links that a stolen certificate has made must end, also if the order does not name its party.
    Order of_party = taken.says;
    for (std::string& party : certificates.users_of(taken.says)) {
      of_party.party = std::move(party);
      interruptions.take_order(*plan, of_party, index, taken.since);
    }
  }
  const bool changes_certificates = is_of_certificate(taken.says.what) || taken.says.does == Order::Does::resume;
  orders.take(std::move(taken), quota_names(*plan, *by));
  if (changes_certificates) certificates.apply(orders);
  end_suspended_staff(std::max(entry.at, newest_at));
}

// ---- What is stopped

Result<void> Ledger::State::may_receive(std::string_view party, UnixMillis at) const {
  if (orders.stopped().empty()) return {};
  if (!knows(party) && !is_successor(party)) return {};  // a subject itself
  return check_unsuspended(party, at);
}

Result<void> Ledger::State::check_unsuspended(std::string_view party, UnixMillis at) const {
  const auto known = plan->find_party(party);
  for (const Suspension& each : orders.stopped()) {
    if (each.says.what != Order::What::party || !each.stands(at)) continue;
    if (known ? !is_or_serves(*plan, *known, each.says.name) : each.says.name != party) continue;
    return fail(Code::refused, "party.suspended", each.says.name, "this party is suspended" + since(each));
  }
  return {};
}

Result<void> Ledger::State::may_flow(const agreement::Flow& flow, UnixMillis at) const {
  HF_CHECK(in_term(flow, at));
  HF_CHECK(is_open(flow, at));
  if (orders.stopped().empty()) return {};
  HF_CHECK(may_receive(plan->parties[flow.to].name, at));
  for (const Suspension& each : orders.stopped()) {
    if (!each.stands(at)) continue;
    if (each.says.what == Order::What::flow && each.says.name == flow.name) {
      return fail(Code::refused, "flow.suspended", flow.name, "this flow is suspended" + since(each));
    }
    if (each.says.what == Order::What::module && goes_through(*plan, flow, each.says.name)) {
      return fail(Code::refused, "module.suspended", each.says.name,
                  "this module and its products are suspended" + since(each));
    }
  }
  return {};
}

std::vector<Ledger::Suspension> Ledger::suspensions(UnixMillis now) const {
  now = std::max(now, state_->newest_at);
  std::vector<Suspension> out;
  for (const auto* list : {&state_->orders.stopped(), &state_->orders.certificates()}) {
    std::ranges::copy_if(*list, std::back_inserter(out), [now](const Suspension& each) { return each.stands(now); });
  }
  std::ranges::sort(out, {}, &Suspension::entry);
  return out;
}

Result<evidence::OrderGiven> Ledger::judge_order(const Note& note, UnixMillis now) const {
  HF_ASSERT(state_->plan);
  return state_->judge_order(note, std::max(now, state_->newest_at));
}

Result<void> Ledger::may_flow(agreement::FlowIndex flow, UnixMillis now) const {
  HF_ASSERT(state_->plan && flow < state_->plan->flows.size());
  return state_->may_flow(state_->plan->flows[flow], std::max(now, state_->newest_at));
}

Result<void> Ledger::may_receive(std::string_view party, UnixMillis now) const {
  return state_->plan ? state_->may_receive(party, std::max(now, state_->newest_at)) : Result<void>();
}

bool Ledger::knows_certificate(std::string_view party, const Hash& certificate) const {
  return state_->certificates.knows(party, certificate);
}

Result<void> Ledger::may_connect(std::string_view party, std::string_view serial, UnixMillis issued,
                                 UnixMillis now) const {
  now = std::max(now, state_->newest_at);
  for (const Suspension& each : state_->orders.certificates()) {
    const Order& order = each.says;
    if (!names_certificate(order, party, serial, issued) || !each.stands(now)) continue;
    if (order.does == Order::Does::revoke) {
      return fail(Code::unauthenticated, "certificate.revoked", "", "the certificate is revoked" + since(each));
    }
    return fail(Code::unauthenticated, "certificate.suspended", "", "the certificate is suspended" + since(each));
  }
  return {};
}

}  // namespace holdfast::ledger
