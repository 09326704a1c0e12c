// The credentials with which each party has called, so that a verifier can check releases against revocations.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "ledger/governance/orders.h"

namespace holdfast::ledger {

class Certificates {
 public:
  /// A party's oldest certificate is forgotten beyond this many, and is logged again if it is used again.
  static constexpr std::size_t kKeptMax = 1024;

  bool knows(std::string_view party, const Hash& certificate) const;
  /// True if the log has credentials of `party`, or an order blocks its certificates, and it has none that works.
  bool is_blocked(std::string_view party, const Orders& orders, UnixMillis at) const;
  /// The parties that have used a certificate that `order` names.
  std::vector<std::string> users_of(const Order& order) const;

  void add(const std::string& party, const evidence::CertificateUsed& used, const Orders& orders);
  /// A party that signs in to the console with its signing key needs no certificate until then.
  void add_session(const std::string& party, UnixMillis until);
  /// Must be called whenever an order was given or lifted.
  void apply(const Orders& orders);

  void encode(Bytes& out) const;
  void decode(ByteReader& in, const Orders& orders);

 private:
  struct Known {
    evidence::CertificateUsed used;
    UnixMillis blocked_until = 0;  ///< derived from the orders, so that a release does not have to search them
  };
  struct Credentials {
    std::deque<Known> certificates;  ///< oldest first
    UnixMillis session_until = 0;
  };

  std::map<std::string, Credentials, std::less<>> by_party_;
};

}  // namespace holdfast::ledger
