// Custody in a ledger's snapshot.
#include "ledger/governance/custody.h"
#include "ledger/state.h"

namespace holdfast::ledger {
namespace {

void put_millis(Bytes& out, UnixMillis at) { put_u64(out, static_cast<std::uint64_t>(at)); }
UnixMillis take_millis(ByteReader& in) { return static_cast<UnixMillis>(in.u64()); }
Hash take_digest(ByteReader& in) { return Hash::from(in.take(Hash::kSize)).value_or(Hash{}); }

void put_backup(Bytes& out, const Custody::Backup& backup) {
  put_varint(out, backup.entry);
  put_millis(out, backup.at);
}
Custody::Backup take_backup(ByteReader& in) { return {in.varint(), take_millis(in)}; }

void put_holder(Bytes& out, const Custody::Holder& holder) {
  put_varint(out, static_cast<std::uint64_t>(holder.role));
  for (const std::uint64_t number : {holder.entry, holder.backup}) put_varint(out, number);
  for (const UnixMillis at : {holder.since, holder.until}) put_millis(out, at);
  for (const Hash* hash : {&holder.version, &holder.order}) out += hash->view();
  for (const std::string* text : {&holder.party, &holder.legal_name, &holder.key}) put_sized(out, *text);
  put_texts(out, holder.countries);
  put_backup(out, holder.reported);
  for (const bool flag : {holder.is_abroad, holder.took_over, holder.has_passed, holder.is_rekeyed})
    put_varint(out, flag ? 1 : 0);
}

Custody::Holder take_holder(ByteReader& in) {
  using Role = Custody::Holder::Role;
  Custody::Holder out;
  const std::uint64_t role = in.varint();
  if (role > static_cast<std::uint64_t>(Role::rehearser)) in.fail();
  out.role = in.ok() ? static_cast<Role>(role) : Role::trustee;
  for (std::uint64_t* number : {&out.entry, &out.backup}) *number = in.varint();
  for (UnixMillis* at : {&out.since, &out.until}) *at = take_millis(in);
  for (Hash* hash : {&out.version, &out.order}) *hash = take_digest(in);
  for (std::string* text : {&out.party, &out.legal_name, &out.key}) *text = in.sized();
  out.countries = take_texts(in);
  out.reported = take_backup(in);
  for (bool* flag : {&out.is_abroad, &out.took_over, &out.has_passed, &out.is_rekeyed}) *flag = in.varint() != 0;
  return out;
}

void put_snapshots(Bytes& out, const Custody::Snapshots& each) {
  for (const UnixMillis at : {each.since, each.former_keep_ms, each.testable_since, each.proven_at})
    put_millis(out, at);
  for (const Custody::Backup& entry : {each.saved, each.failed, each.restored, each.test.logged, each.proven})
    put_backup(out, entry);
  for (const std::uint64_t number : {each.restored_snapshot, each.test.snapshot}) put_varint(out, number);
  for (const bool flag : {each.is_final, each.test.has_passed}) put_varint(out, flag ? 1 : 0);
  put_texts(out, each.test.untested);
  put_u32(out, each.new_release);
}

Custody::Snapshots take_snapshots(ByteReader& in) {
  Custody::Snapshots out;
  for (UnixMillis* at : {&out.since, &out.former_keep_ms, &out.testable_since, &out.proven_at}) *at = take_millis(in);
  for (Custody::Backup* entry : {&out.saved, &out.failed, &out.restored, &out.test.logged, &out.proven})
    *entry = take_backup(in);
  for (std::uint64_t* number : {&out.restored_snapshot, &out.test.snapshot}) *number = in.varint();
  for (bool* flag : {&out.is_final, &out.test.has_passed}) *flag = in.varint() != 0;
  out.test.untested = take_texts(in);
  out.new_release = in.u32();
  return out;
}

}  // namespace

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
    for (const Backup& backup : {holder.fetched, holder.stored}) put_backup(out, backup);
  }
  for (const bool flag : {checks_rollback, is_stopped, successor.has_value()}) put_varint(out, flag ? 1 : 0);
  if (successor) {
    out += successor->document.view();
    put_sized(out, successor->to);
    put_sized(out, successor->address);
  }
  put_varint(out, key_epoch);
  put_varint(out, holders.size());
  for (const Holder& each : holders) put_holder(out, each);
  put_varint(out, snapshots.size());
  for (const auto& [workload, each] : snapshots) {
    put_sized(out, workload);
    put_snapshots(out, each);
  }
}

void Custody::decode(ByteReader& in) {
  const auto text = [&in] { return std::string(in.sized()); };
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    changes.push_back({in.varint(), take_millis(in), text(), text(), text(), in.varint() != 0});
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    gaps.push_back({{in.varint(), in.varint(), take_digest(in)}, take_millis(in), in.u32(), Hash::from(in.sized())});
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    Keyholder& holder = keyholders[text()];
    holder = {take_millis(in), take_backup(in), take_backup(in)};
  }
  checks_rollback = in.varint() != 0;
  is_stopped = in.varint() != 0;
  if (in.varint() != 0) successor = {take_digest(in), text(), text()};
  key_epoch = in.varint();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) holders.push_back(take_holder(in));
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    Snapshots& each = snapshots[text()];
    each = take_snapshots(in);
  }
  if ((is_stopped && !successor) || (!holders.empty() && holders.front().role != Holder::Role::trustee)) in.fail();
}

}  // namespace holdfast::ledger
