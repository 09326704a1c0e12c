// Reads the entries of an index in its order: the union over a query's values, and the intersection over its words.
#pragma once

#include <deque>
#include <vector>

#include "vault/index/record_entries.h"

namespace holdfast::vault {

struct Posting {
  Bytes position;
  storage::Item item;
  std::size_t value = 0;  ///< which of the query's values it is under
};

/// The entries under any of several values. A record that is under more than one is returned once.
class PostingList {
 public:
  explicit PostingList(const storage::Store& store) : store_(&store) {}
  void add(record_entries::ValueRange range) { ranges_.emplace_back(std::move(range), ranges_.size()); }

  /// The first entry after `position`, or null. Positions must not decrease from call to call. The first read of the
  /// store takes `batch` entries of each value.
  Result<Posting*> first_after(ByteView position, std::size_t batch);
  /// True if a lookup by key has shown that `position` is not in the list. False says nothing.
  Result<bool> lacks(const Bytes& position);
  /// The entries that were read, plus a charge for each seek.
  std::size_t cost() const { return cost_; }

 private:
  Result<void> refill(ByteView position);

  const storage::Store* store_;
  std::vector<std::pair<record_entries::ValueRange, std::size_t>> ranges_;  ///< that may have more entries
  std::deque<Posting> buffer_;
  std::size_t batch_ = 0, cost_ = 0, lookups_ = 0;
  std::size_t uses_ = 0;  ///< of the buffer since it was filled
};

/// The records that are in all of the lists.
class Postings {
 public:
  /// It returns the positions above `after` whose order is at most `last_order`.
  Postings(std::vector<PostingList> lists, Bytes after, Bytes last_order)
      : lists_(std::move(lists)), position_(std::move(after)), last_order_(std::move(last_order)) {}

  /// Up to `count` more. It returns early after a bounded amount of work, possibly with none.
  Result<std::vector<Posting>> next(std::size_t count);
  bool is_exhausted() const { return is_exhausted_; }
  /// Everything up to here has been returned.
  const Bytes& position() const { return position_; }

 private:
  std::size_t cost() const;
  /// True if the lists after the first have `position_`. Otherwise it may advance that.
  Result<bool> confirm(std::size_t batch);

  std::vector<PostingList> lists_;
  Bytes position_, last_order_;
  bool is_exhausted_ = false;
};

}  // namespace holdfast::vault
