#include "storage/rados/shelf_keys.h"

#include <algorithm>
#include <list>
#include <map>
#include <set>

#include "storage/rados/parts.h"

namespace holdfast::storage {
namespace {

// A drawer's attributes. While it is being re-encrypted, `next` names the new key and `cursor` the last secret that is
// done. `stale` is set when a secret was discarded after the newest key came into use.
constexpr char kKeyName[] = "key", kNextKeyName[] = "next", kCursor[] = "cursor", kStale[] = "stale";
constexpr std::size_t kNameBytes = 15, kDrawersPerStep = 32;

std::string drawer_object(std::uint8_t drawer) {
  return "drawer/" + to_hex(ByteView(reinterpret_cast<char*>(&drawer), 1));
}

/// A key's name in the keyring: the drawer first, so that a drawer's keys are listed together.
std::optional<LockerId> key_place(std::uint8_t drawer, const std::string& name) {
  const auto id = from_hex(name);
  if (!id || id->size() != kNameBytes) return std::nullopt;
  return LockerId::from(Bytes(1, static_cast<char>(drawer)) + *id);
}

std::unexpected<Error> missing_key(std::uint8_t drawer) {
  return fail(
      Code::corrupt, "storage.shelf.key", drawer_object(drawer),
      "the keyring has no key for this drawer, so its subjects' data cannot be read; restore a backup");
}

bool is_missing_key(const Error& error) { return error.slug == "storage.shelf.key"; }

std::unexpected<Error> damaged_drawer(std::uint8_t drawer) {
  return fail(Code::corrupt, "storage.corrupt", drawer_object(drawer),
              "a secret in this drawer cannot be decrypted with the drawer's key; restore the pool from a backup");
}

/// The caller wipes it.
std::optional<Bytes> unseal_secret(std::span<const Key256> keys, const Item& item) {
  for (const Key256& key : keys) {
    if (auto secret = unseal(key, item.key, item.value)) return secret;
  }
  return std::nullopt;
}

std::string key_names(const Read& read) { return read.attribute(kKeyName) + read.attribute(kNextKeyName); }

}  // namespace

// ---- Keys

Result<Key256> ShelfKeys::key(Drawer drawer, const std::string& name) const {
  const auto place = key_place(drawer, name);
  if (!place) return missing_key(drawer);
  HF_TRY(const Secret found, keyring_.find(*place));
  if (!found) return missing_key(drawer);
  return found->copy();
}

Result<std::map<ShelfKeys::Drawer, std::string>> ShelfKeys::new_keys(const std::vector<Drawer>& drawers) {
  std::map<Drawer, std::string> out;
  std::vector<LockerId> places;
  for (const Drawer drawer : drawers) {
    const std::string& name = out[drawer] = to_hex(random_bytes(kNameBytes));
    places.push_back(*key_place(drawer, name));
  }
  if (!places.empty()) HF_CHECK(keyring_.add(places));
  return out;
}

std::vector<std::string> ShelfKeys::names(Drawer drawer) const {
  std::vector<std::string> out;
  const auto ring = keyring_.current();
  LockerId first{};
  first.bytes.front() = drawer;
  for (auto at = ring->keys.lower_bound(first); at != ring->keys.end() && at->first.bytes.front() == drawer; ++at) {
    out.push_back(to_hex(at->first.view().substr(1)));
  }
  return out;
}

Result<std::vector<Key256>> ShelfKeys::keys_of(Drawer drawer, const Read& read) const {
  std::vector<Key256> out;
  HF_TRY(out.emplace_back(), key(drawer, read.attribute(kKeyName)));
  if (const std::string next = read.attribute(kNextKeyName); !next.empty()) {
    HF_TRY(out.emplace_back(), key(drawer, next));
  }
  return out;
}

// ---- Drawers

Result<std::vector<Secret>> ShelfKeys::find(std::span<const LockerId> lockers) const {
  std::vector<Secret> out(lockers.size());
  std::map<Drawer, std::vector<std::size_t>> by_drawer;
  for (std::size_t i = 0; i < lockers.size(); ++i) by_drawer[drawer_of(lockers[i])].push_back(i);
  const Patience patience(cluster_);
  while (!by_drawer.empty()) {
    std::map<Drawer, Read> reads;
    for (const auto& [drawer, wanted] : by_drawer) {
      std::vector<Bytes> ids;
      for (const std::size_t i : wanted) ids.push_back(to_hex(lockers[i].view()));
      Read& read = reads[drawer];
      read.attributes().items(ids).start(cluster_, drawer_object(drawer));
    }
    for (auto& [drawer, read] : reads) {
      const int result = read.wait();
      if (result < 0 && result != -ENOENT) return cluster_.error(result, drawer_object(drawer));
      if (result == -ENOENT) {
        by_drawer.erase(drawer);
        continue;
      }
      const std::vector<Item> found = read.take_items();
      if (found.empty()) {
        by_drawer.erase(drawer);
        continue;
      }
      const auto key = keys_of(drawer, read);
      if (!key) {
        // It may have been replaced since the drawer was read.
        if (is_missing_key(key.error()) && !patience.is_over()) {
          Read again;
          again.attributes().start(cluster_, drawer_object(drawer));
          if (again.wait() == 0 && key_names(again) != key_names(read)) continue;
        }
        return std::unexpected<Error>(key.error());
      }
      for (const std::size_t i : by_drawer[drawer]) {
        const Bytes id = to_hex(lockers[i].view());
        const auto item = std::ranges::find(found, id, &Item::key);
        if (item == found.end()) continue;
        auto secret = unseal_secret(*key, *item);
        auto opened = secret ? Key256::from(*secret) : Result<Key256>(fail(Code::corrupt, "storage.corrupt", "", ""));
        if (secret) wipe(*secret);
        if (!opened) {
          return damaged_drawer(drawer);
        }
        out[i] = std::make_shared<const Key256>(std::move(*opened));
      }
      by_drawer.erase(drawer);
    }
  }
  return out;
}

Result<std::vector<Secret>> ShelfKeys::make(std::span<const LockerId> lockers) {
  const Patience patience(cluster_);
  std::vector<Secret> out(lockers.size());
  for (;;) {
    std::map<Drawer, std::vector<std::size_t>> absent;
    for (std::size_t i = 0; i < lockers.size(); ++i) {
      if (!out[i]) absent[drawer_of(lockers[i])].push_back(i);
    }
    if (absent.empty()) return out;
    if (patience.is_over()) return cluster_.error(-ETIMEDOUT, "drawer", true);

    // Under the mutex, so that nobody destroys the key that is about to be used for the first time.
    const std::lock_guard lock(change_);
    std::map<Drawer, Read> reads;
    for (const auto& [drawer, which] : absent) reads[drawer].attributes().start(cluster_, drawer_object(drawer));
    std::map<Drawer, Write> writes;
    std::vector<Secret> made(lockers.size());
    for (auto& [drawer, read] : reads) {
      const int result = read.wait();
      if (result < 0 && result != -ENOENT) return cluster_.error(result, drawer_object(drawer));
      const bool exists = result == 0;
      Write& write = writes[drawer];
      std::string name = exists ? read.attribute(kKeyName) : std::string();
      if (exists) {
        const std::string next = read.attribute(kNextKeyName);
        write.require(kKeyName, name).require(kNextKeyName, next);
        if (!next.empty()) name = next;
      } else {
        // A key that is here already may be that of a drawer whose making is still on its way.
        const std::vector<std::string> kept = names(drawer);
        if (kept.empty()) {
          HF_TRY(auto fresh, new_keys({drawer}));
          name = std::move(fresh[drawer]);
        } else {
          name = kept.front();
        }
        write.create().set(kKeyName, name);
      }
      HF_TRY(const Key256 key, this->key(drawer, name));
      std::vector<Item> items;
      for (const std::size_t i : absent[drawer]) {
        const Bytes id = to_hex(lockers[i].view());
        if (exists) write.require_item(id, {});
        made[i] = std::make_shared<const Key256>(Key256::random());
        items.push_back({id, seal(key, id, made[i]->view())});
      }
      write.put(items).start(cluster_, drawer_object(drawer));
    }
    bool is_beaten = false;
    for (auto& [drawer, write] : writes) {
      const int result = write.wait();
      if (result == 0) {
        for (const std::size_t i : absent[drawer]) out[i] = made[i];
      } else if (is_lost_race(result) || result == -ETIMEDOUT) {
        is_beaten = true;
      } else {
        return cluster_.error(result, drawer_object(drawer), true);
      }
    }
    if (!is_beaten) return out;
    HF_TRY(const std::vector<Secret> there, find(lockers));
    for (std::size_t i = 0; i < lockers.size(); ++i) {
      if (!out[i]) out[i] = there[i];
    }
  }
}

Result<std::vector<LockerId>> ShelfKeys::owners(Drawer drawer, const std::optional<LockerId>& after) const {
  Read read;
  read.page(after ? to_hex(after->view()) : Bytes(), {}, kPageMax).start(cluster_, drawer_object(drawer));
  const int result = read.wait();
  if (result == -ENOENT) return std::vector<LockerId>();
  if (result < 0) return cluster_.error(result, drawer_object(drawer));
  std::vector<LockerId> out;
  for (const Item& item : read.take_items()) {
    const auto id = LockerId::from(from_hex(item.key).value_or(Bytes()));
    if (!id) return damaged_drawer(drawer);
    out.push_back(*id);
  }
  return out;
}

std::set<ShelfKeys::Drawer> ShelfKeys::all_drawers() {
  std::set<Drawer> out;
  for (unsigned i = 0; i < kDrawers; ++i) out.insert(static_cast<Drawer>(i));
  return out;
}

Result<void> ShelfKeys::check() const {
  const Patience patience(cluster_);
  std::map<Drawer, std::string> unchecked;  // with the key names that were missing at the last look
  for (const Drawer drawer : all_drawers()) unchecked[drawer];
  while (!unchecked.empty()) {
    std::map<Drawer, Read> reads;
    for (const auto& each : unchecked) reads[each.first].attributes().start(cluster_, drawer_object(each.first));
    for (auto& [drawer, read] : reads) {
      const int result = read.wait();
      if (result < 0 && result != -ENOENT) return cluster_.error(result, drawer_object(drawer));
      const auto keys = result == 0 ? keys_of(drawer, read) : std::vector<Key256>();
      if (keys) {
        unchecked.erase(drawer);
      } else if (std::exchange(unchecked[drawer], key_names(read)) == key_names(read) || patience.is_over()) {
        return std::unexpected<Error>(keys.error());  // otherwise the leader may have replaced the key meanwhile
      }
    }
  }
  return {};
}

// ---- Erasure

Result<void> ShelfKeys::discard(std::span<const LockerId> lockers) {
  std::map<Drawer, std::vector<Bytes>> left;
  for (const LockerId& locker : lockers) left[drawer_of(locker)].push_back(to_hex(locker.view()));
  const std::lock_guard lock(change_);
  for (const Patience patience(cluster_); !left.empty();) {
    std::map<Drawer, Read> reads;
    for (const auto& [drawer, ids] : left) reads[drawer].items(ids).start(cluster_, drawer_object(drawer));
    std::map<Drawer, Write> writes;
    for (auto& [drawer, read] : reads) {
      const int result = read.wait();
      if (result < 0 && result != -ENOENT) return cluster_.error(result, drawer_object(drawer));
      if (result == -ENOENT || read.take_items().empty()) {
        left.erase(drawer);
      } else {
        writes[drawer].drop(left[drawer]).set(kStale, "1").start(cluster_, drawer_object(drawer));
      }
    }
    for (auto& [drawer, write] : writes) {
      const int result = write.wait();
      if (result == -ETIMEDOUT && !patience.is_over()) continue;
      if (result < 0) return cluster_.error(result, drawer_object(drawer), true);
      left.erase(drawer);
    }
  }
  return {};
}

/// One write to a drawer. It asserts the object's version, which also keeps out every earlier write that is still in
/// flight. Once it is confirmed, the keys that the drawer does not name can therefore be dropped.
struct ShelfKeys::Step {
  Drawer drawer = 0;
  Read head, page;
  std::string key, next;  ///< after `send`: as the write leaves them
  bool is_stale = false;
  Write write;
};

Result<void> ShelfKeys::send(Step& step) const {
  const std::string object = drawer_object(step.drawer);
  step.write.require_version(step.head.version());
  if (!step.next.empty()) {
    // A page of a later version is harmless, because the write then fails.
    if (const int result = step.page.wait(); result < 0) return cluster_.error(result, object);
    std::vector<Item> items = step.page.take_items();
    HF_TRY(const std::vector<Key256> old_keys, keys_of(step.drawer, step.head));
    HF_TRY(const Key256 new_key, key(step.drawer, step.next));
    for (Item& item : items) {
      auto secret = unseal_secret(old_keys, item);
      if (!secret) return damaged_drawer(step.drawer);
      item.value = seal(new_key, item.key, *secret);
      wipe(*secret);
    }
    const bool is_last = !step.page.has_more() || items.empty();
    if (is_last) step.key = std::exchange(step.next, {});
    step.write.put(items).set(kCursor, is_last ? Bytes() : items.back().key);
  }
  step.write.set(kKeyName, step.key).set(kNextKeyName, step.next).set(kStale, step.is_stale ? "1" : "");
  step.write.start(cluster_, object);
  return {};
}

Result<bool> ShelfKeys::advance(std::span<const Drawer> drawers, std::set<Drawer>& unfinished) {
  const std::lock_guard lock(change_);
  std::list<Step> steps;
  for (const Drawer drawer : drawers) {
    Step& step = steps.emplace_back();
    step.drawer = drawer;
    step.head.attributes().start(cluster_, drawer_object(drawer));
  }
  std::vector<Drawer> beginning;
  for (Step& step : steps) {
    const int result = step.head.wait();
    if (result < 0 && result != -ENOENT) return cluster_.error(result, drawer_object(step.drawer));
    if (result == 0) {
      step.key = step.head.attribute(kKeyName);
      step.next = step.head.attribute(kNextKeyName);
      step.is_stale = !step.head.attribute(kStale).empty();
    }
    if (step.is_stale || !step.next.empty()) {
      step.page.page(step.head.attribute(kCursor), {}, kPageMax).start(cluster_, drawer_object(step.drawer));
      if (step.next.empty()) beginning.push_back(step.drawer);
    } else if (result == -ENOENT || names(step.drawer).size() <= 1) {
      unfinished.erase(step.drawer);
    }
  }
  bool has_advanced = steps.remove_if([&](const Step& step) { return !unfinished.contains(step.drawer); }) > 0;
  HF_TRY(const auto fresh, new_keys(beginning));
  for (Step& step : steps) {
    if (const auto name = fresh.find(step.drawer); name != fresh.end()) step.next = name->second, step.is_stale = false;
    HF_CHECK(send(step));
  }
  std::vector<LockerId> old;
  for (Step& step : steps) {
    const int result = step.write.wait();
    if (is_lost_race(result) || result == -ETIMEDOUT) continue;
    if (result < 0) return cluster_.error(result, drawer_object(step.drawer), true);
    has_advanced = true;
    for (const std::string& name : names(step.drawer)) {
      const auto place = key_place(step.drawer, name);
      if (place && name != step.key && name != step.next) old.push_back(*place);
    }
    if (step.next.empty() && !step.is_stale) unfinished.erase(step.drawer);
  }
  if (!old.empty()) HF_CHECK(keyring_.drop(old));
  return has_advanced;
}

Result<bool> ShelfKeys::rekey(std::set<Drawer> drawers, const std::function<bool()>& stop) {
  for (Patience patience(cluster_); !drawers.empty();) {
    if (stop()) return false;
    const auto count = static_cast<std::ptrdiff_t>(std::min(kDrawersPerStep, drawers.size()));
    const std::vector<Drawer> some(drawers.begin(), std::next(drawers.begin(), count));
    HF_TRY(const bool has_advanced, advance(some, drawers));
    if (has_advanced) patience = Patience(cluster_);
    if (patience.is_over()) return cluster_.error(-ETIMEDOUT, drawer_object(some.front()), true);
  }
  return true;
}

}  // namespace holdfast::storage
