// Keeps an old file or a late event from recreating an erased subject. A mark is an item in the vault's own locker,
// named by a keyed hash of the subject's locker, and dated with its end. Only the creation of a key reads it.
#include <algorithm>

#include "base/hash.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

constexpr std::string_view kMarkPrefix = "x";
constexpr std::size_t kMarkNameBytes = 16, kMarksDroppedTogether = 8192;

Bytes mark_item(const Key256& key, const LockerId& locker) {
  const Hash name = hmac_sha256(key.view(), Bytes("erased id\n").append(locker.view()));
  return Bytes(kMarkPrefix).append(name.view().substr(0, kMarkNameBytes));
}

}  // namespace

UnixMillis end_of_mark(UnixMillis erased, std::chrono::seconds remember) {
  // An exact time would link the mark to the erasure's entry in the log.
  const std::chrono::milliseconds end = std::chrono::milliseconds(erased) + remember;
  return std::chrono::milliseconds(std::chrono::ceil<std::chrono::days>(end)).count();
}

std::unexpected<Error> marked_as_erased() {
  return fail(Code::conflict, "subject.erased", "subject",
              "this subject was erased, and a write does not bring them back. Remove them from the source. If the id "
              "now belongs to a new sign-up, deposit it with 'Holdfast-Recreate: true', or import with --recreate");
}

std::vector<storage::Item> Vault::Impl::marks_of(std::span<const Erasure> erasures,
                                                 std::chrono::seconds remember) const {
  const UnixMillis end = end_of_mark(clock.now(), remember);
  std::vector<storage::Item> out;
  for (const Erasure& erasure : erasures) {
    if (remember.count() == 0 || !erasure.leaves_mark || is_hold_locker(erasure.locker)) continue;
    Bytes item = mark_item(batch_key, erasure.locker);
    Bytes sealed = seal_answer(batch_key, kBatchLocker, item, end, {});
    out.push_back({std::move(item), std::move(sealed)});
  }
  return out;
}

Result<std::vector<bool>> Vault::Impl::are_marked(std::span<const LockerId> lockers) const {
  std::vector<Bytes> names;
  names.reserve(lockers.size());
  for (const LockerId& locker : lockers) names.push_back(mark_item(batch_key, locker));
  const storage::LockerRead read{kBatchLocker, names};
  HF_TRY(const storage::LockerContent content, std::move(store.fetch(storage::Shelf::records, {&read, 1}).front()));
  std::vector<bool> out(names.size());
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto item = std::ranges::lower_bound(content.items, names[i], {}, &storage::Item::key);
    if (item == content.items.end() || item->key != names[i]) continue;
    HF_CHECK(unseal_answer(batch_key, kBatchLocker, item->key, item->value));
    HF_TRY(const UnixMillis end, read_answer_created(kBatchLocker, item->key, item->value));
    out[i] = end > expired_until({});
  }
  return out;
}

Result<std::vector<bool>> Lifecycle::are_marked(std::span<const LockerId> lockers) const {
  return impl_->are_marked(lockers);
}

Result<void> Lifecycle::remove_marks(std::span<const LockerId> lockers) {
  storage::LockerChange change{storage::Shelf::records, kBatchLocker, storage::kAnyVersion, {}, {}};
  for (const LockerId& locker : lockers) change.deletes.push_back(mark_item(impl_->batch_key, locker));
  if (!lockers.empty()) HF_CHECK(impl_->store.apply({&change, 1}).front());
  return {};
}

Result<void> Lifecycle::drop_ended_marks() {
  const UnixMillis now = impl_->expired_until({});
  for (Bytes from;;) {
    // An erasure must not renew a mark between its reading and its deletion.
    const std::lock_guard one_at_a_time(impl_->finished.mutex);
    storage::LockerChange change{storage::Shelf::records, kBatchLocker, storage::kAnyVersion, {}, {}};
    std::size_t seen = 0;
    const Bytes start = from;
    HF_CHECK(impl_->store.scan(change.shelf, kBatchLocker, kMarkPrefix, start, [&](ByteView key, ByteView value) {
      if (read_answer_created(kBatchLocker, key, value).value_or(now + 1) <= now) change.deletes.emplace_back(key);
      from = Bytes(key) + '\0';
      return ++seen < kMarksDroppedTogether;
    }));
    if (!change.deletes.empty()) HF_CHECK(impl_->store.apply({&change, 1}).front());
    if (seen < kMarksDroppedTogether) return {};
  }
}

}  // namespace holdfast::vault
