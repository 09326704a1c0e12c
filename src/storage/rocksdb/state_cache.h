#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "storage/rules.h"

namespace holdfast::storage {

/// Recently seen states of lockers. A state is read before a change is drafted, and again when it is applied. No call
/// waits for the disk, and no entry is ever older than the database. Thread-safe.
class StateCache {
 public:
  struct Lookup {
    std::optional<LockerState> state;
    std::uint64_t generation = 0;
  };

  Lookup find(const LockerId& id) {
    Slot& slot = slot_of(id);
    const std::lock_guard lock(slot.mutex);
    return {slot.id == id ? slot.state : std::nullopt, slot.generation};
  }

  /// Keeps a state that was read after `find` returned `generation`, unless a write may have overtaken the read.
  void fill(const LockerId& id, LockerState state, std::uint64_t generation) {
    Slot& slot = slot_of(id);
    const std::lock_guard lock(slot.mutex);
    if (slot.writers > 0 || slot.generation != generation) return;
    slot.id = id;
    slot.state = state;
  }

  /// The caller holds the locker's lock until after `end_write`.
  void begin_write(const LockerId& id) {
    Slot& slot = slot_of(id);
    const std::lock_guard lock(slot.mutex);
    ++slot.writers;
    if (slot.id == id) slot.state.reset();
  }

  /// `state` is empty after a failed write, whose effect is unknown.
  void end_write(const LockerId& id, std::optional<LockerState> state) {
    Slot& slot = slot_of(id);
    const std::lock_guard lock(slot.mutex);
    --slot.writers;
    ++slot.generation;
    slot.id = id;
    slot.state = state;
  }

 private:
  static constexpr std::size_t kSlots = 16384;

  struct Slot {
    std::mutex mutex;
    LockerId id;
    std::optional<LockerState> state;
    std::uint64_t generation = 0;
    unsigned writers = 0;
  };

  Slot& slot_of(const LockerId& id) { return slots_[std::hash<ByteView>{}(id.view()) % kSlots]; }

  std::vector<Slot> slots_ = std::vector<Slot>(kSlots);
};

}  // namespace holdfast::storage
