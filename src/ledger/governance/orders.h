#pragma once

#include <map>
#include <string>
#include <vector>

#include "ledger/governance/delegations.h"
#include "ledger/ledger.h"

namespace holdfast::ledger {

/// True if `order`, which blocks certificates, covers this one. A subject's has no `party`.
bool names_certificate(const Order& order, std::string_view party, std::string_view serial, UnixMillis issued);

/// What orders stopped, and which could be given once more by their age.
class Orders {
 public:
  using Suspension = Ledger::Suspension;

  /// Has none been given that still matters?
  bool empty() const {
    return stopped_.empty() && certificates_.empty() && given_.empty() && delegations_.all().empty();
  }
  bool knows(const Hash& order) const { return given_.contains(order); }
  /// How many of those that still count were signed by just these?
  std::size_t count_by(const std::vector<std::string>& signed_by) const;
  /// Of parties, flows and modules; each release is held against these. Some may have ended.
  const std::vector<Suspension>& stopped() const { return stopped_; }
  const std::vector<Suspension>& certificates() const { return certificates_; }
  /// What `order` stopped; null when it did not, or was lifted.
  const Suspension* find(const Hash& order) const;

  const Delegations& delegations() const { return delegations_; }
  Delegations& delegations() { return delegations_; }

  /// Takes in an order, whatever it says. `counted_as` is what count_by() finds it by.
  void take(Suspension given, const std::vector<std::string>& counted_as);
  /// Forgets what has ended by `at`.
  void advance(UnixMillis at);

  void encode(Bytes& out) const;
  void decode(ByteReader& in);  ///< into an empty one; fails `in` for anything else than what encode() wrote

 private:
  struct Given {
    UnixMillis signed_at = 0;
    std::string by;
  };
  std::vector<Suspension>& place_of(Order::What what);

  std::vector<Suspension> stopped_, certificates_;
  std::map<Hash, Given> given_;
  Delegations delegations_;
};

}  // namespace holdfast::ledger
