#pragma once

#include <string_view>
#include <vector>

#include "ledger/ledger.h"

namespace holdfast::ledger {

/// The emergencies that orders declared, until some days after their review.
class Emergencies {
 public:
  using Emergency = Ledger::Emergency;

  bool empty() const { return all_.empty(); }
  const std::vector<Emergency>& all() const { return all_; }
  const Emergency* find(const Hash& order) const;
  /// Null unless one has `flow` open at `at`.
  const Emergency* open(std::string_view flow, UnixMillis at) const;

  /// Takes in an order that opens, closes or reviews; others change nothing.
  void take(const Ledger::Suspension& given);
  void end(const Hash& order, UnixMillis at);
  void end_all(UnixMillis at);
  /// One more release by `flow`.
  void count(std::string_view flow, UnixMillis at);
  /// Forgets what was reviewed so long ago that no order from before can be given.
  void advance(UnixMillis at);

  void encode(Bytes& out) const;
  void decode(ByteReader& in);  ///< into an empty one; fails `in` for anything else than what encode() wrote

 private:
  std::vector<Emergency> all_;  ///< oldest first
};

}  // namespace holdfast::ledger
