#pragma once

#include <array>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "storage/movable.h"
#include "storage/rados/maps.h"
#include "storage/rados/shelf_keys.h"
#include "storage/rules.h"

namespace holdfast::storage {

/// The lockers of one shelf: each an object, with its items in the omap and its state in an attribute. A change is one
/// operation that asserts the state that was seen. Thread-safe, also against other processes.
class RadosLockers {
 public:
  /// `secrets`: seals what lies here; null: values lie as they are.
  RadosLockers(Cluster& cluster, Maps& maps, Splitter& splitter, Shelf shelf, ShelfKeys* secrets);

  Result<std::optional<Bytes>> get(const LockerId& id, ByteView key) const;
  Result<LockerState> state(const LockerId& id) const;
  /// In the order of `ids`, with the reads in flight together.
  Result<std::vector<LockerState>> states(std::span<const LockerId> ids) const;
  /// As Store::fetch. A following `apply` uses the states that it read.
  std::vector<Result<LockerContent>> fetch(std::span<const LockerRead> reads) const;
  /// Those of `changes` that `which` names, in that order; answers into `results`. `places`: as MovableStore::place.
  void apply(std::span<const LockerChange> changes, std::span<const std::size_t> which,
             std::vector<Result<Version>>& results, bool places = false);
  Result<void> scan(const LockerId& id, ByteView prefix, ByteView from,
                    const std::function<bool(ByteView, ByteView)>& visit) const;
  Result<void> remove(std::span<const LockerId> ids);
  Result<std::vector<ListedLocker>> list(std::optional<LockerId> after, std::size_t count) const;
  /// Takes removed lockers out of the listings. Nobody may write them during the call.
  Result<void> unlist(std::span<const LockerId> ids);

  std::string object_of(const LockerId& id) const;
  /// The map of the ids that begin with this byte.
  std::string listing_of(unsigned first_byte) const;
  static constexpr unsigned kListings = 256;

 private:
  /// A state as it lies there: with marks of the last changes, by which a change whose answer was lost is known again.
  struct Seen {
    std::string text;  ///< as the attribute has it; empty: there is no object
    LockerState state;
    std::vector<std::string> marks;  ///< of the newest change, the one before …
    std::string token;               ///< of its parts (maps.h)
    Secret secret;                   ///< read after the state was; null: not known
  };
  struct Work;

  static std::optional<Seen> parse(const std::string& text);
  Result<Seen> seen_by(Read& read, const LockerId& id, bool for_write = false) const;
  Result<Seen> seen_in(const Maps::Page& page, const LockerId& id) const;
  Result<Seen> seen_from(const std::string& state, const std::string& token, const LockerId& id) const;
  /// Converts stored items to the caller's keys and values. Drops those whose secret is gone.
  Result<std::vector<Item>> decoded(const LockerId& id, std::vector<Item> stored, const Secret& secret) const;
  Result<LockerContent> fetch_alone(const LockerRead& read) const;
  Result<void> add_existing(std::span<const LockerId> named, std::size_t count, std::vector<ListedLocker>& out) const;

  Result<void> look(std::vector<Work>& works) const;
  Result<void> prepare(std::vector<Work*>& due);
  bool is_due(Work& work) const;
  void send(Work& work) const;
  void take_answer(Work& work);
  void run(std::vector<Work> works);

  /// The value of an item as it was put. Nothing: its secret is gone, and so is it.
  Result<std::optional<Bytes>> opened(const LockerId& id, const Item& item, const Secret& secret) const;
  Bytes place_of(const LockerId& id, ByteView stored_key) const;

  /// What this process saw last, which saves most changes a read. Never trusted for a refusal.
  std::optional<Seen> remembered(const LockerId& id) const;
  void remember(const LockerId& id, std::optional<Seen> seen) const;

  Cluster& cluster_;
  Maps& maps_;
  Splitter& splitter_;
  const char letter_;
  const std::uint64_t first_page_;  ///< items
  ShelfKeys* const secrets_;
  std::array<std::timed_mutex, 16> unconditional_writers_;  ///< by the last byte of the locker
  mutable std::mutex seen_mutex_;
  mutable std::unordered_map<LockerId, Seen, FixedHasher> seen_;
};

}  // namespace holdfast::storage
