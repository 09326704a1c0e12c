// Reads and writes a collection's last chunk, which consists of the tail and the head.
#include "vault/records/head.h"

#include <algorithm>
#include <array>

#include "vault/keys/cipher.h"
#include "vault/records/read_budget.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

constexpr std::size_t kChunksPerPage = 64;
/// One large row makes a chunk of up to 1 MiB.
constexpr std::size_t kPageBytes = 2u << 20;
constexpr int kSnapshotTriesMax = 4;

struct TailItems {
  std::optional<Bytes> tail, head;
  bool operator==(const TailItems&) const = default;
};

Result<TailItems> fetch_tail_items(const storage::Store& store, const LockerId& locker, CollectionId collection) {
  TailItems out;
  if (store.is_embedded()) {
    // In the other order, an erasure between the reads would look like a tail that never had a head.
    HF_TRY(out.head, store.get(storage::Shelf::records, locker, head_item(collection)));
    HF_TRY(out.tail, store.get(storage::Shelf::records, locker, chunk_item(collection, kTail)));
    return out;
  }
  const storage::LockerRead read{.locker = locker,
                                 .keys = std::vector{chunk_item(collection, kTail), head_item(collection)},
                                 .needs_version = false};
  HF_TRY(storage::LockerContent content, std::move(store.fetch(storage::Shelf::records, {&read, 1}).front()));
  for (storage::Item& item : content.items)
    (item.key.starts_with(storage::kHotItem) ? out.head : out.tail) = std::move(item.value);
  return out;
}

/// False if the items were read on different sides of a spill, or if one is damaged.
Result<bool> belong_together(const LockerId& locker, CollectionId collection, const TailItems& items) {
  if (!items.head) return true;
  HF_TRY(const HeadHeader header, read_head_header(locker, collection, *items.head));
  return items.tail && header.tail.id == tail_id(*items.tail);
}

Result<std::optional<StoredTail>> join_headers(const LockerId& locker, CollectionId collection, TailItems items) {
  if (!items.tail) return std::optional<StoredTail>();
  HF_TRY(ChunkHeader header, read_chunk_header(locker, chunk_item(collection, kTail), *items.tail));
  if (items.head) {
    HF_TRY(const HeadHeader head, read_head_header(locker, collection, *items.head));
    if (header.count == 0) header.first = head.rows.first;
    header.count += head.rows.count;
    header.last = std::max(header.last, head.rows.last);
  }
  return std::optional(StoredTail{header, *std::move(items.tail), std::move(items.head)});
}

bool is_full_page(const std::vector<storage::Item>& chunks) {
  std::size_t bytes = 0;
  for (const storage::Item& chunk : chunks) bytes += chunk.value.size();
  return chunks.size() == kChunksPerPage || bytes >= kPageBytes;
}

/// The head, and then a page of chunks. A remote store gets both reads at once, and can limit only the number of items.
std::vector<Result<storage::LockerContent>> fetch_page_items(const storage::Store& store,
                                                             const std::array<storage::LockerRead, 2>& reads) {
  if (!store.is_embedded()) return store.fetch(storage::Shelf::records, reads);
  auto out = store.fetch(storage::Shelf::records, std::span(reads).first(1));
  const storage::LockerRead& read = reads[1];
  storage::LockerContent page;
  std::size_t bytes = 0;
  const auto take = [&](ByteView key, ByteView value) {
    page.items.push_back({Bytes(key), Bytes(value)});
    bytes += value.size();
    return page.items.size() < read.limit && bytes < kPageBytes;
  };
  const Bytes from = read.after.empty() ? Bytes() : read.after + '\0';
  const Result<void> scanned = store.scan(storage::Shelf::records, read.locker, read.prefix, from, std::ref(take));
  if (scanned) out.emplace_back(std::move(page));
  if (!scanned) out.emplace_back(std::unexpected<Error>(scanned.error()));
  return out;
}

}  // namespace

Result<ChunkPage> fetch_chunk_page(const storage::Store& store, const LockerId& locker, CollectionId collection,
                                   ByteView after) {
  const std::array<storage::LockerRead, 2> reads{
      {{locker, std::vector{head_item(collection)}},
       {locker, std::nullopt, chunks_prefix(collection), kChunksPerPage, Bytes(after)}}};
  const Bytes tail_key = chunk_item(collection, kTail);
  TailItems before;
  for (int tries = 1;; ++tries) {
    auto fetched = fetch_page_items(store, reads);
    HF_TRY(storage::LockerContent head, std::move(fetched[0]));
    HF_TRY(storage::LockerContent chunks, std::move(fetched[1]));
    TailItems items;
    if (!head.items.empty()) items.head = std::move(head.items.front().value);
    if (!chunks.items.empty() && chunks.items.back().key == tail_key) {
      items.tail = std::move(chunks.items.back().value);
      chunks.items.pop_back();
    }
    if (!items.tail && is_full_page(chunks.items)) return ChunkPage{std::move(chunks.items), std::nullopt, true};
    HF_TRY(const bool is_usable, belong_together(locker, collection, items));
    if (!is_usable && items == before) return chunks_missing(locker, tail_key);
    // An embedded store reads a version before the items, and a remote one with them.
    HF_TRY(const storage::Version version,
           store.is_embedded() ? store.version(storage::Shelf::records, locker) : chunks.version);
    if (is_usable && (version == head.version || tries >= kSnapshotTriesMax)) {
      HF_TRY(auto last, join_headers(locker, collection, std::move(items)));
      return ChunkPage{std::move(chunks.items), std::move(last)};
    }
    before = std::move(items);
  }
}

Result<std::optional<StoredTail>> Vault::Impl::load_tail(const LockerId& locker, const Draft* draft,
                                                         CollectionId collection) const {
  const Bytes head_key = head_item(collection);
  const bool is_drafted = draft && std::ranges::count(draft->change_.puts, head_key, &storage::Item::key) > 0;
  if (is_drafted || (draft && has_fetched(*draft, head_key))) {
    TailItems items;
    HF_TRY(items.head, load(*draft, head_key));
    HF_TRY(items.tail, load(*draft, chunk_item(collection, kTail)));
    HF_TRY(bool is_usable, belong_together(locker, collection, items));
    // A draft that another writer's spill has overtaken fails at its commit. Until then, it must see its own rows.
    if (!is_usable && is_drafted) {
      HF_TRY(const storage::Version version, store.version(storage::Shelf::records, locker));
      is_usable = version != draft->change_.expected;
    }
    if (is_usable) return join_headers(locker, collection, std::move(items));
  }
  for (TailItems before;;) {
    HF_TRY(TailItems items, fetch_tail_items(store, locker, collection));
    HF_TRY(const bool is_usable, belong_together(locker, collection, items));
    if (is_usable) return join_headers(locker, collection, std::move(items));
    if (items == before) return chunks_missing(locker, chunk_item(collection, kTail));
    before = std::move(items);
  }
}

Result<Head> Vault::Impl::open_head(const Subject& subject, CollectionId collection, ByteView value) const {
  return judged(subject, unseal_head(subject.key_, subject.locker(), collection, value));
}

Result<Chunk> Vault::Impl::open_with_head(const Subject& subject, ByteView item_key, ByteView value,
                                          const std::optional<Bytes>& head) const {
  HF_CHECK(ReadBudget::spend());
  const CipherScope ciphers;
  HF_TRY(Chunk chunk, open_chunk(subject, item_key, value));
  if (!head) return chunk;
  HF_TRY(const Head opened, open_head(subject, collection_of(item_key), *head));
  if (!chunk.extend(opened.rows)) return rows_malformed(subject.locker(), chunk);
  return chunk;
}

Result<void> Vault::Impl::put_chunk(Draft& draft, Bytes item_key, const Chunk& chunk, bool has_name) {
  const Subject& subject = draft.subject();
  const CollectionId collection = collection_of(item_key);
  Bytes sealed = seal_chunk(subject.key_, subject.locker(), collection, chunk);
  if (sealed.size() > storage::kItemBytesMax) {
    return fail(Code::invalid, "vault.record.large", "",
                "this record would make the chunk that stores it and its neighbouring records too large");
  }
  // The head is emptied rather than deleted. A reader could not tell a deleted head from one that never existed.
  if (item_key == chunk_item(collection, kTail)) {
    put(draft, head_item(collection),
        seal_head(subject.key_, subject.locker(), collection,
                  {chunk.continuation(), {tail_id(sealed), chunk.full(), has_name}}));
  }
  put(draft, std::move(item_key), std::move(sealed));
  return {};
}

}  // namespace holdfast::vault
