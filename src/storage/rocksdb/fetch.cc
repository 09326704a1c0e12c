// Reads of many lockers at once. RocksDB then searches each table's filter and index once for neighbouring keys.
#include <algorithm>

#include "base/priority.h"
#include "storage/rocksdb/lockers.h"

namespace holdfast::storage {

std::vector<Result<LockerContent>> RocksLockers::fetch(std::span<const LockerRead> reads) const {
  // RocksDB reads this many keys together (MultiGetContext::MAX_BATCH_SIZE).
  constexpr std::size_t kLockersPerStep = 32;
  std::vector<Result<LockerContent>> out(reads.size());
  for (std::size_t at = 0; at < reads.size(); at += kLockersPerStep) {
    const std::size_t count = std::min(kLockersPerStep, reads.size() - at);
    // A version must be no newer than its items.
    fetch_family(states_, reads.subspan(at, count), std::span(out).subspan(at, count));
    fetch_family(items_, reads.subspan(at, count), std::span(out).subspan(at, count));
    yield_now_and_then();
  }
  return out;
}

void RocksLockers::fetch_family(std::size_t family, std::span<const LockerRead> reads,
                                std::span<Result<LockerContent>> out) const {
  std::vector<Bytes> keys;
  std::vector<std::size_t> readers;  // of each key
  std::vector<std::uint64_t> generations(reads.size());
  for (std::size_t i = 0; i < reads.size(); ++i) {
    const LockerRead& read = reads[i];
    // A locker that does not exist has no items.
    if (!read.keys || !out[i] || (family == items_ && read.needs_version && out[i]->version == 0)) continue;
    const auto first = static_cast<std::ptrdiff_t>(keys.size());
    if (family == states_ && read.needs_version) {
      const StateCache::Lookup cached = cache_.find(read.locker);
      generations[i] = cached.generation;
      if (cached.state) {
        out[i]->version = cached.state->version();
      } else {
        keys.emplace_back(read.locker.view());
      }
    }
    for (const Bytes& key : *read.keys) {
      if (!key.empty() && family_of(key) == family) keys.push_back(item_key(read.locker, key));
    }
    std::sort(keys.begin() + first, keys.end());
    keys.erase(std::unique(keys.begin() + first, keys.end()), keys.end());
    readers.resize(keys.size(), i);
  }
  auto stored = instance_.get_many(family, keys);
  const auto take = [&](std::size_t n, LockerContent& content) -> Result<void> {
    if (keys[n].size() == LockerId::kSize) {
      HF_TRY(const LockerState found, state_from(stored[n]));
      content.version = found.version();
      cache_.fill(reads[readers[n]].locker, found, generations[readers[n]]);
      return {};
    }
    HF_TRY(std::optional<Bytes> value, std::move(stored[n]));
    if (!value) return {};
    Item item{keys[n].substr(LockerId::kSize), *std::move(value)};
    const auto place = std::ranges::upper_bound(content.items, item.key, {}, &Item::key);
    content.items.insert(place, std::move(item));
    return {};
  };
  for (std::size_t n = 0; n < keys.size(); ++n) {
    Result<LockerContent>& content = out[readers[n]];
    if (!content) continue;
    if (const Result<void> taken = take(n, *content); !taken) content = std::unexpected<Error>(taken.error());
  }
}

}  // namespace holdfast::storage
