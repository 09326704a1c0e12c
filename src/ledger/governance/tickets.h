#pragma once

#include <map>
#include <string_view>

#include "ledger/ledger.h"
#include "ledger/subjects/numbers.h"

namespace holdfast::ledger {

/// A ticket with a lower number is named by the index of its entry.
inline constexpr std::uint64_t kAboveAnyIndex = std::uint64_t{1} << 40;

agreement::TicketFor opened_by(const evidence::TicketAsked& asked);

/// What was asked for by flows that give by request, what became of it, and whose data was given by it.
class Tickets {
 public:
  using Ticket = Ledger::Ticket;

  bool empty() const { return all_.empty(); }
  /// Null if there is none of this number, or it ended long ago.
  const Ticket* find(std::uint64_t number) const;
  std::vector<Ticket> all() const;  ///< oldest first
  /// The lowest number that a ticket.asked may state.
  std::uint64_t lowest_free_number() const;
  /// Is anything granted by `flow` at `at`?
  bool any_open(std::string_view flow, UnixMillis at) const;
  /// How many of the flow wait or are open.
  std::size_t count(std::string_view flow, UnixMillis at) const;
  /// Was the subject's data given by it before?
  bool counts(std::uint64_t number, const Pseudonym& subject) const;

  void add(Ticket asked);
  /// Takes in an order that approves or refuses one; others change nothing.
  /// A ticket for staff ends with the agreement's last day. Returns the ticket if the order has approved it.
  const Ticket* take(const Ledger::Suspension& given, const agreement::Plan& plan);
  void end(std::uint64_t number, std::string_view by, UnixMillis at);
  void end_all(UnixMillis at, bool only_of_staff = false);
  /// One more release by `flow`.
  void spend(std::uint64_t number, std::string_view flow, const Pseudonym& subject);

  void encode(SnapshotWriter& out) const;
  void decode(
      SnapshotReader& in);  ///< into an empty one; fails `in` for anything else than what encode() wrote of some

 private:
  struct Held {
    Ticket ticket;
    Numbers subjects;  ///< until it ends
  };
  Held* held(std::uint64_t number);

  std::map<std::uint64_t, Held> all_;
};

}  // namespace holdfast::ledger
