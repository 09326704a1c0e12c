#include "vault/keys/key_cache.h"

#include <algorithm>
#include <cstring>

namespace holdfast::vault {

static_assert(std::is_trivially_copyable_v<KeyCache::Key>);

KeyCache::KeyCache() {
  if (sodium_init() < 0) return;
  places_.reset(static_cast<Key*>(sodium_allocarray(kSets * kWays, sizeof(Key))));
  if (places_) std::memset(static_cast<void*>(places_.get()), 0, kSets * kWays * sizeof(Key));
}

KeyCache::~KeyCache() = default;  // sodium_free zeroes

/// A locker's name is a MAC, so any of its bytes spread evenly.
std::size_t KeyCache::set_of(const LockerId& locker) {
  std::uint32_t bits;
  std::memcpy(&bits, locker.view().data(), sizeof bits);
  return bits % kSets;
}

void KeyCache::keep(const Key& key, std::uint64_t generation) {
  if (!places_) return;
  const std::size_t set = set_of(key.locker);
  const std::lock_guard lock(mutex_of(set));
  // Under the lock: a forget() that comes later finds the key here, one that came before has raised the number.
  if (generation != generation_) return;
  Key* place = nullptr;
  for (std::size_t i = 0; i < kWays; ++i) {
    Key& each = places_[set * kWays + i];
    if (each.locker == key.locker) return;
    if (!place && each.locker == LockerId{}) place = &each;
  }
  if (!place) place = &places_[set * kWays + victim_.fetch_add(1, std::memory_order_relaxed) % kWays];
  *place = key;
}

void KeyCache::keep_id(const LockerId& locker, std::string_view id) {
  if (!places_) return;
  const std::size_t set = set_of(locker);
  const std::lock_guard lock(mutex_of(set));
  for (Key& key : std::span(&places_[set * kWays], kWays)) {
    if (key.locker != locker || id.size() > key.id.size()) continue;
    std::ranges::copy(id, key.id.begin());
    key.id_size = static_cast<std::uint8_t>(id.size());
  }
}

void KeyCache::forget(const LockerId& locker) {
  ++generation_;
  if (!places_) return;
  const std::size_t set = set_of(locker);
  const std::lock_guard lock(mutex_of(set));
  for (std::size_t i = 0; i < kWays; ++i) {
    Key& key = places_[set * kWays + i];
    if (key.locker == locker) wipe(&key, sizeof key);
  }
}

void KeyCache::forget(std::vector<Pseudonym> subjects) {
  ++generation_;
  if (!places_) return;
  std::ranges::sort(subjects);
  for (std::size_t set = 0; set < kSets; ++set) {
    const std::lock_guard lock(mutex_of(set));
    for (Key& key : std::span(&places_[set * kWays], kWays)) {
      if (std::ranges::binary_search(subjects, key.pseudonym)) wipe(&key, sizeof key);
    }
  }
}

}  // namespace holdfast::vault
