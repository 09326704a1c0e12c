// Legal holds. Before a subject's key is destroyed, the records that must be kept are copied to a new locker with a new
// key. References that must be kept stay in their owners' records: the hold takes over only the secrets that open them.
// A hold ends as a subject does, by an erasure.
#include <algorithm>

#include "base/hash.h"
#include "vault/lifecycle/hold_copies.h"
#include "vault/records/appender.h"

namespace holdfast::vault {
namespace {

Bytes encode_hold(const StoredHold& stored) {
  Bytes out(stored.subject_locker.view());
  put_u32(out, stored.hold.collection);
  put_u64(out, stored.hold.records);
  put_sized(out, stored.hold.id);
  put_sized(out, stored.hold.subject_id);
  for (const auto& [field, secret] : stored.secrets) {
    put_u32(out, field);
    out.append(secret.view());
  }
  return out;
}

Bytes seal_hold(const Key256& key, const StoredHold& stored) {
  Bytes plaintext = encode_hold(stored);
  Bytes out = seal_answer(key, stored.hold.locker, kHoldItem, stored.hold.until, plaintext);
  wipe(plaintext);
  return out;
}

/// The copy counts only the references, because a restore from it brings back nothing else.
Result<void> copy_hold(storage::Store& store, const Key256& key, const StoredHold& stored, bool has_own_records,
                       std::uint64_t references) {
  StoredHold copy{stored.hold, stored.subject_locker, {}};
  copy.hold.subject_id.clear();
  copy.hold.records = references;
  for (const auto& [field, secret] : stored.secrets) copy.secrets.emplace_back(field, secret.copy());
  return save_hold_copy(store, stored.hold.locker, {has_own_records, references > 0 ? seal_hold(key, copy) : Bytes()});
}

}  // namespace

LockerId Vault::Impl::locker_of(std::string_view subject_id) const {
  LockerId out = LockerId::from(hmac_sha256(locator_key.view(), subject_id).view().substr(0, LockerId::kSize))
                     .value_or(LockerId());
  if (is_hold_id(subject_id)) std::ranges::copy(kHoldLockerSuffix, out.bytes.end() - kHoldLockerSuffix.size());
  return out;
}

std::string Vault::Impl::hold_id(const Pseudonym& subject, CollectionId collection) const {
  Bytes message = "legal hold of " + Bytes(subject.view());
  put_u32(message, collection);
  return std::string(kHoldIdPrefix) + to_hex(hmac_sha256(index_key.view(), message).view().substr(0, 16));
}

Result<std::optional<StoredHold>> Vault::Impl::stored_hold(const Subject& hold, const Draft* draft) const {
  HF_TRY(const auto item,
         draft ? load(*draft, kHoldItem) : store.get(storage::Shelf::records, hold.locker(), kHoldItem));
  if (!item) return std::optional<StoredHold>();
  StoredHold out{{{}, hold.locker(), hold.pseudonym(), 0, {}}, {}, {}};
  HF_TRY(out.hold.until, read_answer_created(hold.locker(), kHoldItem, *item));
  HF_TRY(Bytes plaintext, unseal_answer(hold.key_, hold.locker(), kHoldItem, *item));
  ByteReader in(plaintext);
  out.subject_locker = LockerId::from(in.take(LockerId::kSize)).value_or(LockerId());
  out.hold.collection = in.u32();
  out.hold.records = in.u64();
  out.hold.id = in.sized();
  out.hold.subject_id = in.sized();
  while (in.left() > Key256::kSize) {
    const FieldTag field = in.u32();
    if (auto secret = Key256::from(in.take(Key256::kSize))) out.secrets.emplace_back(field, *std::move(secret));
  }
  wipe(plaintext);
  return std::optional(std::move(out));
}

Result<std::optional<StoredHold>> Vault::Impl::find_hold(const Pseudonym& subject, CollectionId collection) const {
  const auto hold = open(locker_of(hold_id(subject, collection)));
  if (!hold && !is_unknown(hold.error())) return std::unexpected<Error>(hold.error());
  return hold ? stored_hold(*hold) : std::optional<StoredHold>();
}

Result<Hold> Lifecycle::read_hold(const Subject& hold) const {
  HF_TRY(auto stored, impl_->stored_hold(hold));
  if (!stored || stored->hold.until <= impl_->clock.now()) return unknown_subject();
  return std::move(stored->hold);
}

Result<std::uint64_t> Vault::Impl::count_kept_references(const Erasure& erasure, const HoldRule& rule) const {
  std::uint64_t out = 0;
  if (rule.kept_references.empty()) return out;
  const auto is_kept = [&](const Referenced& each) {
    return each.pseudonym == erasure.pseudonym && each.on_erasure == OnErasure::keep &&
           std::ranges::count(rule.kept_references, each.field) > 0;
  };
  const Bytes prefix = record_entries::pointer_prefix(index_key, erasure.locker, rule.retention.collection);
  HF_CHECK(visit_entries(prefix, [&](const storage::Item&, const record_entries::EntryPayload& entry) -> Result<bool> {
    const bool is_own = entry.locker == erasure.locker;
    if (!is_own && entry.deposited > expired_until(rule.retention.keep) &&
        std::ranges::any_of(entry.referenced, is_kept))
      ++out;
    return true;
  }));
  return out;
}

Result<void> Vault::Impl::fill_hold(Draft& draft, const std::vector<KeptRecord>& records,
                                    CollectionId collection) const {
  const Subject& hold = draft.subject();
  Appender appender(*this, draft, collection);
  for (const auto& [key, deposited, opened] : records) {
    HF_TRY(const Bytes stored, seal_references(opened));
    HF_CHECK(note_entries(draft, {collection, key, deposited}, opened, nullptr, true));
    if (!key.empty()) {
      HF_CHECK(appender.add(key, deposited, stored));
      continue;
    }
    put(draft, record_item(collection),
        seal_record(hold.key_, hold.locker(), collection, {finished.version_floor + 1, deposited}, stored));
    HF_CHECK(keep_name(draft, collection));
  }
  return appender.finish();
}

Result<std::vector<KeptRecord>> Vault::Impl::records_to_keep(const Subject& subject, const Retention& retention) const {
  std::vector<KeptRecord> out;
  const UnixMillis expired = expired_until(retention.keep);
  HF_CHECK(visit_stored(subject, [&](const RecordName& name, std::uint64_t, const Record& stored) -> Result<bool> {
    if (name.collection != retention.collection || name.deposited <= expired) return true;
    HF_TRY(OpenedRecord opened, open_stored(name.collection, stored));
    opened.lost.clear();
    // The hold decides how long its records last. Their parent may be a record of the same person.
    opened.parent.reset();
    if (!opened.is_removed) out.push_back({Bytes(name.key), name.deposited, std::move(opened)});
    return true;
  }));
  return out;
}

Result<std::optional<Hold>> Lifecycle::place_hold(const Erasure& erasure, const HoldRule& rule,
                                                  const std::function<Result<void>(const Hold&)>& record) {
  const CollectionId collection = rule.retention.collection;
  if (is_hold_locker(erasure.locker)) return std::optional<Hold>();
  HF_TRY(auto placed, impl_->find_hold(erasure.pseudonym, collection));
  if (placed) return std::optional(std::move(placed->hold));
  const auto subject = impl_->open(erasure.locker);
  if (!subject && !is_unknown(subject.error())) return std::unexpected<Error>(subject.error());
  if (!subject || subject->pseudonym() != erasure.pseudonym) return std::optional<Hold>();
  HF_TRY(const auto records, impl_->records_to_keep(*subject, rule.retention));
  HF_TRY(const std::uint64_t references, impl_->count_kept_references(erasure, rule));
  if (records.empty() && references == 0) return std::optional<Hold>();

  StoredHold stored{
      {impl_->hold_id(erasure.pseudonym, collection), {}, {}, collection, {}, records.size() + references},
      erasure.locker,
      {}};
  stored.hold.locker = impl_->locker_of(stored.hold.id);
  stored.hold.until = impl_->clock.now() + std::chrono::milliseconds(rule.duration).count();
  HF_TRY(stored.hold.subject_id, impl_->id_in(*subject, collection));
  for (const FieldTag field : rule.kept_references)
    stored.secrets.emplace_back(field, Vault::Impl::reference_secret(*subject, collection, field));
  for (int tries = 0;; ++tries) {
    HF_TRY(Subject hold, [&] {
      const Gate::Pass pass(impl_->gate);
      return std::move(impl_->open_or_create({&stored.hold.locker, 1}).front());
    }());
    hold.id_ = stored.hold.id;
    stored.hold.pseudonym = hold.pseudonym();
    HF_TRY(Draft draft, Drafts(*impl_).begin(std::move(hold)));
    Vault::Impl::put(draft, Bytes(kHoldItem), seal_hold(draft.subject().key_, stored));
    HF_CHECK(impl_->fill_hold(draft, records, collection));
    if (tries == 0) HF_CHECK(record(stored.hold));
    HF_CHECK(copy_hold(impl_->store, draft.subject().key_, stored, !records.empty(), references));
    const auto committed = Drafts(*impl_).commit(std::move(draft));
    if (committed) return std::optional(std::move(stored.hold));
    if (!is_overtaken(committed.error()) || tries == 3) return std::unexpected<Error>(committed.error());
  }
}

Result<void> Vault::Impl::note_hold(const LockerId& locker, std::span<const Retention> rules, Sweep& sweep) const {
  const auto hold = open(locker);
  if (!hold) return is_unknown(hold.error()) ? Result<void>() : std::unexpected<Error>(hold.error());
  HF_TRY(auto stored, stored_hold(*hold));
  if (!stored) return {};
  const auto rule = std::ranges::find(rules, stored->hold.collection, &Retention::collection);
  if (rule != rules.end()) {
    HF_TRY(const bool has_records, holds_any(locker, *rule));
    const Bytes pointers = record_entries::pointer_prefix(index_key, stored->subject_locker, rule->collection);
    HF_TRY(const bool is_referenced, has_index_item(pointers));
    stored->hold.is_empty = !has_records && (stored->secrets.empty() || !is_referenced);
    // An earlier release placed its holds without a copy.
    HF_TRY(const auto copy, load_hold_copy(store, locker));
    const std::uint64_t references = is_referenced && !stored->secrets.empty() ? stored->hold.records : 0;
    if (!copy) HF_CHECK(copy_hold(store, hold->key_, *stored, has_records, references));
  }
  sweep.holds.push_back(std::move(stored->hold));
  return {};
}

}  // namespace holdfast::vault
