#include "storage/rados/keyring.h"

#include <algorithm>
#include <array>

namespace holdfast::storage {
namespace {

constexpr char kRing[] = "keyring", kRingItem[] = "ring", kPrivateKey[] = "server key";
/// The associated data of the stored ring, by Ring::format_age. Formats 1 and 2 use kRing.
constexpr std::array<std::string_view, 3> kRingPlaces{"keyring of format 4", "keyring of format 3", kRing};
constexpr std::size_t kSlotsMax = 4096;

/// Private keys lie in the last lockers of the local shelf. A free one is used again, as a removed locker leaves a
/// trace.
LockerId slot_at(std::uint32_t number) {
  Bytes id(LockerId::kSize - sizeof number, '\xff');
  put_u32(id, number);
  return *LockerId::from(id);
}

std::unexpected<Error> damaged_ring() {
  return fail(Code::corrupt, "storage.corrupt", kRing,
              "the keyring is damaged, or was not written by a server of this store; restore a backup");
}

/// Each state has a key of its own, so that a box of one state opens no other.
Result<void> seal_keys(Keyring::Ring& ring) {
  const Key256 key = Key256::random();
  Bytes plain;
  plain.reserve(ring.keys.size() * (LockerId::kSize + Key256::kSize));  // no copy stays behind where it grew
  for (const auto& [name, secret] : ring.keys) plain.append(name.view()).append(secret->view());
  ring.sealed = seal(key, kRing, plain);
  wipe(plain);
  for (auto& [id, member] : ring.members) {
    auto box = seal_for(member.public_key, key);
    if (!box) return damaged_ring();
    member.box = *std::move(box);
  }
  return {};
}

Result<void> unseal_keys(Keyring::Ring& ring, const Key256& key) {
  auto plain = unseal(key, kRing, ring.sealed);
  if (!plain) return damaged_ring();
  for (ByteReader in(*plain); in.left() >= LockerId::kSize + Key256::kSize;) {
    const LockerId name = *LockerId::from(in.take(LockerId::kSize));
    ring.keys.emplace(name, std::make_shared<const Key256>(*Key256::from(in.take(Key256::kSize))));
  }
  wipe(*plain);
  ring.is_open = true;
  return {};
}

Bytes encode_ring(const Keyring::Ring& ring) {
  Bytes out;
  put_u64(out, ring.generation);
  put_sized(out, ring.sealed);
  for (const auto& [id, member] : ring.members) {
    for (const Bytes* part : {&id, &member.name, &member.public_key, &member.box}) put_sized(out, *part);
  }
  return out;
}

bool decode_ring(ByteView bytes, Keyring::Ring& ring) {
  ByteReader in(bytes);
  ring.generation = in.u64();
  ring.sealed = in.sized();
  while (in.ok() && !in.done()) {
    Keyring::Member& member = ring.members[std::string(in.sized())];
    for (Bytes* part : {&member.name, &member.public_key, &member.box}) *part = in.sized();
  }
  return in.ok();
}

}  // namespace

Result<std::vector<LockerId>> Keyring::slots() const { return local_.list(Shelf::keys, slot_at(0), kSlotsMax); }

/// Every box is tried, since a folder that was moved to another machine has the key of another id.
Result<void> Keyring::open(Ring& ring) const {
  HF_TRY(const auto used, slots());
  for (const LockerId& slot : used) {
    HF_TRY(std::optional<Bytes> kept, local_.get(Shelf::keys, slot, kPrivateKey));
    if (!kept) continue;
    HF_TRY(const Key256 private_key, Key256::from(*kept));
    wipe(*kept);
    for (const auto& [id, member] : ring.members) {
      if (const auto key = unseal_with(private_key, member.box)) return unseal_keys(ring, *key);
    }
  }
  return {};
}

Result<void> Keyring::read() {
  const Bytes wanted[] = {kRingItem};
  Read read;
  read.items(wanted).start(cluster_, kRing);
  const int result = read.wait();
  auto ring = std::make_shared<Ring>();
  if (result == -ENOENT && current()->version == 0) {
    ring->is_open = true;
  } else {
    if (result < 0) return cluster_.error(result, kRing);
    ring->version = read.version();
    if (ring->version == current()->version) return {};
    const std::vector<Item> items = read.take_items();
    if (items.empty()) return damaged_ring();
    auto plain = unseal(cluster_key_, kRingPlaces.front(), items.front().value);
    while (!plain && ++ring->format_age < kRingPlaces.size())
      plain = unseal(cluster_key_, kRingPlaces.at(ring->format_age), items.front().value);
    if (!plain || !decode_ring(*plain, *ring)) return damaged_ring();
    HF_CHECK(open(*ring));
  }
  ring_ = std::move(ring);
  return {};
}

Result<void> Keyring::refresh() {
  const std::lock_guard lock(mutex_);
  return read();
}

Result<void> Keyring::require_open() const {
  if (current()->is_open) return {};
  return fail(Code::corrupt, "storage.shelf.key", options_.server,
              "the data: folder has no key that opens this store, because it is new or an old copy. First start a "
              "server that has served this store before, then start this one, which gets the keys from it");
}

/// What was written is read back, so a write whose answer was lost needs no care of its own.
Result<void> Keyring::update(const std::function<bool(Ring&)>& change) {
  for (const Patience patience(cluster_);;) {
    HF_CHECK(read());
    if (options_.role != RadosOptions::Role::observer) HF_CHECK(require_open());
    Ring ring = *current();
    if (!change(ring)) return {};
    if (patience.is_over()) return cluster_.error(-ETIMEDOUT, kRing, true);
    if (ring.is_open) HF_CHECK(seal_keys(ring));
    Write write;
    ring.version == 0 ? write.create() : write.require_version(ring.version);
    write.put(kRingItem, seal(cluster_key_, kRingPlaces.at(ring.format_age), encode_ring(ring)))
        .start(cluster_, kRing);
    const int result = write.wait();
    if (result < 0 && !is_lost_race(result) && result != -ETIMEDOUT) return cluster_.error(result, kRing, true);
  }
}

Result<Secret> Keyring::find(const LockerId& name) {
  if (!current()->keys.contains(name)) HF_CHECK(refresh());
  HF_CHECK(require_open());
  const auto ring = current();
  const auto found = ring->keys.find(name);
  return found == ring->keys.end() ? nullptr : found->second;
}

Result<void> Keyring::add(std::span<const LockerId> names) {
  const std::lock_guard lock(mutex_);
  return update([names](Ring& ring) {
    const std::size_t before = ring.keys.size();
    for (const LockerId& name : names) ring.keys.emplace(name, std::make_shared<const Key256>(Key256::random()));
    return ring.keys.size() != before;
  });
}

Result<void> Keyring::drop(std::span<const LockerId> names) {
  const std::lock_guard lock(mutex_);
  return update([names](Ring& ring) {
    const std::size_t before = ring.keys.size();
    for (const LockerId& name : names) ring.keys.erase(name);
    ++ring.generation;
    return ring.keys.size() != before;
  });
}

Result<void> Keyring::exclude_legacy_servers() {
  const std::lock_guard lock(mutex_);
  return update([](Ring& ring) { return std::exchange(ring.format_age, 0) > 0; });
}

Result<void> Keyring::make_next() {
  if (next_) return {};
  HF_TRY(const auto used, slots());
  std::uint32_t number = 1;
  while (std::ranges::binary_search(used, slot_at(number))) ++number;
  const Key256 key = Key256::random();
  LockerChange change{Shelf::keys, slot_at(number), 0, {{kPrivateKey, Bytes(key.view())}}, {}};
  const auto kept = local_.apply({&change, 1});
  wipe(change.puts.front().value);
  HF_CHECK(kept.front());
  next_ = Next{change.locker, public_key_of(key), current()->generation};
  return {};
}

std::optional<std::uint64_t> Keyring::renewed() const {
  const std::int64_t generation = renewed_;
  return generation < 0 ? std::nullopt : std::optional(static_cast<std::uint64_t>(generation));
}

/// The new key is on disk before the ring names it, and the old ones go only after the ring was seen to. So this server
/// can open the ring after a crash at any point.
Result<void> Keyring::renew() {
  const std::lock_guard lock(mutex_);
  HF_CHECK(require_open());
  while (next_ || renewed() != current()->generation) {
    HF_CHECK(make_next());
    HF_CHECK(update([this](Ring& ring) {
      Member& self = ring.members[options_.server_id];
      self.name = options_.server;
      return std::exchange(self.public_key, next_->public_key) != next_->public_key;
    }));
    // A slot that is free may still be in the files, if a crash cut its shredding short.
    HF_TRY(const auto used, slots());
    std::vector<LockerId> old;
    for (std::uint32_t number = 1; number <= 2 || slot_at(number) <= used.back(); ++number) {
      if (slot_at(number) != next_->slot) old.push_back(slot_at(number));
    }
    HF_CHECK(local_.shred(Shelf::keys, old));
    renewed_ = static_cast<std::int64_t>(next_->generation);
    next_.reset();
  }
  return {};
}

Result<Bytes> Keyring::application() {
  const std::lock_guard lock(mutex_);
  HF_CHECK(make_next());
  return next_->public_key;
}

Result<void> Keyring::admit(const std::string& id, const Member& member, ByteView replaces) {
  const std::lock_guard lock(mutex_);
  return update([&](Ring& ring) { return std::exchange(ring.members[id], member).public_key == replaces; });
}

Result<void> Keyring::remove(const std::string& id) {
  const std::lock_guard lock(mutex_);
  return update([&id](Ring& ring) { return ring.members.size() > 1 && ring.members.erase(id) > 0; });
}

}  // namespace holdfast::storage
