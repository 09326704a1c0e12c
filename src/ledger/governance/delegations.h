// Powers that parties have delegated to the personal keys of their staff (docs/oversee/orders.md).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"
#include "base/note.h"
#include "ledger/ledger.h"

namespace holdfast::ledger {

/// A key's label is public, so that of a staff key is always this prefix and the party's name.
inline constexpr std::string_view kStaffLabel = "staff@";
inline bool is_staff_key(std::string_view key) { return key.starts_with(kStaffLabel); }
/// "staff@treasury+1a2b3c4d": a verifier key without its bytes.
inline std::string short_key(std::string_view key) {
  return std::string(key.substr(0, key.find('+', key.find('+') + 1)));
}

/// The name behind a delegation's digest. It travels beside the order, because orders are public.
struct StaffName {
  std::string name;
  Hash salt;

  Hash digest() const;
  /// Checks that this is a printable name, and the one that `order` commits to. Errors: invalid "staff.name".
  Result<void> check(const Order& order) const;
  /// The value of the header Holdfast-Staff-Name: the salt and the name, in base64url.
  std::string encode() const;
  /// A malformed value gives an empty name, which check() refuses.
  static StaffName decode(std::string_view header);
};

struct Delegation {
  Ledger::Suspension given;              ///< the order
  std::string name;                      ///< private; empty if it is withheld
  std::vector<agreement::Power> powers;  ///< the order's, without those that an agreement has withdrawn since
  UnixMillis until = 0;                  ///< when it ends, or ended

  const std::string& party() const { return given.says.party; }
  const std::string& key() const { return given.says.name; }
  bool stands(UnixMillis at) const { return at < until; }
  bool has(agreement::Power power) const;
};

/// The signatures that count for an order: one key for each party.
struct OrderSigners {
  std::vector<agreement::PartyIndex> parties;  ///< sorted
  std::vector<std::string> keys;               ///< in the same order
  std::vector<std::string> staff;              ///< the names behind the staff keys among them
  std::optional<Error> ignored;                ///< why the signature of a staff key did not count
};

class Delegations {
 public:
  /// Oldest first. An ended one stays until every order that was signed before its end has expired.
  const std::vector<Delegation>& all() const { return all_; }
  /// The delegation of `key` that is in force at `at`, or null.
  const Delegation* find(std::string_view key, UnixMillis at) const;

  /// Errors: "note.signature.wrong".
  Result<OrderSigners> signers(const agreement::Plan& plan, const Order& order, const Note& note, UnixMillis at) const;
  /// Judges an order that delegates or revokes.
  Result<void> may_change(const agreement::Plan& plan, const Order& order, const OrderSigners& by, UnixMillis at) const;
  Result<void> may_sign_in(const evidence::Entry& entry, const evidence::SessionOpened& opened) const;

  /// Applies an order that delegates or revokes. A delegation replaces an earlier one of its key.
  void take(const Ledger::Suspension& given, std::string name);
  /// Removes, for good, the powers that `next` no longer allows, and all powers of a party whose key it changes.
  void adopt(const agreement::Plan& before, const agreement::Plan& next, UnixMillis at);
  void end_all(UnixMillis at);
  void advance(UnixMillis at);

  void encode(Bytes& out) const;
  void decode(ByteReader& in);

 private:
  Result<void> may_delegate(const agreement::Plan& plan, const Order& order, UnixMillis at) const;

  std::vector<Delegation> all_;
};

/// Checks the private members of an order's entry, as far as they and the names of the signers are known.
Result<void> check_staff_names(const evidence::Entry& entry, const evidence::OrderGiven& given, const Order& order,
                               const OrderSigners& by);

}  // namespace holdfast::ledger
