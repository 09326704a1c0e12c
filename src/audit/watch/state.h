// Everything that a watcher must not lose. It is one file, so the position never advances without the outboxes.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "audit/verify/monitor.h"
#include "base/clock.h"
#include "ledger/findings/findings.h"

namespace holdfast::watch {

using findings::Finding;
using findings::Severity;

inline constexpr UnixMillis kSecond = 1000, kMinute = 60 * kSecond, kHour = 60 * kMinute, kWeek = kHour * 24 * 7;

struct Message {
  std::string id;    ///< the same in each attempt
  std::string type;  ///< "findings", "digest" or "test"
  UnixMillis at = 0;
  std::string subject, text, json;
};

/// A channel named "remind:PARTY:…" gets only what that party must renew. The party is empty for other channels.
inline constexpr std::string_view kReminderChannel = "remind:";
std::string reminded_party(std::string_view channel);

/// What one mail address or program has not accepted yet.
struct Outbox {
  std::vector<Finding> gathered;  ///< for the next message
  UnixMillis last_added = 0, send_by = 0;
  std::vector<Message> messages;
  std::uint64_t failures_in_a_row = 0, failures = 0, delivered = 0;
  UnixMillis retry_at = 0;
};

/// A condition that the watcher itself observes, such as an unreachable log.
struct Problem {
  Finding finding;
  UnixMillis last_seen = 0;
  std::uint64_t count = 0;  ///< rounds in a row; of a violation, entries
  bool is_reported = false;
};

/// One way in which data reached a party abroad.
struct Transfer {
  std::string to, countries, route;
  std::string clear, masked;  ///< lists of fields; for a workload, of the categories that it holds
  bool is_workload = false;
  auto operator<=>(const Transfer&) const = default;
};

struct Amount {
  std::uint64_t times = 0, records = 0, bytes = 0;
  bool is_withheld = false;  ///< records and bytes are not known
};

struct Digest {
  UnixMillis since = 0;
  std::uint64_t entries = 0, findings = 0, unlisted = 0;
  std::map<Transfer, Amount> transfers{};
  std::vector<std::string> uncounted{};  ///< access from abroad that leaves no entry for each person
};

/// A line of Digest::uncounted begins with one of these, unless it is only about statistics or lesser facts.
inline constexpr std::string_view kHeldAbroad = "Held abroad: ", kPossibleTransfer = "Possible transfer: ";

enum class Freshness : std::uint8_t { unknown, current, frozen };

struct State {
  verify::Position position;
  std::string log;  ///< its origin
  std::uint64_t verified_size = 0, signed_size = 0;
  UnixMillis round_at = 0, verified_at = 0, dated_at = 0;  ///< 0: never
  UnixMillis newest_entry_at = 0;
  UnixMillis damaged_since = 0;  ///< 0 after a round without damage
  Freshness freshness = Freshness::unknown;
  bool is_partial = false, has_skipped_damage = false, sees_proposals = false;

  std::vector<Finding> listed;                ///< by the ledger, at the last look
  std::map<std::string, Finding> reported;    ///< the ledger's findings that are not news any more, by id
  std::map<std::string, Problem> problems;    ///< by kind
  std::map<std::string, Problem> violations;  ///< by code
  std::map<std::string, Outbox> outboxes;     ///< by channel
  Digest digest;

  std::uint64_t rounds = 0, failed_rounds = 0, violations_total = 0;
  std::map<std::string, std::uint64_t> findings_total;  ///< by kind

  /// The most severe first.
  std::vector<Finding> open_findings() const;

  Bytes encode() const;
  /// Errors: invalid "watch.state.corrupt".
  static Result<State> decode(ByteView file);
};

}  // namespace holdfast::watch
