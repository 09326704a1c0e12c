#include "ledger/governance/interruptions.h"

#include <algorithm>

#include "ledger/limits/window.h"
#include "ledger/operator_chain.h"

namespace holdfast::ledger {
namespace {

constexpr UnixMillis kInterruptionKept = std::chrono::milliseconds(agreement::kLinkLifetimeMax).count();

}  // namespace

void Interruptions::add(const agreement::Plan& plan, char kind, ByteView name, const Interruption& interruption) {
  if (!plan.mail_sign_in && std::ranges::none_of(plan.collections, &agreement::Collection::has_files)) return;
  // Old ones go once a day, so that adding takes no time in proportion to all.
  if (interruption.at / kInterruptionKept != newest_at_ / kInterruptionKept)
    std::erase_if(last_, [&](const auto& each) { return each.second.at + kInterruptionKept < interruption.at; });
  newest_at_ = std::max(newest_at_, interruption.at);
  last_[kind + Bytes(name)] = interruption;
}

bool Interruptions::has(char kind, ByteView name, std::uint64_t entry) const {
  const auto found = last_.empty() ? last_.end() : last_.find(kind + Bytes(name));
  return found != last_.end() && found->second.entry >= entry;
}

void Interruptions::take_restriction(const agreement::Plan& plan, const Pseudonym& subject, std::uint64_t entry,
                                     UnixMillis at) {
  add(plan, 's', subject.view(), {entry, at});
}

void Interruptions::take_order(const agreement::Plan& plan, const Order& order, std::uint64_t entry, UnixMillis at) {
  if (order.does != Order::Does::suspend && order.does != Order::Does::revoke) return;
  if (order.what == Order::What::flow) add(plan, 'f', order.name, {entry, at});
  if (order.what == Order::What::party || order.what == Order::What::certificates)
    add(plan, 'p', order.name, {entry, at});
  if (order.what == Order::What::certificate && !order.party.empty()) add(plan, 'p', order.party, {entry, at});
}

bool Interruptions::of_party(const agreement::Plan& plan, agreement::PartyIndex party, std::uint64_t entry) const {
  return any_in_operator_chain(plan, party, [&](std::string_view name) { return has('p', name, entry); });
}

void Interruptions::encode(Bytes& out) const {
  put_varint(out, last_.size());
  for (const auto& [name, interruption] : last_) {
    put_sized(out, name);
    put_varint(out, interruption.entry);
    put_u64(out, static_cast<std::uint64_t>(interruption.at));
  }
}

void Interruptions::decode(ByteReader& in) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const Bytes name(in.sized());
    const Interruption interruption{in.varint(), static_cast<UnixMillis>(in.u64())};
    const bool ascends = last_.empty() || last_.rbegin()->first < name;
    if (!ascends || !is_entry_time(interruption.at)) return in.fail();
    last_.emplace(name, interruption);
    newest_at_ = std::max(newest_at_, interruption.at);
  }
}

}  // namespace holdfast::ledger
