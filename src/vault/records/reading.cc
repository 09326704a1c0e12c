#include <map>

#include "vault/records/read_budget.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

using storage::Shelf;

/// A scan of a very large locker is no snapshot on every engine, so a gap counts as damage only if it is seen again.
std::unexpected<Error> confirm_gap(const storage::Store& store, const LockerId& locker, ByteView prefix,
                                  ByteView gap_at) {
  std::optional<std::uint32_t> before;
  bool is_whole = true;
  const auto scanned = store.scan(Shelf::records, locker, prefix, {}, [&](ByteView item_key, ByteView value) {
    const auto header = read_chunk_header(locker, item_key, value);
    is_whole = header && (!before || header->number == *before + 1);
    if (is_whole) before = header->number;
    return is_whole;
  });
  if (!scanned) return std::unexpected<Error>(scanned.error());
  if (!is_whole) return chunks_missing(locker, gap_at);
  return fail(Code::unavailable, "vault.rows.changed", "",
              "this subject's rows changed while they were read; try again", 1);
}

}  // namespace

std::unexpected<Error> chunks_missing(const LockerId& locker, ByteView item_key) {
  return fail(Code::corrupt, "vault.chunk.gap", place(locker, item_key),
              "stored rows are missing or duplicated; restore them from a backup");
}

std::unexpected<Error> rows_malformed(const LockerId& locker, const Chunk& chunk) {
  return fail(Code::corrupt, "vault.chunk.malformed",
              "locker " + to_hex(locker.view()) + ", chunk " + std::to_string(chunk.header().number),
              "stored rows are malformed; restore them from a backup");
}

std::unexpected<Error> unknown_record() {
  return fail(Code::not_found, "vault.record.unknown", "", "this subject has no record in this collection");
}

Result<bool> Vault::Impl::visit_opened(CollectionId collection, const StoredRow& stored,
                                       const RowVisitor& visit) const {
  if (!has_envelope(stored.record)) return visit(stored);
  HF_CHECK(ReadBudget::spend());
  HF_TRY(const OpenedRecord opened, open_stored(collection, stored.record));
  const std::vector<Referenced> referenced = opened.referenced();
  return opened.is_removed || visit({stored.key, stored.deposited, opened.record, referenced});
}

/// Hands out a chunk's rows that were deposited after `expired`; false when the visitor wants no more.
Result<bool> Vault::Impl::visit_rows(const LockerId& locker, CollectionId collection, const Chunk& chunk,
                                     UnixMillis expired, Record& record, const RowVisitor& visit) const {
  RowReader row(chunk);
  while (row.next()) {
    if (row.deposited() <= expired) continue;
    row.copy_to(record);
    HF_TRY(const bool more, visit_opened(collection, {row.key(), row.deposited(), record}, visit));
    if (!more) return false;
  }
  if (row.ok()) return true;
  return rows_malformed(locker, chunk);
}

Result<StoredRecord> Vault::Impl::stored_record(const Subject& subject, ByteView item_key, ByteView value) const {
  HF_CHECK(ReadBudget::spend());
  const LockerId& locker = subject.locker();
  HF_TRY(const RecordHeader header, read_record_header(locker, item_key, value));
  HF_TRY(const Bytes plaintext, open_record(subject, item_key, value));
  StoredRecord out{header.version, header.deposited, {}};
  if (auto decoded = decode_record(plaintext, out.record); !decoded) {
    decoded.error().where = place(locker, item_key);
    return std::unexpected(std::move(decoded).error());
  }
  return out;
}

Result<void> Vault::Impl::chunks(const Subject& subject, const Draft* draft, CollectionId collection,
                                 const std::function<Result<bool>(const Chunk&)>& visit) const {
  const Bytes prefix = chunks_prefix(collection), tail = chunk_item(collection, kTail);
  std::optional<std::uint32_t> before;
  const auto take = [&](ByteView item_key, ByteView value, const std::optional<Bytes>& head = {}) -> Result<bool> {
    HF_TRY(const Chunk chunk, open_with_head(subject, item_key, value, head));
    if (before && chunk.header().number != *before + 1) return confirm_gap(store, subject.locker(), prefix, item_key);
    before = chunk.header().number;
    return visit(chunk);
  };
  HF_TRY(auto last, draft ? load_tail(subject.locker(), draft, collection) : std::optional<StoredTail>());
  // Chunks that another writer has closed since would repeat the rows of a draft's last chunk.
  const Bytes end = draft ? chunk_item(collection, last ? last->header.number : 0) : tail;
  std::map<ByteView, ByteView> drafted;  // the full chunks, in the order of their numbers
  for (std::size_t i = 0; draft != nullptr && i < draft->change_.puts.size(); ++i) {
    const storage::Item& item = draft->change_.puts[i];
    if (item.key.starts_with(prefix) && item.key != tail) drafted[item.key] = item.value;
  }
  Bytes after;
  for (bool has_more = end != chunk_item(collection, 0); has_more;) {
    HF_TRY(ChunkPage page, fetch_chunk_page(store, subject.locker(), collection, after));
    has_more = page.has_more;
    if (has_more) after = page.full.back().key;
    if (!draft) last = std::move(page.last);
    for (const auto& [item_key, value] : page.full) {
      if (item_key >= end) break;
      const auto changed = drafted.extract(item_key);
      HF_TRY(const bool goes_on, take(item_key, changed ? changed.mapped() : ByteView(value)));
      if (!goes_on) return {};
    }
  }
  for (const auto& [item_key, value] : drafted) {
    HF_TRY(const bool goes_on, take(item_key, value));
    if (!goes_on) return {};
  }
  if (last) HF_CHECK(take(tail, last->tail, last->head));
  return {};
}

Result<StoredRecord> Vault::Impl::kept_record(const Subject& subject, const Retention& retention, ByteView item_key,
                                              const std::optional<Bytes>& value) const {
  if (!value) return unknown_record();
  HF_TRY(StoredRecord stored, stored_record(subject, item_key, *value));
  if (stored.deposited <= expired_until(retention.keep)) return unknown_record();
  if (!has_envelope(stored.record)) return stored;
  HF_TRY(OpenedRecord opened, open_stored(retention.collection, std::move(stored.record)));
  if (opened.is_removed) return unknown_record();
  stored.referenced = opened.referenced();
  stored.record = std::move(opened.record);
  return stored;
}

Result<StoredRecord> Records::read(const Subject& subject, const Retention& retention) const {
  const Bytes item_key = record_item(retention.collection);
  HF_TRY(const auto value, impl_->store.get(Shelf::records, subject.locker(), item_key));
  return impl_->kept_record(subject, retention, item_key, value);
}

Result<StoredRecord> Drafts::read(const Draft& draft, const Retention& retention) const {
  const Bytes item_key = record_item(retention.collection);
  HF_TRY(const auto value, impl_->load(draft, item_key));
  return impl_->kept_record(draft.subject(), retention, item_key, value);
}

Result<void> Records::read_rows(const Subject& subject, const Retention& retention, const RowVisitor& visit) const {
  const UnixMillis expired = impl_->expired_until(retention.keep);
  Record record;
  return impl_->chunks(subject, nullptr, retention.collection, [&](const Chunk& chunk) {
    return impl_->visit_rows(subject.locker(), retention.collection, chunk, expired, record, visit);
  });
}

Result<void> Vault::Impl::visit_stored(const Subject& subject, const StoredVisitor& visit) const {
  const storage::LockerRead singles{subject.locker(), std::nullopt, "r"};
  HF_TRY(const storage::LockerContent content, std::move(store.fetch(Shelf::records, {&singles, 1}).front()));
  for (const auto& [item_key, value] : content.items) {
    HF_TRY(const StoredRecord stored, stored_record(subject, item_key, value));
    HF_TRY(const bool more, visit({collection_of(item_key), {}, stored.deposited}, stored.version, stored.record));
    if (!more) return {};
  }
  // From collection to collection: the first chunk of each says where the next one starts.
  Record record;
  Bytes from;
  for (bool more = true; more;) {
    std::optional<CollectionId> collection;
    HF_CHECK(store.scan(Shelf::records, subject.locker(), "c", from, [&](ByteView item_key, ByteView) {
      collection = collection_of(item_key);
      return false;
    }));
    if (!collection) break;
    HF_CHECK(chunks(subject, nullptr, *collection, [&](const Chunk& chunk) -> Result<bool> {
      RowReader row(chunk);
      while (more && row.next()) {
        row.copy_to(record);
        HF_TRY(more, visit({*collection, row.key(), row.deposited()}, 0, record));
      }
      if (!row.ok()) return rows_malformed(subject.locker(), chunk);
      return more;
    }));
    from = chunk_item(*collection, kTail) + '\0';
  }
  return {};
}

Result<void> Records::read_all(const Subject& subject,
                               const std::function<bool(CollectionId, const StoredRecord&)>& visit_record,
                               const std::function<bool(CollectionId, const StoredRow&)>& visit_row) const {
  return impl_->visit_stored(
      subject, [&](const Vault::Impl::RecordName& name, std::uint64_t version, const Record& stored) {
        const auto visit = [&](const StoredRow& row) {
          if (!name.key.empty()) return visit_row(name.collection, row);
          return visit_record(name.collection,
                              {version, row.deposited, row.record, {row.referenced.begin(), row.referenced.end()}});
        };
        return impl_->visit_opened(name.collection, {name.key, name.deposited, stored}, std::cref(visit));
      });
}

Result<std::optional<Bytes>> Vault::Impl::load(const Draft& draft, ByteView item_key) const {
  for (const storage::Item& item : draft.change_.puts) {
    if (item.key == item_key) return std::optional(item.value);
  }
  return load_stored(draft, item_key);
}

}  // namespace holdfast::vault
