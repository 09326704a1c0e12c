#include "ledger/governance/custody.h"

#include "agreement/agreement.h"
#include "agreement/signing/quorum.h"
#include "agreement/signing/succession.h"
#include "base/plain.h"
#include "base/retry.h"
#include "ledger/governance/document.h"
#include "ledger/state.h"

namespace holdfast::ledger {
namespace {

void put_millis(Bytes& out, UnixMillis at) { put_u64(out, static_cast<std::uint64_t>(at)); }
UnixMillis take_millis(ByteReader& in) { return static_cast<UnixMillis>(in.u64()); }
Hash take_digest(ByteReader& in) { return Hash::from(in.take(Hash::kSize)).value_or(Hash{}); }

}  // namespace

void Custody::adopt(const agreement::Plan* before, const agreement::Plan& next, std::uint32_t revision,
                    std::uint64_t entry, UnixMillis at) {
  if (before) {
    Change change{entry, at, before->parties[before->trustee()].name, next.parties[next.trustee()].name, {}};
    if (next.log && agreement::changes_log_key(*before, next)) change.log_key = next.log->text();
    change.is_handover = is_stopped && successor && successor->document == next.hash;
    if (change.former != change.trustee || !change.log_key.empty()) changes.push_back(std::move(change));
    if (const auto gap = agreement::new_gap(*before, next)) gaps.push_back({*gap, at, next.version, {}});
  }
  std::erase_if(keyholders, [&](const auto& each) { return !next.is_keyholder(each.first); });
  for (const agreement::Party& party : next.parties) {
    if (next.is_keyholder(party.name)) keyholders.emplace(party.name, Keyholder{at});
  }
  unfinished.erase(next.hash);
  successor.reset();
  is_stopped = false;
  checks_rollback = revision >= 3 && !next.witnesses.empty();
}

void Custody::encode(Bytes& out) const {
  put_varint(out, changes.size());
  for (const Change& each : changes) {
    put_varint(out, each.entry);
    put_millis(out, each.at);
    for (const std::string* text : {&each.former, &each.trustee, &each.log_key}) put_sized(out, *text);
    put_varint(out, each.is_handover ? 1 : 0);
  }
  put_varint(out, gaps.size());
  for (const DeclaredGap& each : gaps) {
    put_varint(out, each.gap.from);
    put_varint(out, each.gap.to);
    out += each.gap.root.view();
    put_millis(out, each.at);
    put_u32(out, each.version);
    put_sized(out, each.order ? each.order->view() : ByteView());
  }
  put_varint(out, keyholders.size());
  for (const auto& [name, holder] : keyholders) {
    put_sized(out, name);
    put_millis(out, holder.since);
    for (const Backup& backup : {holder.fetched, holder.stored}) {
      put_varint(out, backup.entry);
      put_millis(out, backup.at);
    }
  }
  put_varint(out, unfinished.size());
  for (const Hash& each : unfinished) out += each.view();
  for (const bool flag : {checks_rollback, is_stopped, successor.has_value()}) put_varint(out, flag ? 1 : 0);
  if (!successor) return;
  out += successor->document.view();
  put_sized(out, successor->to);
  put_sized(out, successor->address);
}

void Custody::decode(ByteReader& in) {
  const auto text = [&in] { return std::string(in.sized()); };
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    changes.push_back({in.varint(), take_millis(in), text(), text(), text(), in.varint() != 0});
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    gaps.push_back({{in.varint(), in.varint(), take_digest(in)}, take_millis(in), in.u32(), Hash::from(in.sized())});
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    Keyholder& holder = keyholders[text()];
    holder = {take_millis(in), {in.varint(), take_millis(in)}, {in.varint(), take_millis(in)}};
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) unfinished.insert(take_digest(in));
  checks_rollback = in.varint() != 0;
  is_stopped = in.varint() != 0;
  if (in.varint() != 0) successor = {take_digest(in), text(), text()};
  if (empty() || (is_stopped && !successor)) in.fail();
}

tl::unexpected<Error> service_moved(const std::string& address) {
  return fail(Code::unavailable, "handover.moved", address,
              "this trustee has handed the service over; connect to its successor at " + address +
                  ", with a certificate from the successor",
              kRetryNever);
}

Result<void> check_gap_quorum(const agreement::Plan& plan, std::vector<agreement::PartyIndex> signed_by) {
  if (agreement::meets(plan.change_agreement, plan, signed_by)) return {};
  std::erase(signed_by, plan.trustee());
  if (plan.change_trustee && agreement::meets(*plan.change_trustee, plan, signed_by)) return {};
  std::string signers = agreement::describe(plan, plan.change_agreement);
  if (plan.change_trustee) signers += ", or those of " + agreement::describe(plan, *plan.change_trustee);
  return fail(Code::refused, "agreement.gap.quorum", "", "declaring a gap needs the signatures of " + signers);
}

const Custody& Ledger::custody() const { return state_->custody; }

Result<void> Ledger::State::may_hand_over(const evidence::Successor& successor) const {
  constexpr std::size_t kAddressBytesMax = 300;
  const std::string& address = successor.address;
  if (!address.starts_with("https://") || address.size() > kAddressBytesMax || !is_plain_line(address)) {
    return fail(Code::invalid, "handover.address", "",
                "the successor's address must be a URL such as https://vault.example:8443");
  }
  HF_TRY(const Document next, read_document(documents, successor.document));
  HF_CHECK(agreement::check_succession(*plan, *next.plan, next.note));
  if (next.plan->parties[next.plan->trustee()].name == successor.to) return {};
  return fail(Code::refused, "handover.successor", shown(successor.to),
              "only the trustee that the signed version names can take over");
}

}  // namespace holdfast::ledger
