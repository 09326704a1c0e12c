// On whom does a collection hold something? Each locker keeps its subject's id, sealed under the subject's own key, for
// as long as it has a record of the collection. So the list needs no place of its own, and ends with what it tells of.
#include <algorithm>

#include "vault/vault_impl.h"

namespace holdfast::vault {

using storage::Shelf;

Result<void> Vault::Impl::keep_name(Draft& draft, CollectionId collection) const {
  const Subject& subject = draft.subject();
  if (subject.id_.empty()) return {};
  Bytes item_key = name_item(collection);
  HF_TRY(const auto kept, load(draft, item_key));
  if (kept) return {};
  put(draft, std::move(item_key), seal_name(subject.key_, subject.locker(), collection, subject.id_));
  return {};
}

Result<bool> Vault::Impl::holds_any(const LockerId& locker, const Retention& retention) const {
  const UnixMillis expired = expired_until(retention.keep);
  const Bytes record = record_item(retention.collection);
  HF_TRY(const auto single, store.get(Shelf::records, locker, record));
  if (single) {
    HF_TRY(const RecordHeader header, read_record_header(locker, record, *single));
    return header.deposited > expired;
  }
  HF_TRY(const auto rows, load_tail(locker, nullptr, retention.collection));
  if (!rows) return false;
  const ChunkHeader& header = rows->header;
  // Those of the last chunk may all have been removed, and others be there before them.
  return header.last > expired && (header.count > 0 || header.number > 0);
}

Result<Holder> Vault::Impl::holder(const LockerId& locker, CollectionId collection) const {
  Subject subject;
  subject.erasures_ = finished.erasures;
  subject.locker_ = locker;
  // Not by open(), which would remember all of them in place of those who are asked for.
  HF_TRY(Bytes raw, data_key(locker));
  std::copy_n(raw.begin(), Key256::kSize, subject.key_.data());
  const Pseudonym pseudonym = subject.pseudonym_ = *Pseudonym::from(ByteView(raw).substr(Key256::kSize));
  wipe(raw);
  HF_TRY(std::string id, id_in(subject, collection));
  return Holder{pseudonym, std::move(id)};
}

Result<std::string> Vault::Impl::id_in(const Subject& subject, CollectionId collection) const {
  HF_TRY(const auto name, store.get(Shelf::records, subject.locker(), name_item(collection)));
  if (!name) return std::string();
  return judged(subject, unseal_name(subject.key_, subject.locker(), collection, *name));
}

Result<std::string> Records::id_in(const Subject& subject, CollectionId collection) const {
  return impl_->id_in(subject, collection);
}

Result<Holders> Records::holders(const Retention& retention, std::optional<LockerId> after, std::size_t count) const {
  constexpr std::size_t kLockersAtOnce = 256, kLockersMax = 16'384;
  Holders out;
  for (std::size_t looked = 0; looked < kLockersMax; looked += kLockersAtOnce) {
    HF_TRY(const auto lockers, impl_->list(after, kLockersAtOnce));
    if (lockers.empty()) return out;
    for (const LockerId& locker : lockers) {
      if (out.found.size() == count) {
        out.next = after;
        return out;
      }
      after = locker;
      if (is_hold_locker(locker)) continue;
      HF_TRY(const bool holds, impl_->holds_any(locker, retention));
      if (!holds || impl_->is_erasing(locker)) continue;
      auto holder = impl_->holder(locker, retention.collection);
      if (holder) {
        out.found.push_back(std::move(*holder));
      } else if (!is_unknown(holder.error()) && !is_erased_since(holder.error())) {  // erased just now
        return std::unexpected<Error>(std::move(holder).error());
      }
    }
  }
  out.next = after;
  return out;
}

}  // namespace holdfast::vault
