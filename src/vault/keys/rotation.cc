#include <thread>

#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

/// After so many, some tenths of a millisecond, requests have their turn: with a yield for each, a rotation under full
/// load would not come to its end.
constexpr std::size_t kTurn = 32;

/// Returns the number of data keys.
Result<std::uint64_t> rewrap_with(Vault::Impl& impl, const RootKeyId& newest) {
  std::size_t looked = 0;
  const auto rewrap = [&](const LockerId& locker, ByteView wrapped) -> Result<std::optional<Bytes>> {
    if (++looked % kTurn == 0) std::this_thread::yield();
    HF_TRY(const RootKeyId by, RootKeys::wrapped_by(wrapped));
    if (by == newest) return std::optional<Bytes>();
    HF_TRY(Bytes raw, impl.unwrap(locker, wrapped));
    auto again = impl.roots.wrap(raw, key_context(locker));
    wipe(raw);
    HF_CHECK(again);
    return std::optional(std::move(*again));
  };
  return impl.wrapped_keys.rewrap_all(rewrap);
}

}  // namespace

Result<void> KeyMaintenance::rewrap_retired() {
  const std::lock_guard one_at_a_time(impl_->locks.rotation);
  if (!impl_->roots.retired_ids().empty()) HF_CHECK(rewrap_with(*impl_, impl_->roots.ids().back()));
  return {};
}

Result<Rotation> KeyMaintenance::rotate_root_key() {
  const std::lock_guard one_at_a_time(impl_->locks.rotation);
  if (impl_->roots.ids().size() == 1) HF_CHECK(impl_->roots.add_new());
  const auto ids = impl_->roots.ids();
  Rotation out{ids.front(), ids.back(), 0};
  // Keys on their way to the store may be wrapped by the old root key; later ones are not.
  impl_->gate.drain();
  HF_TRY(out.keys, rewrap_with(*impl_, out.to));
  HF_CHECK(impl_->roots.drop_old());
  return out;
}

}  // namespace holdfast::vault
