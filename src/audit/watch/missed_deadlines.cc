#include "audit/watch/missed_deadlines.h"

#include <algorithm>
#include <array>
#include <utility>

namespace holdfast::watch {
namespace {

constexpr std::size_t kMissedPerKindMax = 256;
constexpr const char* kUnfinishedErasure = "erasure.unfinished";
constexpr const char* kWaitingTicket = "ticket.waiting";
constexpr auto kDeadlineKinds = std::to_array<std::string_view>(
    {kUnfinishedErasure, "erasure.overdue", "escrow.overdue", "snapshot.overdue", "snapshot.expiring",
     "snapshot.untested", "agreement.ended", "flow.ended", kWaitingTicket, "limit.reached"});

/// A look costs more than an entry does, so only the entries that can end a delay get a prompt one.
UnixMillis pause_before_look(const evidence::Event& event) {
  if (std::holds_alternative<evidence::ErasureDone>(event)) return kSecond;
  const bool ends_delay = std::holds_alternative<evidence::WorkloadSaved>(event) ||
                          std::holds_alternative<evidence::WorkloadTested>(event) ||
                          std::holds_alternative<evidence::EscrowStored>(event) ||
                          std::holds_alternative<evidence::AgreementAdopted>(event);
  return ends_delay ? 1 : kMinute;
}

}  // namespace

std::vector<Finding> MissedDeadlines::list(const ledger::Ledger& ledger, UnixMillis at) {
  std::vector<Finding> out = findings::list(ledger, at, std::exchange(looked_at_, at));
  // The id of unfinished erasures changes with each one that is completed, but the delay is the same.
  const bool continues = std::exchange(had_unfinished_erasure_,
                                       std::ranges::count(out, std::string(kUnfinishedErasure), &Finding::kind) > 0);
  std::erase_if(out, [&](const Finding& each) {
    return std::ranges::count(kDeadlineKinds, each.kind) == 0 || each.values.contains("resolved") ||
           (continues && each.kind == kUnfinishedErasure);
  });
  return out;
}

void MissedDeadlines::look(const ledger::Ledger& ledger, UnixMillis at) {
  // A ticket that was decided or withdrawn has missed nothing.
  std::erase_if(found_[kWaitingTicket], [&](const auto& each) {
    const auto* const ticket = ledger.ticket(std::stoull(each.second.values.at("ticket")));
    return ticket && (ticket->answer || !ticket->ended_by.empty());
  });
  for (const Finding& each : list(ledger, at)) {
    auto& of_kind = found_[each.kind];
    if (!earlier_.contains(each.id) && of_kind.size() < kMissedPerKindMax) of_kind[each.id] = each;
  }
}

void MissedDeadlines::on_entry(std::uint64_t index, const evidence::Entry& entry, const ledger::Ledger& before) {
  next_.on_entry(index, entry, before);
  const UnixMillis previous = before.time(0), at = before.time(entry.at);
  if (looked_at_ == 0) {
    looked_at_ = previous;
    for (const Finding& each : list(before, previous)) earlier_.insert(each.id);
  }
  // The pauses are aligned to the clock, because the windows of limits are.
  const UnixMillis pause = pause_before_look(entry.event);
  if (at / pause == looked_at_ / pause) return;
  // Time alone ends a ticket or a limit's window, and time alone makes something overdue.
  look(before, previous);
  look(before, at);
}

void MissedDeadlines::on_end(const ledger::Ledger& ledger) {
  next_.on_end(ledger);
  if (looked_at_ != 0) look(ledger, ledger.time(0));
}

std::vector<Finding> MissedDeadlines::found() const {
  std::vector<Finding> out;
  for (const auto& [kind, of_kind] : found_) {
    for (const auto& [id, each] : of_kind) findings::resolve(out.emplace_back(each));
  }
  return out;
}

}  // namespace holdfast::watch
