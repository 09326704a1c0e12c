#include "vault/keys/wrapped_keys.h"

#include <algorithm>
#include <ranges>

#include "vault/keys/key_migration.h"
#include "vault/records/items.h"

namespace holdfast::vault {
namespace {

/// So many keys share one sync.
constexpr std::size_t kKeysPerBatch = 512;
constexpr std::size_t kKeysSampled = 32;
/// The vault's own locker also changes at a scrub.
constexpr int kRewrapTriesMax = 8;

/// In kVaultLocker: the count of erasures at the last scrub.
constexpr std::string_view kKeysScrubbedItem = "scrubbed";

}  // namespace

Result<void> WrappedKeys::open(const std::function<void(unsigned percent)>& on_migration) {
  HF_CHECK(tree_.check());
  return migrate_key_lockers(store_, tree_, on_migration);
}

Result<bool> WrappedKeys::exist_in(const storage::Store& store) {
  HF_TRY(const auto nodes, store.list(storage::Shelf::key_tree, std::nullopt, 1));
  return nodes.empty() ? has_key_lockers(store) : true;
}

std::vector<Result<Bytes>> WrappedKeys::find_or_add(std::span<const LockerId> lockers, const Make& make) {
  std::vector<Result<Bytes>> out(lockers.size(), Bytes());
  // Only a new key needs its leaf's version. A remote store returns that with the key, and saves a round trip.
  std::vector<Result<std::optional<Bytes>>> known;
  if (store_.is_embedded()) known = tree_.find_all(lockers.first(std::min(lockers.size(), kKeysSampled)));
  // If the first are all new, the others probably are too, and the update would read each of them again.
  if (std::ranges::any_of(known, [](const auto& each) { return each && *each; }))
    known.append_range(tree_.find_all(lockers.subspan(known.size())) | std::views::as_rvalue);
  known.resize(lockers.size());
  std::vector<LockerId> rest;
  std::vector<std::size_t> positions;
  for (std::size_t i = 0; i < lockers.size(); ++i) {
    if (std::optional<Bytes> wrapped = std::move(known[i]).value_or(std::nullopt)) {
      out[i] = *std::move(wrapped);
    } else {
      rest.push_back(lockers[i]);
      positions.push_back(i);
    }
  }
  const auto updated =
      tree_.update(rest, [&](std::size_t n, const std::optional<Bytes>& stored) -> Result<std::optional<Bytes>> {
        HF_TRY(Bytes wrapped, stored ? Result<Bytes>(*stored) : make(positions[n]));
        out[positions[n]] = wrapped;
        return stored ? std::nullopt : std::optional(std::move(wrapped));
      });
  for (std::size_t n = 0; n < updated.size(); ++n) {
    if (!updated[n]) out[positions[n]] = std::unexpected<Error>(updated[n].error());
  }
  return out;
}

Result<void> WrappedKeys::visit(const std::function<bool(const LockerId&, ByteView)>& visit) {
  return tree_.visit([&](std::span<const LockerId> lockers, std::span<const Result<Bytes>> keys) -> Result<bool> {
    for (std::size_t i = 0; i < lockers.size(); ++i) {
      if (!keys[i] && keys[i].error().code == Code::corrupt) continue;
      HF_CHECK(keys[i]);
      if (!visit(lockers[i], *keys[i])) return false;
    }
    return true;
  });
}

Result<void> WrappedKeys::rewrap_own_key(const Rewrap& rewrap) {
  const storage::LockerRead read{kVaultLocker, std::vector<Bytes>{Bytes(kKeyItem)}};
  for (int tries = 0; tries < kRewrapTriesMax; ++tries) {
    HF_TRY(const storage::LockerContent content, std::move(store_.fetch(storage::Shelf::keys, {&read, 1}).front()));
    if (content.items.empty()) return {};
    HF_TRY(const std::optional<Bytes> next, rewrap(kVaultLocker, content.items.front().value));
    if (!next) return {};
    const storage::LockerChange change{
        storage::Shelf::keys, kVaultLocker, content.version, {{Bytes(kKeyItem), *next}}, {}};
    const auto applied = store_.apply({&change, 1}).front();
    if (applied) return {};
    if (applied.error().code != Code::conflict) return std::unexpected<Error>(applied.error());
  }
  return fail(Code::unavailable, "vault.rotation.contended", place(kVaultLocker, kKeyItem),
              "a key kept changing during the rotation; run the rotation again");
}

Result<std::uint64_t> WrappedKeys::rewrap_all(const Rewrap& rewrap) {
  HF_CHECK(rewrap_own_key(rewrap));
  std::uint64_t count = 1;
  std::vector<LockerId> waiting;
  const auto flush = [&]() -> Result<void> {
    const auto update = [&](std::size_t i, const std::optional<Bytes>& stored) -> Result<std::optional<Bytes>> {
      return stored ? rewrap(waiting[i], *stored) : std::optional<Bytes>();
    };
    for (const Result<void>& each : tree_.update(waiting, update)) HF_CHECK(each);
    count += waiting.size();
    waiting.clear();
    return {};
  };
  HF_CHECK(tree_.visit([&](std::span<const LockerId> lockers, std::span<const Result<Bytes>>) -> Result<bool> {
    for (const LockerId& locker : lockers) {
      waiting.push_back(locker);
      if (waiting.size() == kKeysPerBatch) HF_CHECK(flush());
    }
    return true;
  }));
  HF_CHECK(flush());
  return count;
}

Result<void> WrappedKeys::scrub(std::uint64_t erasures, const std::function<bool()>& stop) {
  if (erasures == 0) return {};
  Bytes count;
  put_u64(count, erasures);
  const std::lock_guard lock(scrub_mutex_);
  HF_TRY(const auto scrubbed, store_.get(storage::Shelf::keys, kVaultLocker, kKeysScrubbedItem));
  if (scrubbed == count) return {};
  HF_TRY(const bool is_scrubbed, store_.scrub_key_tree(stop));
  if (!is_scrubbed) return {};
  const storage::LockerChange mark{
      storage::Shelf::keys, kVaultLocker, storage::kAnyVersion, {{Bytes(kKeysScrubbedItem), count}}, {}};
  HF_CHECK(store_.apply({&mark, 1}).front());
  return {};
}

}  // namespace holdfast::vault
