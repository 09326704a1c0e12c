// Recent restrictions and suspensions. A link that one of them has ended stays ended after it is lifted.
#pragma once

#include <map>

#include "agreement/plan.h"
#include "ledger/governance/order.h"

namespace holdfast::ledger {

/// It keeps each for at least as long as a link can last, and only under an agreement with files or mailed codes.
class Interruptions {
 public:
  bool empty() const { return last_.empty(); }
  void take_restriction(const agreement::Plan& plan, const Pseudonym& subject, std::uint64_t entry, UnixMillis at);
  void take_order(const agreement::Plan& plan, const Order& order, std::uint64_t entry, UnixMillis at);

  /// True if the log has such an interruption at index `entry` or later.
  bool of_subject(const Pseudonym& subject, std::uint64_t entry) const { return has('s', subject.view(), entry); }
  bool of_flow(std::string_view flow, std::uint64_t entry) const { return has('f', flow, entry); }
  /// Also of a party that operates this one, and of any certificate that an order names as the party's.
  bool of_party(const agreement::Plan& plan, agreement::PartyIndex party, std::uint64_t entry) const;

  void encode(Bytes& out) const;
  void decode(ByteReader& in);

 private:
  struct Interruption {
    std::uint64_t entry = 0;
    UnixMillis at = 0;
  };
  void add(const agreement::Plan& plan, char kind, ByteView name, const Interruption& interruption);
  bool has(char kind, ByteView name, std::uint64_t entry) const;

  std::map<Bytes, Interruption> last_;  ///< by kind and name
  UnixMillis newest_at_ = 0;
};

}  // namespace holdfast::ledger
