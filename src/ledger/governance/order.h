#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"
#include "base/clock.h"
#include "base/result.h"

namespace holdfast::ledger {

/// An order's text has no more.
inline constexpr std::size_t kOrderBytesMax = 2048;
/// From its signature on an order can be given for so long. So one that was signed, never given and forgotten stops
/// nothing years later, and one from a machine without a network has the time to be carried.
inline constexpr std::chrono::milliseconds kOrderLasts = std::chrono::days(7);
/// By so much the clock of whoever signs may be ahead.
inline constexpr std::chrono::milliseconds kOrderAheadMax = std::chrono::minutes(5);

/// What parties bring about by their signature alone, without a new agreement: they stop something, or let it go on.
/// It is the text of a signed note, short enough to be read before it is signed:
///
///     Holdfast order
///     agreement: us-users
///     order: suspend party bytedance until 2026-12-24T00:00:00.000Z
///     signed: 2026-12-21T13:30:00.000Z
///     reason: an audit found a door open
///
/// Others open a flow in an emergency: "open flow rescue for 4h". Others answer who asked for something by a flow that
/// gives by request, and say again what is granted: "approve ticket 1041 of flow support with 5 subjects for 2h".
/// "rehearse party NAME until TIME" lets a party open an escrow copy for a test.
struct Order {
  enum class Does : std::uint8_t {
    suspend,
    revoke,
    resume,
    open,
    close,
    review,
    approve,
    refuse,
    declare,
    rehearse,
    delegate,
  };
  enum class What : std::uint8_t {
    party,         ///< nothing leaves for it, nor for whom it operates
    flow,          ///< nothing leaves by it
    module,        ///< it is not run, nor what it made used
    certificate,   ///< one, by its serial number
    certificates,  ///< all of a party's that were issued before a time
    ticket,        ///< a request, by its number
    order,         ///< the one that is lifted, or that declared the emergency
    gap,           ///< "declare gap 1200 to 1350 after ROOT"
    staff,         ///< a member of `party`'s staff, whose verifier key is `name`
  };
  std::string agreement;  ///< name
  Does does = Does::suspend;
  What what = What::party;
  std::string name;                  ///< of what; a certificate's number and an order's hash in hex, a ticket's number
  std::string party;                 ///< of `certificate`: whose it is, if that is said; of `staff`: the employer
  std::optional<UnixMillis> before;  ///< of `certificates`
  std::optional<UnixMillis> until;   ///< the end of a suspension, a rehearsal or a delegation
  std::optional<std::chrono::minutes> lasts;  ///< of `open` and `approve`, from when it is given
  std::string flow;                           ///< of `ticket`
  std::uint64_t subjects = 0;                 ///< of `approve`: at most
  UnixMillis signed_at = 0;
  /// In words; may be empty, but of `open`, `review` and `refuse`. It is public, as the order is.
  std::string reason;
  bool is_for_workload = false;  ///< of `ticket`: `flow` names a workload, and there are no `subjects`
  bool is_for_staff = false;     ///< of a workload's ticket: it is for administering the app, and not for its output
  agreement::Gap gap{};
  std::vector<agreement::Power> powers{};  ///< of `delegate`; sorted
  Hash name_digest{};                      ///< of `delegate`: a salted digest of the person's name, since orders are public

  /// invalid "order.malformed" for anything that text() would not write.
  static Result<Order> parse(std::string_view text);
  std::string text() const;
  /// "suspend party bytedance until 2026-12-24T00:00:00.000Z"
  std::string says() const;
};

/// "party", "certificates"; "order" of one about another order.
std::string_view to_string(Order::What what);

/// "4h", "90m": whole hours are written so.
std::string lasts_text(std::chrono::minutes lasts);
/// Nothing for any other text.
std::optional<std::chrono::minutes> parse_lasts(std::string_view text);

}  // namespace holdfast::ledger
