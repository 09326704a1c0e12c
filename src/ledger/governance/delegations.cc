#include "ledger/governance/delegations.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "agreement/agreement.h"
#include "agreement/signing/powers.h"
#include "base/hash.h"
#include "base/plain.h"
#include "ledger/state.h"

namespace holdfast::ledger {
namespace {

using agreement::Power;

constexpr std::size_t kStaffNameBytesMax = 200;
constexpr std::ptrdiff_t kDelegationsPerPartyMax = 200;

/// The power that staff need to sign `order`. Without one, only a party's own key counts.
std::optional<Power> power_for(const Order& order) {
  switch (order.does) {
    case Order::Does::suspend:
      return order.what == Order::What::certificate ? std::nullopt : std::optional(Power::suspend);
    case Order::Does::close:
      return Power::suspend;
    case Order::Does::review:
      return Power::review_emergencies;
    case Order::Does::approve:
    case Order::Does::refuse:
      return Power::decide_tickets;
    case Order::Does::revoke:
    case Order::Does::resume:
    case Order::Does::open:
    case Order::Does::declare:
    case Order::Does::rehearse:
    case Order::Does::delegate:
      break;
  }
  return std::nullopt;
}

std::unexpected<Error> powerless_staff(std::optional<Power> power) {
  if (!power)
    return fail(Code::refused, "staff.power", "", "staff cannot sign this order; it needs the party's own key");
  return fail(Code::refused, "staff.power", agreement::power_names({&*power, 1}).front(),
              "this staff key has no delegation in force with this power; ask the holder of the party's key for one");
}

std::unexpected<Error> wrong_staff_name() {
  return fail(Code::refused, "staff.name", "", "the entry does not name the staff whose keys acted");
}

/// Order::parse has checked the key.
VerifierKey staff_key_of(const Order& order) { return VerifierKey::parse(order.name).value_or(VerifierKey()); }

/// True if the keys are one signer, or if a signature line could not tell them apart.
bool keys_collide(const VerifierKey& a, const VerifierKey& b) {
  return (a.name() == b.name() && a.id() == b.id()) || agreement::key_material(a) == agreement::key_material(b);
}

bool is_key_of_party(const agreement::Plan& plan, const VerifierKey& key) {
  return std::ranges::any_of(plan.parties,
                             [&](const agreement::Party& party) { return party.key && keys_collide(*party.key, key); });
}

/// A ledger that lacks a delegation's private part cannot compare its name.
bool is_known_name(const std::string& known, const std::string& stated) { return known.empty() || known == stated; }

}  // namespace

Hash StaffName::digest() const { return sha256({"holdfast staff name 1\n", salt.view(), name}); }

Result<void> StaffName::check(const Order& order) const {
  if (digest() != order.name_digest) {
    return fail(
        Code::invalid, "staff.name", "",
        "the name that this delegation was signed for is missing or differs; submit it with 'holdfast staff delegate'");
  }
  if (name.find_first_not_of(' ') != std::string::npos && name.size() <= kStaffNameBytesMax && is_plain_line(name))
    return {};
  return fail(Code::invalid, "staff.name", "", "give the person's name on one line of at most 200 bytes");
}

std::string StaffName::encode() const { return to_base64url(Bytes(salt.view()) + name); }

StaffName StaffName::decode(std::string_view header) {
  const Bytes bytes = from_base64url(header).value_or("");
  const auto prefix = Hash::from(ByteView(bytes).substr(0, Hash::kSize));
  return prefix ? StaffName{bytes.substr(Hash::kSize), *prefix} : StaffName{};
}

bool Delegation::has(Power power) const { return std::ranges::binary_search(powers, power); }

const Delegation* Delegations::find(std::string_view key, UnixMillis at) const {
  const auto found = std::ranges::find(all_, key, &Delegation::key);
  return found != all_.end() && found->stands(at) ? &*found : nullptr;
}

Result<OrderSigners> Delegations::signers(const agreement::Plan& plan, const Order& order, const Note& note,
                                          UnixMillis at) const {
  std::map<agreement::PartyIndex, const Delegation*> counted;  // null stands for the party's own key
  HF_TRY(const auto own, agreement::signers(plan, note));
  for (const agreement::PartyIndex party : own) {
    // The first signer can read the entry's private part, so no other party may join a delegation.
    if (order.what != Order::What::staff || plan.parties[party].name == order.party) counted.emplace(party, nullptr);
  }
  const std::optional<Power> power = power_for(order);
  auto unmatched = std::ranges::count_if(note.signatures, is_staff_key, &NoteSignature::name);
  for (const Delegation& each : all_) {
    if (unmatched == 0 || !power || !each.stands(at) || !each.has(*power)) continue;
    const VerifierKey key = staff_key_of(each.given.says);
    HF_TRY(const auto valid, note.verify({&key, 1}));
    const auto party = plan.find_party(each.party());
    if (valid.empty() || !party) continue;
    counted.emplace(*party, &each);
    --unmatched;
  }
  OrderSigners out;
  if (unmatched > 0) out.ignored = powerless_staff(power).error();
  for (const auto& [party, staff] : counted) {
    out.parties.push_back(party);
    out.keys.push_back(staff ? staff->key() : plan.parties[party].key.value_or(VerifierKey()).text());
    if (staff) out.staff.push_back(staff->name);
  }
  return out;
}

Result<void> Delegations::may_change(const agreement::Plan& plan, const Order& order, const OrderSigners& by,
                                     UnixMillis at) const {
  if (by.parties.empty())
    return fail(Code::refused, "staff.signer", order.party,
                "only this party's own key can delegate to its staff or revoke a delegation");
  if (staff_key_of(order).name() != std::string(kStaffLabel) + order.party) {
    return fail(Code::refused, "staff.key", order.party,
                fmt::format("a key's label is public, so a staff key of this party must have the label '{}{}'",
                            kStaffLabel, order.party));
  }
  if (order.does == Order::Does::revoke) {
    if (find(order.name, at)) return {};
    return fail(Code::not_found, "staff.unknown", short_key(order.name),
                "this key has no delegation in force (holdfast staff list)");
  }
  if (std::ranges::includes(plan.parties[by.parties.front()].delegable, order.powers))
    return may_delegate(plan, order, at);
  return fail(Code::refused, "staff.undeclared", order.party,
              "the agreement in force does not list all of these powers under this party's 'may-delegate'");
}

Result<void> Delegations::may_delegate(const agreement::Plan& plan, const Order& order, UnixMillis at) const {
  const VerifierKey key = staff_key_of(order);
  const auto is_taken = [&](const Delegation& each) {
    return each.stands(at) && each.key() != order.name && keys_collide(staff_key_of(each.given.says), key);
  };
  if (is_key_of_party(plan, key) || std::ranges::any_of(all_, is_taken))
    return fail(Code::refused, "staff.key", order.party,
                "a party or other staff already have this key; create a new one");
  const auto earlier = std::ranges::find(all_, order.name, &Delegation::key);
  if (earlier == all_.end()) {
    if (std::ranges::count(all_, order.party, &Delegation::party) < kDelegationsPerPartyMax) return {};
    return fail(Code::refused, "order.many", order.party,
                "this party has 200 delegations that are in force or ended within 7 days; revoke some, and wait");
  }
  // An order that somebody held back must not undo a later decision.
  const bool was_cut_short = earlier->until != earlier->given.says.until;
  if (order.signed_at > std::max(earlier->given.says.signed_at, was_cut_short ? earlier->until : 0)) return {};
  return fail(Code::refused, "order.old", short_key(order.name),
              "this key's delegation was ended or replaced after the order was signed; sign a new order");
}

Result<void> Delegations::may_sign_in(const evidence::Entry& entry, const evidence::SessionOpened& opened) const {
  const Delegation* const found = find(opened.key.value_or(""), entry.at);
  if (!found || found->party() != entry.party || opened.how != "key" || entry.subject())
    return fail(Code::refused, "staff.power", shown(entry.party),
                "this party has no delegation in force for the key that signed in");
  if (entry.is_withheld() || (opened.staff && is_known_name(found->name, *opened.staff))) return {};
  return wrong_staff_name();
}

Result<void> check_staff_names(const evidence::Entry& entry, const evidence::OrderGiven& given, const Order& order,
                               const OrderSigners& by) {
  const bool delegates = order.does == Order::Does::delegate;
  if (entry.has_private_members() != (delegates || !by.staff.empty())) return wrong_staff_name();
  if (entry.is_withheld()) return {};
  const std::vector<std::string> names = given.staff.value_or(std::vector<std::string>());
  if (delegates && given.name_salt && names.size() == 1) return StaffName{names.front(), *given.name_salt}.check(order);
  if (!delegates && !given.name_salt && std::ranges::equal(by.staff, names, is_known_name)) return {};
  return wrong_staff_name();
}

void Delegations::take(const Ledger::Suspension& given, std::string name) {
  const auto earlier = std::ranges::find(all_, given.says.name, &Delegation::key);
  if (given.says.does == Order::Does::revoke) {
    if (earlier != all_.end()) earlier->until = std::min(earlier->until, given.since);
    return;
  }
  if (earlier != all_.end()) all_.erase(earlier);
  all_.push_back({given, std::move(name), given.says.powers, given.says.until.value_or(0)});
}

void Delegations::adopt(const agreement::Plan& before, const agreement::Plan& next, UnixMillis at) {
  for (Delegation& each : all_) {
    const auto was = before.find_party(each.party()), now = next.find_party(each.party());
    std::vector<Power> kept;
    if (was && now && before.parties[*was].key == next.parties[*now].key &&
        !is_key_of_party(next, staff_key_of(each.given.says)))
      std::ranges::set_intersection(each.powers, next.parties[*now].delegable, std::back_inserter(kept));
    if (kept.empty()) each.until = std::min(each.until, at);
    each.powers = std::move(kept);
  }
}

void Delegations::end_all(UnixMillis at) {
  for (Delegation& each : all_) each.until = std::min(each.until, at);
}

void Delegations::advance(UnixMillis at) {
  std::erase_if(all_, [at](const Delegation& each) { return each.until < at - kOrderLasts.count(); });
}

void Delegations::encode(Bytes& out) const {
  put_varint(out, all_.size());
  for (const Delegation& each : all_) {
    put_suspension(out, each.given);
    put_sized(out, each.name);
    put_texts(out, agreement::power_names(each.powers));
    put_u64(out, static_cast<std::uint64_t>(each.until));
  }
}

void Delegations::decode(ByteReader& in) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    Delegation each{take_suspension(in), std::string(in.sized()), {}, 0};
    if (each.given.says.does != Order::Does::delegate) return in.fail();
    for (const std::string& name : take_texts(in)) {
      if (!agreement::add_power(name, each.powers)) return in.fail();
    }
    each.until = static_cast<UnixMillis>(in.u64());
    all_.push_back(std::move(each));
  }
}

const Delegations& Ledger::delegations() const { return state_->orders.delegations(); }

}  // namespace holdfast::ledger
