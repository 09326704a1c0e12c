// Custody in a ledger's snapshot. The history follows what earlier releases wrote, and only if there is one.
#include <algorithm>

#include "agreement/signing/succession.h"
#include "ledger/governance/custody.h"
#include "ledger/governance/document.h"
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

/// Only the term `test-every` sets these members, which follow the other details.
bool has_proof_details(const Custody& custody) {
  return std::ranges::any_of(custody.snapshots, [](const auto& each) {
    return each.second.testable_since != 0 || each.second.proven.entry != 0;
  });
}

/// Earlier releases lack these members, so they come last, and only if one is set.
bool has_snapshot_details(const Custody& custody) {
  return has_proof_details(custody) || std::ranges::any_of(custody.snapshots, [](const auto& each) {
           return each.second.test.logged.entry != 0 || each.second.new_release != 0 || each.second.former_keep_ms != 0;
         });
}

void put_snapshot_details(Bytes& out, const Custody& custody) {
  for (const auto& [workload, each] : custody.snapshots) {
    put_backup(out, each.test.logged);
    put_varint(out, each.test.snapshot);
    put_varint(out, each.test.has_passed ? 1 : 0);
    put_texts(out, each.test.untested);
    put_u32(out, each.new_release);
    put_millis(out, each.former_keep_ms);
  }
  if (!has_proof_details(custody)) return;
  for (const auto& [workload, each] : custody.snapshots) {
    put_millis(out, each.testable_since);
    put_backup(out, each.proven);
    put_millis(out, each.proven_at);
  }
}

void take_snapshot_details(ByteReader& in, Custody& custody) {
  for (auto& [workload, each] : custody.snapshots) {
    each.test = {take_backup(in), in.varint(), in.varint() != 0, take_texts(in)};
    each.new_release = in.u32();
    each.former_keep_ms = take_millis(in);
  }
  if (in.ok() && !in.done()) {
    for (auto& [workload, each] : custody.snapshots) {
      each.testable_since = take_millis(in);
      each.proven = take_backup(in);
      each.proven_at = take_millis(in);
    }
    if (!has_proof_details(custody)) in.fail();
  }
  if (!has_snapshot_details(custody)) in.fail();
}

void put_history(Bytes& out, const Custody& custody) {
  put_varint(out, custody.key_epoch);
  put_varint(out, custody.holders.size());
  for (const Custody::Holder& each : custody.holders) put_holder(out, each);
  put_varint(out, custody.snapshots.size());
  for (const auto& [workload, each] : custody.snapshots) {
    put_sized(out, workload);
    put_millis(out, each.since);
    for (const Custody::Backup& entry : {each.saved, each.failed, each.restored}) put_backup(out, entry);
    put_varint(out, each.restored_snapshot);
    put_varint(out, each.is_final ? 1 : 0);
  }
  if (has_snapshot_details(custody)) put_snapshot_details(out, custody);
}

void take_history(ByteReader& in, Custody& custody) {
  custody.key_epoch = in.varint();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) custody.holders.push_back(take_holder(in));
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    Custody::Snapshots& each = custody.snapshots[std::string(in.sized())];
    each = {take_millis(in), take_backup(in), take_backup(in), take_backup(in), in.varint(), in.varint() != 0};
  }
  if (in.ok() && !in.done()) take_snapshot_details(in, custody);
  const bool has_trustee = !custody.holders.empty() && custody.holders.front().role == Custody::Holder::Role::trustee;
  if (!has_trustee || !custody.has_history()) in.fail();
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
  put_varint(out, 0);  // Earlier releases listed the versions of unfinished handovers here.
  for (const bool flag : {checks_rollback, is_stopped, successor.has_value()}) put_varint(out, flag ? 1 : 0);
  if (successor) {
    out += successor->document.view();
    put_sized(out, successor->to);
    put_sized(out, successor->address);
  }
  if (has_history()) put_history(out, *this);
}

Result<void> Custody::decode(ByteReader& in) {
  const auto text = [&in] { return std::string(in.sized()); };
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    changes.push_back({in.varint(), take_millis(in), text(), text(), text(), in.varint() != 0});
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    gaps.push_back({{in.varint(), in.varint(), take_digest(in)}, take_millis(in), in.u32(), Hash::from(in.sized())});
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    Keyholder& holder = keyholders[text()];
    holder = {take_millis(in), take_backup(in), take_backup(in)};
  }
  if (in.varint() != 0) return outdated_snapshot();
  checks_rollback = in.varint() != 0;
  is_stopped = in.varint() != 0;
  if (in.varint() != 0) successor = {take_digest(in), text(), text()};
  if (in.ok() && !in.done()) take_history(in, *this);
  if (empty() || (is_stopped && !successor)) in.fail();
  if (in.ok() && has_history() && holders.empty()) return outdated_snapshot();
  return {};
}

tl::unexpected<Error> outdated_snapshot() {
  return fail(Code::corrupt, "ledger.snapshot.outdated", "",
              "an earlier release wrote this snapshot without the history of custody, so the log is replayed");
}

Result<void> Ledger::State::restore_first_trustee() {
  Custody replayed;
  agreement::PlanPtr before;
  for (const Adoption& adoption : adoptions) {
    agreement::PlanPtr next = plan;
    if (adoption.document != plan->hash) {
      HF_TRY(const Note note, read_version(documents, adoption.document));
      HF_TRY(next, agreement::compile_signing_terms(note.text));
    }
    replayed.adopt(before.get(), *next, revision, 0, adoption.at);
    before = std::move(next);
  }
  if (replayed.has_history()) return outdated_snapshot();
  custody.holders = std::move(replayed.holders);
  return {};
}

}  // namespace holdfast::ledger
