#include <algorithm>

#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

using storage::Shelf;

/// A deposit of what is there already is written anew once its retention would be off by this much.
std::chrono::milliseconds renewed_after(std::chrono::seconds keep) {
  return std::min<std::chrono::milliseconds>(std::chrono::hours(24), keep / 100);
}

bool meets(const Expect& expect, const std::optional<RecordHeader>& present) {
  switch (expect.kind) {
    case Expect::Kind::anything:
      return true;
    case Expect::Kind::absent:
      return !present;
    case Expect::Kind::version:
      return present && present->version == expect.version;
    case Expect::Kind::present:
      return present.has_value();
  }
  return false;
}

/// How many fields of one record another does not have. Fields stand in the order of their tags.
std::uint64_t count_dropped(ByteView before, ByteView after) {
  std::uint64_t dropped = 0;
  FieldReader earlier(before), later(after);
  bool more = later.next();
  while (earlier.next()) {
    while (more && later.tag() < earlier.tag()) more = later.next();
    if (!more || later.tag() != earlier.tag()) ++dropped;
  }
  return dropped;
}

}  // namespace

std::unexpected<Error> stale_draft() {
  return fail(Code::conflict, "vault.draft.stale", "", "another change to this subject came first; try again", 0);
}

std::unexpected<Error> wrong_version() {
  return fail(Code::conflict, "vault.record.version", "",
              "the record is not at the expected version; read it again before you retry");
}

std::size_t Draft::size_bytes() const {
  std::size_t out = 0;
  for (const storage::Item& item : change_.puts) out += item.key.size() + item.value.size();
  for (const auto& [prefix, record] : indexed_) {
    for (const IndexEntry& entry : record.entries) out += prefix.size() + entry.key.size() + entry.payload.size();
  }
  for (const auto& [key, value] : fetched_) out += value ? value->size() : 0;
  return out;
}

std::unexpected<Error> hold_closed() {
  return fail(Code::refused, "vault.hold.closed", "subject",
              "this id names a legal hold, whose records can be corrected or removed but not added to");
}

Draft Vault::Impl::new_draft(Subject subject, storage::Version version) const {
  Draft draft(std::move(subject));
  draft.change_.locker = draft.subject_.locker();
  draft.change_.expected = version;
  draft.lookups_ = lookup_state.current;
  draft.schema_ = schema_state.current;
  draft.orphan_scans_ = entry_state.orphan_scans;
  return draft;
}

Result<Draft> Drafts::begin(Subject subject) const {
  HF_TRY(const storage::Version version, impl_->store.version(Shelf::records, subject.locker()));
  return impl_->new_draft(std::move(subject), version);
}

std::vector<Result<Draft>> Vault::Impl::begin_drafts(std::vector<Result<Subject>> subjects,
                                                     const TargetsOf& targets_of) const {
  std::vector<storage::LockerRead> reads;
  reads.reserve(subjects.size());
  for (std::size_t i = 0; i < subjects.size(); ++i) {
    if (!subjects[i]) continue;
    std::vector<Bytes> item_keys;
    item_keys.reserve(4);
    for (const Target& target : targets_of(i)) {
      if (target.has_rows) item_keys.push_back(head_item(target.collection));
      // Most appends need only the head. On a remote store, a later read of the others would cost a round trip.
      if (target.has_rows && store.is_embedded()) continue;
      if (target.has_rows) item_keys.push_back(fingerprints_item(target.collection));
      item_keys.push_back(target.has_rows ? chunk_item(target.collection, kTail) : record_item(target.collection));
      item_keys.push_back(name_item(target.collection));
    }
    reads.push_back({subjects[i]->locker(), std::move(item_keys)});
  }
  auto contents = store.fetch(Shelf::records, reads);
  std::size_t next = 0;
  const auto draft_for = [&](Result<Subject>& opened) -> Result<Draft> {
    HF_TRY(Subject subject, std::move(opened));
    std::vector<Bytes> item_keys = std::move(reads[next].keys).value_or(std::vector<Bytes>());
    HF_TRY(storage::LockerContent content, std::move(contents[next++]));
    Draft draft = new_draft(std::move(subject), content.version);
    draft.fetched_.reserve(item_keys.size());
    for (Bytes& key : item_keys) {
      const auto item = std::ranges::find(content.items, key, &storage::Item::key);
      draft.fetched_.emplace_back(std::move(key),
                                  item == content.items.end() ? std::nullopt : std::optional(std::move(item->value)));
    }
    return draft;
  };
  std::vector<Result<Draft>> out;
  out.reserve(subjects.size());
  for (Result<Subject>& subject : subjects) out.push_back(draft_for(subject));
  return out;
}

std::vector<Result<Draft>> Drafts::begin(std::vector<Result<Subject>> subjects, const Target& target,
                                         std::span<const ByteView> records) const {
  HF_ASSERT(records.empty() || records.size() == subjects.size());
  auto out = impl_->begin_drafts(std::move(subjects), [&](std::size_t) { return std::span(&target, 1); });
  impl_->note_unindexed(out, target.collection, records);
  return out;
}

std::vector<Result<Draft>> Drafts::begin(std::span<const DraftRequest> requests) {
  std::vector<std::string_view> ids;
  ids.reserve(requests.size());
  for (const DraftRequest& request : requests) ids.push_back(request.subject_id);
  const auto may_create = [&](std::size_t i) { return requests[i].may_create && !is_hold_id(ids[i]); };
  return impl_->begin_drafts(impl_->open_all(ids, may_create),
                             [&](std::size_t i) { return std::span(requests[i].targets); });
}

Result<std::optional<Bytes>> Vault::Impl::load_stored(const Draft& draft, ByteView item_key) const {
  for (const auto& [key, value] : draft.fetched_) {
    if (key == item_key) return value;
  }
  if (draft.change_.expected == 0) return std::optional<Bytes>();
  return store.get(Shelf::records, draft.subject().locker(), item_key);
}

bool Vault::Impl::has_fetched(const Draft& draft, ByteView item_key) {
  return std::ranges::any_of(draft.fetched_, [&](const auto& item) { return item.first == item_key; });
}

Result<void> Vault::Impl::prefetch(Draft& draft, Bytes item_key) const {
  if (has_fetched(draft, item_key)) return {};
  HF_TRY(auto value, load_stored(draft, item_key));
  draft.fetched_.emplace_back(std::move(item_key), std::move(value));
  return {};
}

void Vault::Impl::put(Draft& draft, Bytes item_key, Bytes value) {
  for (storage::Item& item : draft.change_.puts) {
    if (item.key == item_key) {
      item.value = std::move(value);
      return;
    }
  }
  draft.change_.puts.push_back({std::move(item_key), std::move(value)});
}

Result<PutOutcome> Drafts::put(Draft& draft, const Retention& retention, const Record& record, Expect expect) const {
  Bytes plaintext;
  HF_CHECK(encode_record(record, plaintext));
  return put_encoded(draft, retention, plaintext, expect);
}

Result<PutOutcome> Drafts::put_encoded(Draft& draft, const Retention& retention, ByteView plaintext,
                                       Expect expect) const {
  HF_CHECK(check_encoded(plaintext));
  const Subject& subject = draft.subject();
  const Bytes item_key = record_item(retention.collection);
  HF_TRY(const auto stored, impl_->load(draft, item_key));
  std::optional<StoredRecord> earlier;
  std::optional<RecordHeader> present;
  OpenedRecord held;
  Bytes before, held_plaintext;  // in the stored form, and as it was deposited
  if (stored) {
    HF_TRY(earlier, impl_->stored_record(subject, item_key, *stored));
    HF_CHECK(encode_record(earlier->record, before));
    HF_TRY(held, impl_->open_stored(retention.collection, std::move(earlier->record)));
    HF_CHECK(encode_record(held.record, held_plaintext));
    // What is past its keep is not there any more for whoever reads, though no sweep has removed it.
    if (!held.is_removed && earlier->deposited > impl_->expired_until(retention.keep))
      present = {earlier->version, earlier->deposited};
  }
  if (expect.kind == Expect::Kind::absent && present) {
    return fail(Code::conflict, "vault.record.version", "",
                "a record already exists, and the request required that there be none");
  }
  if (!meets(expect, present)) return wrong_version();
  if (subject.is_hold() && !present) return hold_closed();

  const bool same = present && held_plaintext == plaintext;
  PutOutcome outcome{same      ? PutOutcome::Kind::unchanged
                     : present ? PutOutcome::Kind::replaced
                               : PutOutcome::Kind::created,
                     same ? present->version : impl_->finished.version_floor + draft.change_.expected + 1,
                     present && !same ? count_dropped(held_plaintext, plaintext) : 0};
  if (same && impl_->clock.now() - present->deposited < renewed_after(retention.keep).count()) {
    HF_CHECK(impl_->keep_name(draft, retention.collection));
    return outcome;
  }
  const UnixMillis now = subject.is_hold() ? present->deposited : impl_->stamp(draft, retention.collection);
  Bytes sealed_references;
  if ((draft.schema_ && draft.schema_->find(retention.collection)) || before != held_plaintext ||
      record_entries::holds_files(held.record)) {
    Record record;
    HF_CHECK(decode_record(plaintext, record));
    if (present) HF_CHECK(check_held_references(held, record));
    // An expired record has no claim on its unique values or its references.
    HF_TRY(sealed_references, impl_->prepare_record(draft, {retention.collection, {}, now}, std::move(record),
                                                    present ? &held : nullptr, present ? present->deposited : 0));
    if (earlier && !present && earlier->deposited != now)
      impl_->note_removal(draft, {retention.collection, {}, earlier->deposited});
    plaintext = sealed_references;
  }
  if (draft.lookups_ && !subject.is_hold())
    HF_CHECK(impl_->note_lookups(draft, retention.collection, before, present.has_value(), plaintext));
  HF_CHECK(impl_->keep_name(draft, retention.collection));
  Vault::Impl::put(
      draft, item_key,
      seal_record(subject.key_, subject.locker(), retention.collection, {outcome.version, now}, plaintext));
  return outcome;
}

std::vector<Result<void>> Vault::Impl::commit(std::vector<Draft> drafts, const storage::Summary* summary) {
  std::vector<Result<void>> out(drafts.size());
  std::vector<storage::LockerChange> changes;
  std::vector<std::size_t> of;  // of each change, its draft
  changes.reserve(drafts.size());
  of.reserve(drafts.size());
  const Gate::Pass pass(gate);
  const auto lookups = lookup_state.current.load();
  const auto schema = schema_state.current.load();
  for (std::size_t i = 0; i < drafts.size(); ++i) {
    if (drafts[i].empty() && !summary) continue;
    const Subject& subject = drafts[i].subject();
    if (is_erasing(subject.locker())) {
      out[i] = still_erasing(store);
      continue;
    }
    // Drawn up when people were found by other fields: the index would lack it.
    if (!still_stands(subject) || drafts[i].lookups_ != lookups || drafts[i].schema_ != schema ||
        !are_targets_alive(drafts[i]) || !are_parents_alive(drafts[i])) {
      out[i] = stale_draft();
      continue;
    }
    of.push_back(i);
  }
  std::optional<NamedLocks::Guard> unique, entries;
  if (lookups) {
    index_before(drafts, of, out, unique);
    std::erase_if(of, [&out](std::size_t i) { return !out[i]; });
  }
  std::vector<std::size_t> indexed;
  std::ranges::copy_if(of, std::back_inserter(indexed), [&](std::size_t i) { return !drafts[i].indexed_.empty(); });
  if (!indexed.empty()) {
    entries.emplace(entry_state.locks, entry_lock_names(drafts, indexed));
    write_new_entries(drafts, indexed, entries->slot(), out);
    for (auto* list : {&of, &indexed}) std::erase_if(*list, [&out](std::size_t i) { return !out[i]; });
  }
  for (const std::size_t i : of) changes.push_back(std::move(drafts[i].change_));
  if (changes.empty()) return out;
  const auto describe = [&](std::span<const std::size_t> among_changes) {
    std::vector<std::size_t> among_drafts(among_changes.size());
    std::ranges::transform(among_changes, among_drafts.begin(), [&](std::size_t n) { return of[n]; });
    return summary->describe(among_drafts);
  };
  auto applied = summary ? store.apply_with_summary(changes, {summary->locker, describe}) : store.apply(changes);
  std::vector<CommittedLookups> committed;
  for (std::size_t i = 0; i < applied.size(); ++i) {
    if (applied[i]) {
      if (drafts[of[i]].found_by_.empty()) continue;
      committed.push_back({drafts[of[i]].subject().locker(), *applied[i], std::move(drafts[of[i]].found_by_)});
      continue;
    }
    if (applied[i].error().code == Code::conflict) {
      out[of[i]] = stale_draft();
    } else {
      out[of[i]] = std::unexpected(std::move(applied[i]).error());
    }
  }
  unique.reset();
  if (entries) delete_old_entries(drafts, indexed, out);
  if (!committed.empty()) index_after(committed);
  return out;
}

std::vector<Result<void>> Drafts::commit(std::vector<Draft> drafts) {
  return impl_->commit(std::move(drafts), nullptr);
}

Result<void> Drafts::commit(Draft draft) {
  std::vector<Draft> one;
  one.push_back(std::move(draft));
  return std::move(commit(std::move(one)).front());
}

}  // namespace holdfast::vault
