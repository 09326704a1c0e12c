// Tells the subjects who were created after a recovery from those of its backup, without a list of either. The last
// four bytes of a newcomer's pseudonym are a keyed hash of the others, so they say nothing about the subject's id.
#include <algorithm>

#include "base/hash.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {

Result<void> Vault::Impl::load_newcomers() {
  HF_TRY(const auto stored, store.get(storage::Shelf::records, kBatchLocker, kNewcomersItem));
  HF_TRY(const Bytes plain, stored ? unseal_answer(batch_key, kBatchLocker, kNewcomersItem, *stored) : Bytes());
  const std::lock_guard lock(newcomers.mutex);
  newcomers.key = plain.substr(0, Key256::kSize);
  newcomers.note = plain.substr(newcomers.key.size());
  newcomers.is_marking = stored.has_value();
  return {};
}

std::optional<Pseudonym> Vault::Impl::marked(Pseudonym pseudonym) const {
  constexpr std::size_t kMarkBytes = 4, kRandomBytes = Pseudonym::kSize - kMarkBytes;
  if (!newcomers.is_marking) return std::nullopt;
  std::unique_lock lock(newcomers.mutex);
  const Bytes key = newcomers.key;
  lock.unlock();
  if (key.empty()) return std::nullopt;
  const Hash mark = hmac_sha256(key, pseudonym.view().substr(0, kRandomBytes));
  std::copy_n(mark.bytes.begin(), kMarkBytes, pseudonym.bytes.begin() + kRandomBytes);
  return pseudonym;
}

Result<void> Lifecycle::mark_newcomers(ByteView note) {
  const std::lock_guard one_at_a_time(impl_->finished.mutex);
  Bytes plain = impl_->newcomers.is_marking ? impl_->newcomers.key : random_bytes(Key256::kSize);
  Bytes sealed = seal_answer(impl_->batch_key, kBatchLocker, kNewcomersItem, impl_->clock.now(), plain.append(note));
  const storage::LockerChange change{
      storage::Shelf::records, kBatchLocker, storage::kAnyVersion, {{Bytes(kNewcomersItem), std::move(sealed)}}, {}};
  HF_CHECK(impl_->store.apply({&change, 1}).front());
  return impl_->load_newcomers();
}

Result<void> Lifecycle::accept_newcomers() {
  const std::lock_guard one_at_a_time(impl_->finished.mutex);
  const storage::LockerChange change{
      storage::Shelf::records, kBatchLocker, storage::kAnyVersion, {}, {Bytes(kNewcomersItem)}};
  HF_CHECK(impl_->store.apply({&change, 1}).front());
  return impl_->load_newcomers();
}

std::optional<Bytes> Lifecycle::newcomers_note() const {
  if (!impl_->newcomers.is_marking) return std::nullopt;
  const std::lock_guard lock(impl_->newcomers.mutex);
  return impl_->newcomers.note;
}

bool Lifecycle::is_newcomer(const Pseudonym& subject) const { return impl_->marked(subject) == subject; }

}  // namespace holdfast::vault
