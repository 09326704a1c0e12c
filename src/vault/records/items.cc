#include "vault/records/items.h"

#include "base/hash.h"
#include "storage/store.h"
#include "vault/keys/cipher.h"

namespace holdfast::vault {
namespace {

constexpr char kFormat = 1;
constexpr std::size_t kRecordHeaderBytes = 1 + 8 + 8;
constexpr std::size_t kChunkHeaderBytes = 1 + 4 + 4 + 8 + 8;
constexpr std::size_t kHeadHeaderBytes = kChunkHeaderBytes + 8 + 1 + 1;
constexpr std::size_t kAnswerHeaderBytes = 1 + 8;

Bytes associated(const LockerId& locker, ByteView item_key, ByteView header) {
  Bytes out;
  out.reserve(LockerId::kSize + item_key.size() + header.size());
  // Sizes are fixed by the item key's first letter, so nothing needs a length before it.
  return out.append(locker.view()).append(item_key).append(header);
}

Bytes seal_item(const Key256& key, const LockerId& locker, ByteView item_key, ByteView header, ByteView plaintext) {
  Bytes out;
  out.reserve(header.size() + plaintext.size() + kSealBytes);
  out.append(header);
  seal(key, associated(locker, item_key, header), plaintext, out);
  return out;
}

Result<Bytes> unseal_item(const Key256& key, const LockerId& locker, ByteView item_key, std::size_t header_bytes,
                          ByteView value) {
  Bytes out;
  if (value.size() < header_bytes ||
      !unseal(key, associated(locker, item_key, value.substr(0, header_bytes)), value.substr(header_bytes), out)) {
    return fail(Code::corrupt, "vault.sealed.damaged", place(locker, item_key),
                "a stored value is damaged or misplaced; restore it from a backup");
  }
  return out;
}

std::unexpected<Error> no_header(const LockerId& locker, ByteView item_key) {
  return fail(Code::corrupt, "vault.item.malformed", place(locker, item_key),
              "a stored value has an unrecognised header; restore it from a backup");
}

Bytes chunk_header(const ChunkHeader& header) {
  Bytes out;
  out.reserve(kHeadHeaderBytes);
  out.push_back(kFormat);
  put_u32(out, header.number);
  put_u32(out, header.count);
  put_u64(out, static_cast<std::uint64_t>(header.first));
  put_u64(out, static_cast<std::uint64_t>(header.last));
  return out;
}

ChunkHeader take_chunk_header(ByteReader& reader) {
  if (reader.u8() != kFormat) reader.fail();
  return {reader.u32(), reader.u32(), static_cast<UnixMillis>(reader.u64()), static_cast<UnixMillis>(reader.u64())};
}

}  // namespace

std::string place(const LockerId& locker, ByteView item_key) {
  return "locker " + to_hex(locker.view()) + ", item " + to_hex(item_key);
}

Bytes item_of(char letter, CollectionId collection) {
  Bytes out(1, letter);
  put_u32(out, collection);
  return out;
}

Bytes record_item(CollectionId collection) { return item_of('r', collection); }
Bytes chunks_prefix(CollectionId collection) { return item_of('c', collection); }
Bytes head_item(CollectionId collection) { return item_of(storage::kHotItem, collection); }
Bytes fingerprints_item(CollectionId collection) { return item_of('f', collection); }
Bytes name_item(CollectionId collection) { return item_of('n', collection); }

Bytes chunk_item(CollectionId collection, std::uint32_t number) {
  Bytes out = chunks_prefix(collection);
  put_u32(out, number);
  return out;
}

Bytes answer_item(std::string_view idempotency_key) { return "i" + Bytes(sha256(idempotency_key).view()); }

CollectionId collection_of(ByteView item_key) { return ByteReader(item_key.substr(1)).u32(); }

Bytes seal_record(const Key256& key, const LockerId& locker, CollectionId collection, const RecordHeader& header,
                  ByteView plaintext) {
  Bytes clear(1, kFormat);
  put_u64(clear, header.version);
  put_u64(clear, static_cast<std::uint64_t>(header.deposited));
  return seal_item(key, locker, record_item(collection), clear, plaintext);
}

Result<RecordHeader> read_record_header(const LockerId& locker, ByteView item_key, ByteView value) {
  ByteReader reader(value);
  const bool known = reader.u8() == kFormat;
  const RecordHeader out{reader.u64(), static_cast<UnixMillis>(reader.u64())};
  if (!known || !reader.ok()) return no_header(locker, item_key);
  return out;
}

Result<Bytes> unseal_record(const Key256& key, const LockerId& locker, ByteView item_key, ByteView value) {
  return unseal_item(key, locker, item_key, kRecordHeaderBytes, value);
}

Bytes seal_chunk(const Key256& key, const LockerId& locker, CollectionId collection, const Chunk& chunk) {
  return seal_item(key, locker, chunk_item(collection, chunk.header().number), chunk_header(chunk.header()),
                   chunk.encode());
}

Result<ChunkHeader> read_chunk_header(const LockerId& locker, ByteView item_key, ByteView value) {
  ByteReader reader(value);
  const ChunkHeader out = take_chunk_header(reader);
  ByteReader slot(item_key.substr(item_key.size() < 5 ? item_key.size() : 5));
  const std::uint32_t number = slot.u32();
  if (!reader.ok() || !slot.done()) return no_header(locker, item_key);
  if (number != kTail && number != out.number) {
    return fail(Code::corrupt, "vault.chunk.misplaced", place(locker, item_key),
                "stored rows are misplaced; restore them from a backup");
  }
  return out;
}

Result<Chunk> unseal_chunk(const Key256& key, const LockerId& locker, ByteView item_key, ByteView value) {
  HF_TRY(const ChunkHeader header, read_chunk_header(locker, item_key, value));
  const Bytes sealed_as = chunk_item(collection_of(item_key), header.number);
  const auto plaintext = unseal_item(key, locker, sealed_as, kChunkHeaderBytes, value);
  auto chunk = plaintext ? Chunk::decode(header, *plaintext) : std::unexpected(plaintext.error());
  if (!chunk) chunk.error().where = place(locker, item_key);  // where it lies, not what it was sealed as
  return chunk;
}

std::uint64_t tail_id(ByteView sealed_chunk) {
  ByteReader reader(sealed_chunk);
  reader.take(kChunkHeaderBytes);
  return reader.u64();
}

Bytes seal_head(const Key256& key, const LockerId& locker, CollectionId collection, const Head& head) {
  Bytes clear = chunk_header(head.rows.header());
  put_u64(clear, head.tail.id);
  clear.push_back(head.tail.is_full ? 1 : 0);
  clear.push_back(head.tail.has_name ? 1 : 0);
  return seal_item(key, locker, head_item(collection), clear, head.rows.encode());
}

Result<HeadHeader> read_head_header(const LockerId& locker, CollectionId collection, ByteView value) {
  ByteReader reader(value);
  const HeadHeader out{take_chunk_header(reader), {reader.u64(), reader.u8() == 1, reader.u8() == 1}};
  if (!reader.ok()) return no_header(locker, head_item(collection));
  return out;
}

Result<Head> unseal_head(const Key256& key, const LockerId& locker, CollectionId collection, ByteView value) {
  const Bytes item_key = head_item(collection);
  HF_TRY(const HeadHeader header, read_head_header(locker, collection, value));
  HF_TRY(const Bytes plaintext, unseal_item(key, locker, item_key, kHeadHeaderBytes, value));
  auto rows = Chunk::decode(header.rows, plaintext);
  if (rows) return Head{*std::move(rows), header.tail};
  rows.error().where = place(locker, item_key);
  return std::unexpected(std::move(rows).error());
}

Bytes seal_fingerprints(const Key256& key, const LockerId& locker, CollectionId collection, std::uint32_t chunks,
                        ByteView plaintext) {
  Bytes clear;
  put_u32(clear, chunks);
  return seal_item(key, locker, fingerprints_item(collection), clear, plaintext);
}

std::uint32_t fingerprinted_chunks(ByteView value) { return ByteReader(value).u32(); }

Result<Bytes> unseal_fingerprints(const Key256& key, const LockerId& locker, CollectionId collection, ByteView value) {
  return unseal_item(key, locker, fingerprints_item(collection), sizeof(std::uint32_t), value);
}

Bytes seal_answer(const Key256& key, const LockerId& locker, ByteView item_key, UnixMillis created,
                  ByteView plaintext) {
  Bytes clear(1, kFormat);
  put_u64(clear, static_cast<std::uint64_t>(created));
  return seal_item(key, locker, item_key, clear, plaintext);
}

Result<UnixMillis> read_answer_created(const LockerId& locker, ByteView item_key, ByteView value) {
  ByteReader reader(value);
  const bool known = reader.u8() == kFormat;
  const auto created = static_cast<UnixMillis>(reader.u64());
  if (!known || !reader.ok()) return no_header(locker, item_key);
  return created;
}

Result<Bytes> unseal_answer(const Key256& key, const LockerId& locker, ByteView item_key, ByteView value) {
  return unseal_item(key, locker, item_key, kAnswerHeaderBytes, value);
}

Bytes seal_name(const Key256& key, const LockerId& locker, CollectionId collection, std::string_view subject_id) {
  return seal_item(key, locker, name_item(collection), {}, subject_id);
}

Result<Bytes> unseal_name(const Key256& key, const LockerId& locker, CollectionId collection, ByteView value) {
  return unseal_item(key, locker, name_item(collection), 0, value);
}

}  // namespace holdfast::vault
