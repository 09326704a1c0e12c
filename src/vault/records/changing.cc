// Changes records that are stored already. Each keeps its place and its deposit time.
#include <algorithm>

#include "vault/records/chunks_back.h"

namespace holdfast::vault {
namespace {

/// True if the stored form agrees with what `schema` says of the references.
bool has_current_policies(const OpenedRecord& opened, const Schema* schema, CollectionId collection) {
  const CollectionSchema* const declared = schema ? schema->find(collection) : nullptr;
  return !declared || std::ranges::all_of(opened.links, [&](const Link& link) {
    const auto field = std::ranges::find(declared->references, link.stored.field, &ReferenceField::field);
    return field == declared->references.end() || field->on_erasure == link.stored.on_erasure;
  });
}

}  // namespace

Result<void> Vault::Impl::replace_row(Draft& draft, CollectionId collection, const LocatedRow& row, ByteView key,
                                      std::optional<ByteView> stored) const {
  HF_TRY(const Chunk rewritten, row.chunk.with(row.number, stored));
  HF_CHECK(put_chunk(draft, row.item_key, rewritten));
  if (stored) return {};
  if (row.item_key != chunk_item(collection, kTail)) {
    remove_from_directory(draft, collection, key, row.chunk.header().number);
    // This draft may have closed the chunk, and the store applies puts after deletes.
    std::erase_if(draft.change_.puts,
                  [&](const storage::Item& item) { return item.key == draft.change_.deletes.back(); });
    HF_CHECK(remove_fingerprint(draft, collection, key, row.chunk.header().number));
  }
  HF_TRY(const bool is_indexed, may_have_entries(draft, collection));
  if (is_indexed) note_removal(draft, {collection, key, row.deposited});
  return {};
}

Result<RowOutcome> Drafts::change_row(Draft& draft, const Retention& retention, ByteView key,
                                      const RowChange& change) const {
  HF_CHECK(check_row_key(key));
  const CollectionId collection = retention.collection;
  const auto unknown = [] {
    return fail(Code::not_found, "vault.record.unknown", "", "this subject has no record with this key");
  };
  // Each lookup needs these two items, and a draft often changes several rows.
  if (Vault::Impl::has_fetched(draft, head_item(collection))) {
    HF_CHECK(impl_->prefetch(draft, chunk_item(collection, kTail)));
    HF_TRY(const auto last, impl_->load_tail(draft.subject().locker(), &draft, collection));
    if (last && last->header.number > 0) HF_CHECK(impl_->prefetch(draft, fingerprints_item(collection)));
  }
  HF_TRY(const auto row,
         impl_->locate_row(draft.subject(), &draft, collection, key, {impl_->expired_until(retention.keep) + 1}));
  if (!row) return unknown();
  HF_TRY(const OpenedRecord held, impl_->open_stored(collection, row->stored, {&draft}));
  if (held.is_removed) return unknown();
  HF_TRY(std::optional<Record> changed, change(held.record));
  if (!changed) {
    HF_CHECK(impl_->require_linked_children(draft, {collection, key, row->deposited}));
    HF_CHECK(impl_->replace_row(draft, collection, *row, key, std::nullopt));
    return RowOutcome::removed;
  }
  if (*changed == held.record) return RowOutcome::unchanged;
  HF_CHECK(check_held_references(held, *changed));
  HF_TRY(const Bytes stored,
         impl_->prepare_record(draft, {collection, key, row->deposited}, *std::move(changed), &held, row->deposited));
  HF_CHECK(impl_->replace_row(draft, collection, *row, key, stored));
  return RowOutcome::replaced;
}

Result<void> Drafts::rewrite(Draft& draft, CollectionId collection,
                             const std::function<const Record&(const Record& held)>& change) const {
  const Subject& subject = draft.subject();
  // Returns the new stored form, or nothing if the record stays as it is.
  const auto rewritten = [&](const Vault::Impl::RecordName& name, Record stored) -> Result<std::optional<Bytes>> {
    HF_TRY(const OpenedRecord held, impl_->open_stored(collection, std::move(stored)));
    const Record& after = held.is_removed ? held.record : change(held.record);
    if (held.is_removed || (after == held.record && has_current_policies(held, draft.schema_.get(), collection)))
      return std::optional<Bytes>();
    HF_TRY(Bytes out, impl_->prepare_record(draft, name, after, &held, name.deposited));
    return std::optional(std::move(out));
  };
  const Bytes item_key = record_item(collection);
  HF_TRY(const auto value, impl_->load(draft, item_key));
  if (value) {
    HF_TRY(const StoredRecord stored, impl_->stored_record(subject, item_key, *value));
    HF_TRY(const auto after, rewritten({collection, {}, stored.deposited}, stored.record));
    if (after) {
      Bytes before;
      HF_CHECK(encode_record(stored.record, before));
      if (draft.lookups_) HF_CHECK(impl_->note_lookups(draft, collection, before, true, *after));
      Vault::Impl::put(
          draft, item_key,
          seal_record(subject.key_, subject.locker(), collection, {stored.version, stored.deposited}, *after));
    }
  }
  Vault::Impl::ChunksBack chunks(*impl_, subject, &draft, collection);
  while (true) {
    HF_TRY(const bool more, chunks.next());
    if (!more) return {};
    HF_TRY(const Chunk chunk, chunks.open());
    std::vector<std::optional<Bytes>> rows;
    for (RowReader row(chunk); row.next();) {
      Record stored;
      row.copy_to(stored);
      HF_TRY(rows.emplace_back(), rewritten({collection, row.key(), row.deposited()}, std::move(stored)));
    }
    if (std::ranges::none_of(rows, &std::optional<Bytes>::has_value)) continue;
    auto next = rows.cbegin();
    HF_TRY(const Chunk changed, chunk.changed([&next](ByteView record) {
      const std::optional<Bytes>& replacement = *next++;
      return replacement ? ByteView(*replacement) : record;
    }));
    HF_CHECK(Vault::Impl::put_chunk(draft, chunks.item_key(), changed));
  }
}

Result<void> Vault::Impl::repair_record(Draft& draft, const RecordName& name) const {
  const Subject& subject = draft.subject();
  HF_TRY(const auto held, open_named(subject, {&draft}, name));
  if (!held) return {};
  const bool is_held_parent =
      !held->can_have_children() && draft.schema_ && draft.schema_->has_children(name.collection);
  if (held->lost.empty() && !held->is_orphan && !is_held_parent) {
    HF_TRY(const auto link, link_parent(draft, name, held->record, &*held));
    if (link == held->parent) return {};
  }
  std::optional<Bytes> stored;
  if (!held->is_removed) {
    HF_TRY(stored, prepare_record(draft, name, held->record, &*held, name.deposited));
  }
  if (!name.key.empty()) {
    HF_TRY(const auto row, locate_row(subject, &draft, name.collection, name.key, {name.deposited, name.deposited}));
    return row ? replace_row(draft, name.collection, *row, name.key, stored) : Result<void>();
  }
  if (stored) {
    const RecordHeader header{finished.version_floor + draft.change_.expected + 1, name.deposited};
    put(draft, record_item(name.collection),
        seal_record(subject.key_, subject.locker(), name.collection, header, *stored));
    return {};
  }
  draft.change_.deletes.push_back(record_item(name.collection));
  draft.change_.deletes.push_back(name_item(name.collection));
  end_lookups(draft, name.collection);
  note_removal(draft, name);
  return {};
}

}  // namespace holdfast::vault
