#include "trustee/governance/expiry_watcher.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "trustee/impl.h"

namespace holdfast::trustee {
namespace {

using Emergency = ledger::Ledger::Emergency;
using Ticket = ledger::Ledger::Ticket;

/// A clock that is slewed, or set back by less than this, is followed.
constexpr UnixMillis kSetBackMs = 60'000;

}  // namespace

bool ExpiryWatcher::Lived::is_over(const WatchedEnd& end) const {
  return running >= end.ends || ahead < end.ahead - kSetBackMs || went_back;
}

void ExpiryWatcher::check(bool went_back) {
  if (!self_.state->active()) return;
  const std::lock_guard lock(mutex_);
  const UnixMillis running = self_.clock.running();
  const Lived lived{running, self_.clock.now() - running, went_back};
  check_emergencies(lived);
  check_tickets(lived);
}

void ExpiryWatcher::check_emergencies(const Lived& lived) {
  const auto [all, time] = self_.state->ledger([&](const ledger::Ledger& ledger) {
    return std::pair(ledger.emergencies(), ledger.time(lived.running + lived.ahead));
  });
  const auto tell = [this](std::string_view name, bool urgent, const Emergency& each, const std::string& what) {
    if (!self_.options.notice) return;
    self_.options.notice({name,
                          fmt::format("flow '{}' {}; declared by {}: {}", each.flow(), what,
                                      fmt::join(each.opened.signed_by, ", "), each.opened.says.reason),
                          urgent});
  };
  for (const Emergency& each : all) {
    if (each.ended || each.reviewed_at != 0) {
      emergencies_.erase(each.opened.order);
      continue;
    }
    const auto [watched, fresh] =
        emergencies_.try_emplace(each.opened.order, WatchedEnd{lived.running + each.until - time, lived.ahead});
    if (fresh && each.stands(time)) {
      tell("emergency.opened", true, each, "is open in an emergency until " + to_rfc3339(each.until));
    }
    if (each.stands(time) && !lived.is_over(watched->second)) continue;
    const auto said = self_.append_now(self_.own_name(), evidence::EmergencyEnded{each.opened.order, each.flow()});
    if (!said) continue;  // the next look says it
    tell("emergency.ended", false, each,
         fmt::format(
             "is closed again, after {} releases. The emergency is awaiting review (holdfast emergency review {})",
             each.releases, each.flow()));
  }
}

void ExpiryWatcher::check_tickets(const Lived& lived) {
  const auto [all, time] = self_.state->ledger([&](const ledger::Ledger& ledger) {
    return std::pair(ledger.tickets(), ledger.time(lived.running + lived.ahead));
  });
  std::map<std::uint64_t, WatchedEnd> open;
  for (const Ticket& each : all) {
    if (!each.stands(time)) continue;
    const auto watched = tickets_.find(each.number);
    const WatchedEnd end =
        watched == tickets_.end() ? WatchedEnd{lived.running + each.until - time, lived.ahead} : watched->second;
    // What fails here the next look says.
    if (lived.is_over(end)) static_cast<void>(self_.append_now(self_.own_name(), evidence::TicketEnded{each.number}));
    open.emplace(each.number, end);
  }
  tickets_ = std::move(open);
}

}  // namespace holdfast::trustee
