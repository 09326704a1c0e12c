#include "escrow/transfer_key.h"

#include "base/hash.h"
#include "vault/vault.h"

namespace holdfast::escrow {
namespace {

constexpr char kFirstIsDerived = 'D', kFirstIsRandom = 'R';

}  // namespace

Result<void> create_seed(storage::Store& store, bool may_have_copies) {
  HF_TRY(const std::optional<Bytes> present, store.get_blob(kSeedBlob));
  if (present) return {};
  const storage::Blob seed{std::string(kSeedBlob),
                           (may_have_copies ? kFirstIsDerived : kFirstIsRandom) + random_bytes(Key256::kSize)};
  return store.put_blobs({&seed, 1});
}

Result<TransferKey> transfer_key_in_force(const storage::Store& store, const vault::Vault& vault, std::uint64_t epoch,
                                          std::size_t gaps) {
  TransferKey out;
  if (epoch > 0 || gaps > 0) {
    HF_TRY(const std::optional<Bytes> seed, store.get_blob(kSeedBlob));
    Bytes position;
    put_u64(position, epoch);
    put_u64(position, gaps);
    const Hash name = hmac_sha256(seed.value_or("none"), position);
    out.id = (ByteReader(name.view()).u64() >> 11U) | 1U;  // JSON numbers are exact up to 2^53.
  }
  HF_TRY(out.key, transfer_key_with_id(store, vault, out.id));
  return out;
}

Result<Key256> transfer_key_with_id(const storage::Store& store, const vault::Vault& vault, std::uint64_t id) {
  HF_TRY(const std::optional<Bytes> seed, store.get_blob(kSeedBlob));
  Key256 derived = vault.derive_secret("escrow");
  if (id == 0 && (!seed || seed->starts_with(kFirstIsDerived))) return derived;
  if (seed) return derive_key(derived, *seed + std::to_string(id));
  return fail(Code::conflict, "escrow.key.unknown", "",
              "an earlier release wrote this store, so it cannot know the copy's transfer key; use a newer backup, or "
              "an auditor's copy of the log");
}

}  // namespace holdfast::escrow
