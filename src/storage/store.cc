#include "storage/store.h"

#include <algorithm>

namespace holdfast::storage {
namespace {

Result<LockerContent> fetch_one(const Store& store, Shelf shelf, const LockerRead& read) {
  LockerContent out;
  if (read.needs_version) {
    HF_TRY(out.version, store.version(shelf, read.locker));
  }
  if (!read.keys) {
    const Bytes from = read.after.empty() ? Bytes() : read.after + '\0';
    HF_CHECK(store.scan(shelf, read.locker, read.prefix, from, [&](ByteView key, ByteView value) {
      out.items.push_back({Bytes(key), Bytes(value)});
      return out.items.size() != read.limit;
    }));
    return out;
  }
  std::vector<Bytes> keys = *read.keys;
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  for (Bytes& key : keys) {
    HF_TRY(auto value, store.get(shelf, read.locker, key));
    if (value) out.items.push_back({std::move(key), *std::move(value)});
  }
  return out;
}

}  // namespace

std::vector<Result<LockerContent>> Store::fetch(Shelf shelf, std::span<const LockerRead> reads) const {
  std::vector<Result<LockerContent>> out;
  out.reserve(reads.size());
  for (const LockerRead& read : reads) out.push_back(fetch_one(*this, shelf, read));
  return out;
}

std::vector<Result<Version>> Store::apply_with_summary(std::span<const LockerChange>, const Summary&) {
  HF_ASSERT(is_embedded());  // Such an engine overrides this function.
  return {};
}

}  // namespace holdfast::storage
