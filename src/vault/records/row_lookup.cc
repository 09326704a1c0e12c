// Finds a row by its key without scanning the subject's rows.
//
// Each chunk records the largest key up to its end. A row whose key was above all earlier chunks' keys is therefore
// found by a binary search, and ascending keys need nothing else. Every other row of a full chunk has a directory item.
// Full chunks of an earlier release have none, and are searched one by one until a sweep has added them.
#include <algorithm>

#include "base/hash.h"
#include "vault/records/chunks_back.h"

namespace holdfast::vault {
namespace {

/// One sweep adds at most this many of a subject's chunks to the directory, which bounds its draft.
constexpr std::uint32_t kChunksPerExtension = 4096;
/// Opening this many full chunks costs less than a seek in the directory.
constexpr std::uint32_t kChunksWithoutDirectory = 2;

Bytes directory_prefix(const Key256& subject_key, CollectionId collection, ByteView key) {
  const Bytes prefix = item_of('k', collection);
  return prefix +
         Bytes(hmac_sha256(subject_key.view(), "holdfast vault row key" + prefix + Bytes(key)).view().substr(0, 8));
}

Bytes directory_item(const Key256& subject_key, CollectionId collection, ByteView key, std::uint32_t chunk) {
  Bytes out = directory_prefix(subject_key, collection, key);
  put_u32(out, chunk);
  return out;
}

std::uint32_t size_in(const std::optional<Bytes>& item) { return item ? ByteReader(*item).u32() : 0; }

Result<std::optional<LocatedRow>> row_in(const LockerId& locker, const Bytes& item_key, Chunk chunk, ByteView key,
                                         DepositSpan span) {
  if (!chunk.covers(key, key)) return std::optional<LocatedRow>();
  RowReader row(chunk);
  for (std::uint32_t number = 0; row.next(); ++number) {
    if (row.key() != key || row.deposited() < span.first || row.deposited() > span.last) continue;
    Record stored;
    row.copy_to(stored);
    const UnixMillis deposited = row.deposited();
    return std::optional(LocatedRow{item_key, std::move(chunk), number, deposited, std::move(stored)});
  }
  if (!row.ok()) return rows_malformed(locker, chunk);
  return std::optional<LocatedRow>();
}

}  // namespace

Result<std::optional<LocatedRow>> Vault::Impl::locate_row(const Subject& subject, const Draft* draft,
                                                          CollectionId collection, ByteView key,
                                                          DepositSpan span) const {
  ChunksBack chunks(*this, subject, draft, collection);
  std::optional<LocatedRow> found;
  bool is_above = false;    // the key is above all keys up to the chunk that was searched last
  bool is_covered = false;  // the key is between the smallest and the largest key of that chunk
  const auto search = [&]() -> Result<void> {
    HF_TRY(Chunk chunk, chunks.open());
    is_above = key_less(chunk.running_max(), key);
    is_covered = chunk.covers(key, key);
    HF_TRY(found, row_in(subject.locker(), chunks.item_key(), std::move(chunk), key, span));
    return {};
  };
  HF_TRY(const bool any, chunks.next());
  if (any) HF_CHECK(search());
  if (!any || found || is_above || chunks.header().number == 0) return found;
  HF_TRY(const bool may_exist, draft ? may_be_in_full_chunks(*draft, collection, chunks.header().number, key) : true);
  if (!may_exist) return found;
  // A random key is nearly always below the oldest chunk's largest key, which ends the binary search at once.
  bool tries_oldest = is_covered;

  // Chunks that a draft has filled count as not covered, because the directory is read from the store.
  HF_TRY(const std::uint32_t covered,
         chunks.header().number <= kChunksWithoutDirectory ? 0 : directory_size(subject, nullptr, collection));
  while (chunks.header().number > covered) {
    HF_TRY(const bool more, chunks.next());
    if (!more || chunks.header().last < span.first) return found;
    HF_CHECK(search());
    if (found || is_above) return found;
  }
  std::uint32_t end = chunks.header().number;
  if (end == 0) return found;
  std::vector<std::uint32_t> listed;
  HF_CHECK(store.scan(storage::Shelf::records, subject.locker(), directory_prefix(subject.key_, collection, key), {},
                      [&](ByteView item, ByteView) {
                        listed.push_back(ByteReader(item.substr(item.size() - 4)).u32());
                        return true;
                      }));
  for (const std::uint32_t number : listed) {
    HF_TRY(const bool there, chunks.go_to(number));
    if (there) HF_CHECK(search());
    if (found) return found;
  }
  for (std::uint32_t begin = 0; begin < end && !found;) {
    const std::uint32_t middle = tries_oldest ? begin : begin + (end - begin) / 2;
    HF_TRY(const bool there, chunks.go_to(middle));
    if (!there) {
      HF_TRY(const auto oldest, chunks.oldest_number());
      if (oldest && *oldest < middle) return chunks_missing(subject.locker(), chunk_item(collection, middle));
      begin = std::max(middle + 1, oldest.value_or(end));  // The older chunks have expired.
      continue;
    }
    HF_CHECK(search());
    tries_oldest = false;
    (is_above ? begin : end) = is_above ? middle + 1 : middle;
  }
  return found;
}

Result<StoredRecord> Vault::Impl::kept_row(const Subject& subject, const Draft* draft, const Retention& retention,
                                           ByteView key) const {
  HF_CHECK(check_row_key(key));
  HF_TRY(auto row, locate_row(subject, draft, retention.collection, key, {expired_until(retention.keep) + 1}));
  if (!row) return unknown_record();
  HF_TRY(OpenedRecord opened, open_stored(retention.collection, std::move(row->stored), {draft}));
  if (opened.is_removed) return unknown_record();
  const std::uint64_t version = Records::row_version(subject, retention.collection, key, row->deposited, opened.record);
  auto referenced = opened.referenced();
  return StoredRecord{version, row->deposited, std::move(opened.record), std::move(referenced)};
}

Result<StoredRecord> Records::read_row(const Subject& subject, const Retention& retention, ByteView key) const {
  return impl_->kept_row(subject, nullptr, retention, key);
}

Result<StoredRecord> Drafts::read_row(const Draft& draft, const Retention& retention, ByteView key) const {
  return impl_->kept_row(draft.subject(), &draft, retention, key);
}

std::uint64_t Records::row_version(const Subject& subject, CollectionId collection, ByteView key, UnixMillis deposited,
                                   const Record& record) {
  Bytes message;
  message.reserve(256);
  message = "holdfast vault row version";
  put_u32(message, collection);
  put_sized(message, key);
  put_u64(message, static_cast<std::uint64_t>(deposited));
  for (const FieldValue& field : record.values) {
    put_u32(message, field.tag);
    put_sized(message, field.value);
  }
  const Hash hash = hmac_sha256(subject.key_.view(), message);
  return (ByteReader(hash.view()).u64() >> 12) + 1;
}

// ---- The directory

Result<std::uint32_t> Vault::Impl::directory_size(const Subject& subject, const Draft* draft,
                                                  CollectionId collection) const {
  const Bytes item_key = item_of('d', collection);
  HF_TRY(const auto item,
         draft ? load(*draft, item_key) : store.get(storage::Shelf::records, subject.locker(), item_key));
  return size_in(item);
}

Result<void> Vault::Impl::add_to_directory(Draft& draft, CollectionId collection, const Chunk& chunk,
                                           ByteView lower_max, UnixMillis expired) {
  const std::uint32_t number = chunk.header().number;
  if (!lower_max.empty() && chunk.covers({}, lower_max)) {
    RowReader row(chunk);
    while (row.next()) {
      if (key_less(lower_max, row.key()) || row.deposited() <= expired) continue;
      draft.change_.puts.push_back({directory_item(draft.subject().key_, collection, row.key(), number), {}});
    }
    if (!row.ok()) return rows_malformed(draft.subject().locker(), chunk);
  }
  Bytes size;
  put_u32(size, number + 1);
  put(draft, item_of('d', collection), std::move(size));
  return {};
}

void Vault::Impl::remove_from_directory(Draft& draft, CollectionId collection, ByteView key, std::uint32_t chunk) {
  draft.change_.deletes.push_back(directory_item(draft.subject().key_, collection, key, chunk));
}

void Vault::Impl::drop_directory(Draft& draft, CollectionId collection) {
  draft.change_.deletes.push_back(item_of('d', collection));
}

Result<bool> Vault::Impl::has_directory_items(const LockerId& locker, CollectionId collection) const {
  const storage::LockerRead read{locker, std::nullopt, item_of('k', collection), 1};
  HF_TRY(const storage::LockerContent content, std::move(store.fetch(storage::Shelf::records, {&read, 1}).front()));
  return !content.items.empty();
}

Result<bool> Vault::Impl::is_directory_behind(const LockerId& locker, CollectionId collection) const {
  const Bytes tail_key = chunk_item(collection, kTail);
  HF_TRY(const auto tail, store.get(storage::Shelf::records, locker, tail_key));
  if (!tail) return false;
  HF_TRY(const ChunkHeader header, read_chunk_header(locker, tail_key, *tail));
  HF_TRY(const auto size, store.get(storage::Shelf::records, locker, item_of('d', collection)));
  return size_in(size) < header.number;
}

Result<void> Vault::Impl::extend_directory(Draft& draft, CollectionId collection, UnixMillis expired) const {
  HF_TRY(const bool is_behind, is_directory_behind(draft.subject().locker(), collection));
  if (!is_behind) return {};
  ChunksBack chunks(*this, draft.subject(), nullptr, collection);
  HF_TRY(const auto oldest, chunks.oldest_number());
  HF_TRY(const std::uint32_t covered, directory_size(draft.subject(), nullptr, collection));
  const std::uint32_t first = std::max(covered, oldest.value_or(0));
  Bytes size, lower_max;
  put_u32(size, first);
  put(draft, item_of('d', collection), std::move(size));
  // The pass starts one chunk early, for that chunk's largest key.
  for (std::uint32_t number = first - std::min(first, 1u); number < first + kChunksPerExtension; ++number) {
    HF_TRY(const bool there, chunks.go_to(number));
    if (!there && number >= first) break;
    if (!there) continue;
    HF_TRY(const Chunk chunk, chunks.open());
    if (number >= first) HF_CHECK(add_to_directory(draft, collection, chunk, lower_max, expired));
    lower_max = chunk.running_max();
  }
  return {};
}

}  // namespace holdfast::vault
