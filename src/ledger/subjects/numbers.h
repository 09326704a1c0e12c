#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.h"
#include "ledger/snapshot_io.h"
#include "ledger/subjects/chunked.h"

namespace holdfast::ledger {

/// A set of pseudonyms that numbers them in the order of their arrival, so that a rolling limit keeps four bytes a
/// subject and not a pseudonym. Each takes 16 bytes, and 4 bytes for each place of a table that is 1/3 to 3/4 full.
/// What a number leaves of those 4 bytes holds bits of the hash, so that nearly always only one pseudonym is looked at.
/// The next larger table is built in small steps, so no add() takes time in proportion to the size.
class Numbers {
 public:
  static constexpr std::uint32_t kNone = ~0u;
  static constexpr std::size_t kMax = 1u << 31;

  /// kNone when it has none.
  std::uint32_t find(const Pseudonym& subject) const;
  bool contains(const Pseudonym& subject) const { return find(subject) != kNone; }
  /// Its number, a new one if need be.
  std::uint32_t add(const Pseudonym& subject);
  std::uint32_t size() const { return static_cast<std::uint32_t>(subjects_.size()); }
  const Pseudonym& operator[](std::uint32_t number) const { return subjects_[number]; }
  const Chunked<Pseudonym>& subjects() const { return subjects_; }
  std::size_t size_bytes() const {
    return subjects_.size_bytes() + ((table_.capacity() + next_table_.capacity()) * sizeof(std::uint32_t));
  }

  /// Keeps those with a true in `keep`, in their order, under new numbers; answers the new number, or kNone, of each.
  std::vector<std::uint32_t> keep(const std::vector<bool>& keep);

  void encode(SnapshotWriter& out) const;
  void decode(SnapshotReader& in);  ///< into an empty one; fails `in` for anything else than what encode() wrote

 private:
  /// Marks and numbers by hash, with linear probing. Its size is a power of two, and kNone is a free place.
  using Table = std::vector<std::uint32_t>;

  /// Where `subject` stands in `table`, or the free place where it would.
  std::size_t place_of(const Table& table, const Pseudonym& subject) const;
  /// Enters the numbers [from, to). False if one of their pseudonyms is there already.
  bool enter(Table& table, std::uint32_t from, std::uint32_t to) const;
  /// Builds the table at once. False if a pseudonym occurs twice.
  bool make_table();
  /// One step towards the table of twice the size.
  void grow();

  Chunked<Pseudonym> subjects_;
  Table table_, next_table_;
  std::uint32_t next_entered_ = 0;  ///< how many numbers next_table_ has
};

}  // namespace holdfast::ledger
