// Keeps what was issued before an erasure or a restore from applying to later data: record versions, and records whose
// key is gone.
#include <algorithm>
#include <bit>

#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

/// An erasure raises the floor by a power of two of at least this, so that the step does not show how often the erased
/// subjects were written.
constexpr std::uint64_t kFloorStepMin = 1024;
/// The floor of a store in which a release without a floor has erased subjects.
constexpr std::uint64_t kFloorAfterUncountedErasures = 1u << 20;
/// A restore cannot know the lost versions, so it derives the floor from the clock. No store issues this many versions
/// a millisecond, and the result stays below 2^53, which JSON numbers hold exactly, until the year 2248.
constexpr std::uint64_t kVersionsPerMillisecond = 1024;
/// The step of a restore whose clock is behind the floor.
constexpr std::uint64_t kRestoreStepMin = std::uint64_t{1} << 32;

bool opens_with(const Key256& key, const LockerId& locker, ByteView item_key, ByteView value) {
  if (item_key.starts_with('r')) return unseal_record(key, locker, item_key, value).has_value();
  if (item_key.starts_with('c')) return unseal_chunk(key, locker, item_key, value).has_value();
  if (item_key.starts_with(storage::kHotItem))
    return unseal_head(key, locker, collection_of(item_key), value).has_value();
  if (item_key.starts_with('i') || item_key == kHoldItem)
    return unseal_answer(key, locker, item_key, value).has_value();
  return item_key.starts_with('n') && unseal_name(key, locker, collection_of(item_key), value).has_value();
}

}  // namespace

Result<void> Vault::Impl::load_version_floor() {
  HF_TRY(const auto stored, store.get(storage::Shelf::records, kBatchLocker, kVersionsItem));
  if (!stored) {
    finished.version_floor = finished.erasures > 0 ? kFloorAfterUncountedErasures : 0;
    return {};
  }
  ByteReader reader(*stored);
  finished.version_floor = reader.u64();
  finished.restored_at = static_cast<UnixMillis>(reader.u64());
  if (reader.done()) return {};
  return fail(Code::corrupt, "vault.item.malformed", place(kBatchLocker, kVersionsItem),
              "the stored lower bound of record versions is damaged; restore a backup");
}

Result<void> Vault::Impl::store_version_floor(std::uint64_t floor, UnixMillis restored) {
  Bytes value;
  put_u64(value, floor);
  put_u64(value, static_cast<std::uint64_t>(restored));
  const storage::LockerChange change{
      storage::Shelf::records, kBatchLocker, storage::kAnyVersion, {{Bytes(kVersionsItem), std::move(value)}}, {}};
  HF_CHECK(store.apply({&change, 1}).front());
  // Versions use the new floor only once it is durable, or a restart could issue them again.
  finished.version_floor = floor;
  finished.restored_at = restored;
  return {};
}

Result<void> Vault::Impl::raise_version_floor(std::span<const LockerId> erased) {
  std::uint64_t highest = kFloorStepMin;
  std::vector<storage::LockerRead> reads;
  reads.reserve(erased.size());
  for (const LockerId& locker : erased) reads.push_back({locker, std::vector<Bytes>()});
  for (const auto& content : store.fetch(storage::Shelf::records, reads)) {
    HF_CHECK(content);
    highest = std::max(highest, content->version);
  }
  return store_version_floor(finished.version_floor + std::bit_ceil(highest), finished.restored_at);
}

Result<void> Lifecycle::note_restore() {
  HF_CHECK(impl_->doubt_unknown_files());
  const std::lock_guard one_at_a_time(impl_->finished.mutex);
  const UnixMillis now = std::max<UnixMillis>(impl_->clock.now(), 1);
  const std::uint64_t by_clock = static_cast<std::uint64_t>(now) * kVersionsPerMillisecond;
  return impl_->store_version_floor(
      by_clock > impl_->finished.version_floor ? by_clock : impl_->finished.version_floor + kRestoreStepMin, now);
}

std::optional<UnixMillis> Lifecycle::restored_at() const {
  const UnixMillis at = impl_->finished.restored_at;
  return at == 0 ? std::nullopt : std::optional(at);
}

Result<std::vector<Erasure>> Lifecycle::find_orphans(const std::function<void(const Pseudonym&)>& visit_intact) const {
  constexpr std::size_t kLockersPerListing = 256;
  std::vector<Erasure> orphans;
  for (std::optional<LockerId> after;;) {
    HF_TRY(const auto lockers, impl_->list(after, kLockersPerListing));
    if (lockers.empty()) return orphans;
    after = lockers.back();
    for (const LockerId& locker : lockers) {
      const auto subject = impl_->open(locker);
      if (!subject && !is_unknown(subject.error())) return std::unexpected<Error>(subject.error());
      // One item that opens proves the key, so damage to another item never causes a removal.
      bool is_intact = subject.has_value();
      const auto try_item = [&](ByteView item_key, ByteView value) {
        is_intact = opens_with(subject->key_, locker, item_key, value);
        return !is_intact;
      };
      if (subject) HF_CHECK(impl_->store.scan(storage::Shelf::records, locker, {}, {}, try_item));
      if (is_intact) {
        visit_intact(subject->pseudonym());
      } else {
        orphans.push_back({locker, {}});
      }
    }
  }
}

}  // namespace holdfast::vault
