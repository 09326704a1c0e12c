// Shows with one read that a random key, such as a UUID, is in none of a collection's full chunks.
//
// One encrypted item has two bytes for each of their keys. It is only a cache: an append builds it after a search that
// found nothing, and a sweep deletes it when rows expire. It keeps no trace of a removed key.
#include <sodium.h>

#include <array>

#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

/// For more chunks, the item costs as much to read and rebuild as a search in the directory does.
constexpr std::uint32_t kFingerprintedChunksMax = 64;

using Fingerprint = std::array<char, 2>;

/// The hash needs no secret, because the item is encrypted and a collision only causes a search.
Fingerprint fingerprint_of(ByteView key) {
  constexpr std::array<unsigned char, crypto_shorthash_siphash24_KEYBYTES> kSeed{};
  std::array<unsigned char, crypto_shorthash_siphash24_BYTES> hash{};
  crypto_shorthash_siphash24(hash.data(), reinterpret_cast<const unsigned char*>(key.data()), key.size(), kSeed.data());
  return {static_cast<char>(hash[0]), static_cast<char>(hash[1])};
}

std::size_t find_fingerprint(ByteView all, ByteView key) {
  const Fingerprint wanted = fingerprint_of(key);
  for (std::size_t at = 0;; ++at) {
    at = all.find(wanted.data(), at, wanted.size());
    if (at == ByteView::npos || at % wanted.size() == 0) return at;
  }
}

}  // namespace

Result<bool> Vault::Impl::may_be_in_full_chunks(const Draft& draft, CollectionId collection, std::uint32_t tail_number,
                                                ByteView key) const {
  HF_TRY(const auto item, load(draft, fingerprints_item(collection)));
  if (!item || fingerprinted_chunks(*item) != tail_number) return true;
  const Subject& subject = draft.subject();
  HF_TRY(const Bytes all, judged(subject, unseal_fingerprints(subject.key_, subject.locker(), collection, *item)));
  return find_fingerprint(all, key) != Bytes::npos;
}

Result<void> Vault::Impl::refresh_fingerprints(Draft& draft, CollectionId collection, std::uint32_t tail_number) const {
  if (tail_number == 0) return {};
  HF_TRY(const auto item, load(draft, fingerprints_item(collection)));
  if (item && fingerprinted_chunks(*item) == tail_number) return {};
  if (tail_number > kFingerprintedChunksMax) {
    HF_TRY(const auto beyond, load(draft, chunk_item(collection, tail_number - kFingerprintedChunksMax - 1)));
    if (beyond && item) drop_fingerprints(draft, collection);
    if (beyond) return {};
  }
  const Subject& subject = draft.subject();
  Bytes all;
  HF_CHECK(chunks(subject, &draft, collection, [&](const Chunk& chunk) -> Result<bool> {
    if (chunk.header().number >= tail_number) return false;
    RowReader row(chunk);
    while (row.next()) all.append(fingerprint_of(row.key()).data(), sizeof(Fingerprint));
    if (!row.ok()) return rows_malformed(subject.locker(), chunk);
    return true;
  }));
  put(draft, fingerprints_item(collection),
      seal_fingerprints(subject.key_, subject.locker(), collection, tail_number, all));
  return {};
}

Result<void> Vault::Impl::remove_fingerprint(Draft& draft, CollectionId collection, ByteView key,
                                             std::uint32_t chunk) const {
  HF_TRY(const auto item, load(draft, fingerprints_item(collection)));
  if (!item || fingerprinted_chunks(*item) <= chunk) return {};
  const Subject& subject = draft.subject();
  HF_TRY(Bytes all, judged(subject, unseal_fingerprints(subject.key_, subject.locker(), collection, *item)));
  // Another key with the same fingerprint has an entry of its own.
  if (const std::size_t at = find_fingerprint(all, key); at != Bytes::npos) all.erase(at, sizeof(Fingerprint));
  put(draft, fingerprints_item(collection),
      seal_fingerprints(subject.key_, subject.locker(), collection, fingerprinted_chunks(*item), all));
  return {};
}

void Vault::Impl::drop_fingerprints(Draft& draft, CollectionId collection) {
  draft.change_.deletes.push_back(fingerprints_item(collection));
}

}  // namespace holdfast::vault
