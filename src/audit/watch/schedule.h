// Decides what to send, and when. It does no I/O and reads no clock.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "audit/watch/port_checks.h"
#include "audit/watch/state.h"

namespace holdfast::watch {

struct Timing {
  UnixMillis gather = 20 * kSecond;   ///< how long a critical finding waits for the rest of its burst
  UnixMillis patience = 2 * kMinute;  ///< how long a failure or a recovery must last to be reported
  UnixMillis frozen_after = 15 * kMinute;
};

/// What the ledger says at the end of a round.
struct Assessment {
  std::vector<Finding> listed;
  std::vector<Finding> since_last_round{};  ///< also the events that are too old to be listed
  UnixMillis newest_entry_at = 0;
  bool is_partial = false;
  bool lacks_proposals = false;   ///< They should have been read, and could not be.
  std::string moved_to{};         ///< the successor's address, after a handover
  std::vector<Finding> missed{};  ///< MissedDeadlines::found
};

struct Observation {
  UnixMillis started = 0, ended = 0;
  Result<verify::Round> round{};
  std::optional<Assessment> assessment{};
  std::string proof_folder{};  ///< where Round::proof is kept
};

class Schedule {
 public:
  /// Borrows `state`. A new channel gets the open findings, and what the removed channels have left undelivered.
  Schedule(State& state, Timing timing, const std::vector<std::string>& channels, UnixMillis now);

  /// Advances the position, and queues the new findings and a digest that is due.
  void observe(const Observation& seen);
  /// Takes the results for all hosts of HTTPS ports, and forgets the problems of other hosts.
  void observe_ports(const std::vector<PortObservation>& hosts);
  /// Replaces the findings about certificates that expire.
  void observe_expiries(const std::vector<Finding>& found);
  /// A round that began at `started` has not ended. Without this, a slow log could hold back every alarm.
  void observe_delay(UnixMillis started, UnixMillis now, bool is_first_round);
  /// True once the trustee has had time to repair damaged files.
  bool skips_damage(UnixMillis now) const;

  /// The message to send now. It stays in the outbox until it is delivered. `flushes`: nothing waits.
  std::optional<Message> next(const std::string& channel, UnixMillis now, bool flushes = false);
  /// Records the result of sending what next() returned.
  void record_attempt(const std::string& channel, bool is_delivered, UnixMillis now);

 private:
  enum class Urgency : std::uint8_t { at_once, with_burst, if_lasting };

  void report(const Finding& finding, Urgency urgency = Urgency::with_burst);
  void gather(Outbox& outbox, const Finding& finding, Urgency urgency) const;
  void report_if_news(const Finding& finding);
  void refresh(const Finding& finding);
  void raise(const std::string& name, Severity severity, std::string text, Urgency urgency);
  void clear(const std::string& name, const std::string& recovery);
  void set_clock(UnixMillis now);
  void observe_history(const verify::Round& round, const std::string& proof_folder);
  void observe_entries(const verify::Round& round);
  void observe_violations(const std::string& code, const verify::Round::Violations& found);
  void observe_date(std::optional<UnixMillis> dated_at, UnixMillis asked_at);
  void observe_ledger(const Assessment& assessment);
  void observe_move(const Observation& seen);
  void observe_port(const PortObservation& host);
  void queue_digest_if_due();

  State& state_;
  Timing timing_;
  std::vector<std::string> channels_;
  UnixMillis now_;  ///< the end of the last round
};

}  // namespace holdfast::watch
