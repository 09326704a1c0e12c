#include "vault/lifecycle/mirror_generation.h"

#include <utility>

#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

/// In the vault's own locker on the records shelf.
Bytes generation_item(std::string_view party) { return "mirror " + Bytes(party); }

}  // namespace

Result<std::uint64_t> mirror_generation(const storage::Store& store, std::string_view party) {
  HF_TRY(const auto stored, store.get(storage::Shelf::records, kBatchLocker, generation_item(party)));
  return stored ? ByteReader(*stored).u64() : 0;
}

Result<void> set_mirror_generation(storage::Store& store, std::string_view party, std::uint64_t generation) {
  Bytes value;
  put_u64(value, generation);
  const storage::LockerChange change{
      storage::Shelf::records, kBatchLocker, storage::kAnyVersion, {{generation_item(party), std::move(value)}}, {}};
  HF_CHECK(store.apply({&change, 1}).front());
  return {};
}

}  // namespace holdfast::vault
