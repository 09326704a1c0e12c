#pragma once

#include "base/bytes.h"
#include "base/clock.h"
#include "base/result.h"
#include "base/secret.h"
#include "vault/records/chunk.h"
#include "vault/records/head.h"
#include "vault/records/record.h"

namespace holdfast::vault {

// What lies in a locker of the records shelf, under which key. All values are a header in the clear, a nonce,
// ciphertext and tag; locker, item key and header are associated data.
//   'r' collection                    the one record of a collection
//   'c' collection, number            a chunk of rows that takes no more
//   'c' collection, ffffffff          the chunk that takes rows; its number is in its header
//   ff collection                     the newest rows of that chunk (head.h)
//   'f' collection                    fingerprints of the keys in the full chunks (fingerprints.cc)
//   'k' collection, keyed hash, number an empty item: that chunk has the row with this key (row_lookup.cc)
//   'd' collection                    how many chunks those items cover
//   'h'                               what a legal hold is for (holds.cc)
//   'n' collection                    the subject's id, for as long as the collection holds something on them
//   'i' SHA-256 of an idempotency key what was answered; in the vault's own locker also 'i' and a keyed hash of
//                                     an erased subject's, with nothing in it
//   'i' SHA-256, 8 random bytes       in the vault's own locker: the outcomes of one part of a batch

inline constexpr std::uint32_t kTail = 0xffffffff;

struct RecordHeader {
  std::uint64_t version = 0;
  UnixMillis deposited = 0;
};

Bytes item_of(char letter, CollectionId collection);
Bytes record_item(CollectionId collection);
Bytes chunks_prefix(CollectionId collection);
Bytes chunk_item(CollectionId collection, std::uint32_t number);
Bytes head_item(CollectionId collection);
Bytes fingerprints_item(CollectionId collection);
Bytes name_item(CollectionId collection);
Bytes answer_item(std::string_view idempotency_key);
/// The collection that an 'r' or 'c' item key names.
CollectionId collection_of(ByteView item_key);

Bytes seal_record(const Key256& key, const LockerId& locker, CollectionId collection, const RecordHeader& header,
                  ByteView plaintext);
Result<RecordHeader> read_record_header(const LockerId& locker, ByteView item_key, ByteView value);
/// Errors, as of all unseal_ functions: corrupt "vault.sealed.damaged", naming locker and item.
Result<Bytes> unseal_record(const Key256& key, const LockerId& locker, ByteView item_key, ByteView value);

/// Sealed to its number, not to its place, which changes when it is full; readers compare the two.
Bytes seal_chunk(const Key256& key, const LockerId& locker, CollectionId collection, const Chunk& chunk);
/// corrupt "vault.chunk.misplaced" when a chunk lies under another's number.
Result<ChunkHeader> read_chunk_header(const LockerId& locker, ByteView item_key, ByteView value);
Result<Chunk> unseal_chunk(const Key256& key, const LockerId& locker, ByteView item_key, ByteView value);

/// Part of a sealed chunk's nonce, so it differs after each write.
std::uint64_t tail_id(ByteView sealed_chunk);
Bytes seal_head(const Key256& key, const LockerId& locker, CollectionId collection, const Head& head);
Result<HeadHeader> read_head_header(const LockerId& locker, CollectionId collection, ByteView value);
Result<Head> unseal_head(const Key256& key, const LockerId& locker, CollectionId collection, ByteView value);

/// The fingerprints cover all chunks whose number is below `chunks`.
Bytes seal_fingerprints(const Key256& key, const LockerId& locker, CollectionId collection, std::uint32_t chunks,
                        ByteView plaintext);
std::uint32_t fingerprinted_chunks(ByteView value);
Result<Bytes> unseal_fingerprints(const Key256& key, const LockerId& locker, CollectionId collection, ByteView value);

Bytes seal_answer(const Key256& key, const LockerId& locker, ByteView item_key, UnixMillis created, ByteView plaintext);
Result<UnixMillis> read_answer_created(const LockerId& locker, ByteView item_key, ByteView value);
Result<Bytes> unseal_answer(const Key256& key, const LockerId& locker, ByteView item_key, ByteView value);

/// Of a subject's id; without a header.
Bytes seal_name(const Key256& key, const LockerId& locker, CollectionId collection, std::string_view subject_id);
Result<Bytes> unseal_name(const Key256& key, const LockerId& locker, CollectionId collection, ByteView value);

/// "locker 0a1b…, item 72…", for errors.
std::string place(const LockerId& locker, ByteView item_key);

}  // namespace holdfast::vault
