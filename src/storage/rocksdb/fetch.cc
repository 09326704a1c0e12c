// Reads of many lockers at once. RocksDB then searches each table's filter and index once for neighbouring keys.
#include <algorithm>
#include <map>

#include "base/priority.h"
#include "storage/rocksdb/lockers.h"

namespace holdfast::storage {

std::vector<Result<LockerContent>> RocksLockers::fetch(std::span<const LockerRead> reads) const {
  // RocksDB reads this many keys together (MultiGetContext::MAX_BATCH_SIZE). It also bounds how long a stripe is
  // locked.
  constexpr std::size_t kLockersPerStep = 32;
  std::vector<Result<LockerContent>> out(reads.size());
  for (std::size_t at = 0; at < reads.size(); at += kLockersPerStep) {
    const std::size_t count = std::min(kLockersPerStep, reads.size() - at);
    // A version must be no newer than its items.
    fetch_versions(reads.subspan(at, count), std::span(out).subspan(at, count));
    fetch_items(reads.subspan(at, count), std::span(out).subspan(at, count));
    yield_now_and_then();
  }
  return out;
}

void RocksLockers::fetch_versions(std::span<const LockerRead> reads, std::span<Result<LockerContent>> out) const {
  std::map<std::size_t, std::unique_lock<std::mutex>> locks;
  std::vector<Bytes> keys;
  keys.reserve(reads.size());
  for (const LockerRead& read : reads) {
    locks.try_emplace(stripe(read.locker), stripes_[stripe(read.locker)].mutex, std::try_to_lock);
    keys.emplace_back(read.locker.view());
  }
  const auto stored = instance_.get_many(states_, keys);
  for (std::size_t i = 0; i < reads.size(); ++i) {
    const Result<LockerState> found = state_from(stored[i]);
    if (!found) {
      out[i] = tl::unexpected<Error>(found.error());
      continue;
    }
    out[i]->version = found->version();
    // The write that follows then needs no second read. Without the lock, the state may be outdated already.
    const std::size_t index = stripe(reads[i].locker);
    if (locks[index]) stripes_[index].last.emplace(reads[i].locker, *found);
  }
}

void RocksLockers::fetch_items(std::span<const LockerRead> reads, std::span<Result<LockerContent>> out) const {
  std::vector<Bytes> keys;
  std::vector<std::size_t> readers;  // of each key
  for (std::size_t i = 0; i < reads.size(); ++i) {
    const auto& wanted = reads[i].keys;
    if (!wanted) continue;
    const auto first = static_cast<std::ptrdiff_t>(keys.size());
    for (const Bytes& key : *wanted) keys.push_back(item_key(reads[i].locker, key));
    std::sort(keys.begin() + first, keys.end());
    keys.erase(std::unique(keys.begin() + first, keys.end()), keys.end());
    readers.resize(keys.size(), i);
  }
  auto stored = instance_.get_many(items_, keys);
  for (std::size_t n = 0; n < keys.size(); ++n) {
    Result<LockerContent>& content = out[readers[n]];
    if (!stored[n]) content = tl::unexpected<Error>(stored[n].error());
    if (!content) continue;
    if (std::optional<Bytes>& value = *stored[n])
      content->items.push_back({keys[n].substr(LockerId::kSize), *std::move(value)});
  }
}

}  // namespace holdfast::storage
