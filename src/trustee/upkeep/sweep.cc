// Retention: what is older than its collection's keep goes, on record before it goes.
#include <algorithm>

#include "base/priority.h"
#include "trustee/held.h"
#include "trustee/impl.h"
#include "trustee/rights/legal_holds.h"
#include "trustee/upkeep/sweeper.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/records/drafts.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

constexpr std::size_t kLockersAtOnce = 512;
constexpr std::chrono::seconds kClockWatchedEvery{10};
constexpr UnixMillis kLagMs = 60'000;

/// What ended while nobody knows that the server ran is kept for as much longer as the vault's clock is ahead of that.
std::vector<vault::Retention> retentions(const std::vector<agreement::Collection>& held,
                                         const TrustedClock::View& time) {
  const auto longer = std::chrono::ceil<std::chrono::seconds>(std::chrono::milliseconds(time.now - time.ended()));
  std::vector<vault::Retention> out;
  for (const agreement::Collection& collection : held) {
    out.push_back(retention_of(collection));
    out.back().keep += longer;
  }
  return out;
}

/// Those of the agreement in force, and those that earlier ones had, as they were last.
std::vector<agreement::Collection> held_collections(const agreement::Plan& plan, const Declared& declared) {
  std::vector<agreement::Collection> out = plan.collections;
  for (const DroppedCollection& dropped : declared.dropped) {
    const bool has = std::ranges::count(plan.collections, dropped.last.tag, &agreement::Collection::tag) > 0;
    if (!has) out.push_back(dropped.last);  // an agreement that was adopted just now may have it again
  }
  return out;
}

/// A subject who loses records in a collection that somebody follows.
struct Expiry {
  std::size_t draft = 0;
  vault::CollectionId collection = 0;
  std::string subject;
};

/// Runs before the commit, which may remove the stored ids.
std::vector<Expiry> followed_expiries(const vault::Vault& vault, const Changes& changes, const vault::Sweep& piece) {
  std::vector<Expiry> out;
  for (std::size_t i = 0; i < piece.drafts.size(); ++i) {
    for (const vault::CollectionId collection : piece.expired_in[i]) {
      if (!changes.followed(collection)) continue;
      auto id = vault.records().id_in(piece.drafts[i].subject(), collection);
      if (id && !id->empty()) out.push_back({i, collection, std::move(*id)});
    }
  }
  return out;
}

}  // namespace

Result<void> Sweeper::sweep() {
  HF_CHECK(self_.role.leader().migrations.resume());
  std::optional<LockerId> after;
  std::optional<Error> failed;  // the first; what is behind goes all the same
  auto watched_at = std::chrono::steady_clock::now();
  do {
    // A pass over millions of subjects takes minutes, and the end of an emergency or ticket must not wait for it.
    if (std::chrono::steady_clock::now() - watched_at >= kClockWatchedEvery) {
      watch_time();
      watched_at = std::chrono::steady_clock::now();
    }
    HF_CHECK(self_.clock.known());
    HF_TRY(const auto now, self_.active());
    const auto known = self_.declared();
    if (known->unread && !failed) failed = known->unread;
    const std::vector<agreement::Collection> held = held_collections(*now->plan, *known);
    HF_TRY(vault::Sweep piece,
           self_.vault->lifecycle().prepare_sweep(retentions(held, self_.clock.look()), after, kLockersAtOnce));
    for (std::size_t i = 0; i < held.size(); ++i) {
      if (piece.expired[i] == 0) continue;
      HF_CHECK(self_.append_now(self_.own_name(),
                                evidence::RetentionSwept{held[i].name, piece.expired[i], piece.drafts.size()}));
    }
    const std::vector<Expiry> expiries = followed_expiries(*self_.vault, self_.changes, piece);
    const auto results = self_.vault->drafts().commit(std::move(piece.drafts));
    for (const Expiry& each : expiries) {
      if (results[each.draft]) self_.changes.add(each.collection, Change::Kind::changed, each.subject);
    }
    for (const auto& result : results) {
      // A draft that a writer overtook is caught by the next sweep, and what is being erased goes as it is.
      const bool overtaken = !result && (vault::is_overtaken(result.error()) || vault::is_being_erased(result.error()));
      if (!result && !overtaken && !failed) failed = result.error();
    }
    if (auto ended = end_holds(self_, piece.holds); !ended) piece.failed.push_back(std::move(ended).error());
    if (!piece.failed.empty() && !failed) failed = std::move(piece.failed.front());
    after = piece.next;
    if (self_.stopping) return {};
  } while (after);
  if (failed) return std::unexpected<Error>(*std::move(failed));
  return self_.vault->lifecycle().drop_ended_marks();
}

void Sweeper::run() {
  using std::chrono::steady_clock;
  give_way();
  bool any = false;  // the first is no news of how long the server lives
  bool behind = false;
  std::unique_lock lock(mutex_);
  for (auto due = steady_clock::now(); !self_.stopping;) {
    lock.unlock();
    watch_time();
    // What was kept for longer because of an absence ends as soon as somebody vouches for the clock.
    const TrustedClock::View time = self_.clock.look();
    if (std::exchange(behind, time.now - time.ended() > kLagMs) && !behind) due = steady_clock::now();
    std::optional<Result<void>> swept;
    if (self_.state->active() && steady_clock::now() >= due) swept = sweep();
    if (swept && std::exchange(any, true)) self_.keep_clock();
    lock.lock();
    if (swept) {
      failure_ = !*swept ? swept->error().text() : std::string();
      // Once the clock is known, what waited for it waits no longer.
      if (self_.clock.known()) due = steady_clock::now() + self_.options.sweep_every;
    }
    wake_.wait_for(lock, std::min<std::chrono::seconds>(self_.options.sweep_every, kClockWatchedEvery),
                   [this] { return self_.stopping.load() || std::exchange(woken_, false); });
  }
  lock.unlock();
  self_.keep_clock();
}

void Sweeper::watch_time() {
  report_clock();
  self_.role.leader().expiries.check();
  self_.role.leader().backups.record();
  self_.role.leader().staff.watch();
  watch_mirror(self_);
}

void Sweeper::report_clock() {
  if (!self_.options.notice) return;
  std::vector<ClockNotice> now = self_.clock_notices();
  for (const ClockNotice& notice : now) {
    const bool known = std::ranges::any_of(reported_, [&](const auto& before) { return before.name == notice.name; });
    if (!known) self_.options.notice(notice);
  }
  if (now.empty() && !reported_.empty()) {
    self_.options.notice({"clock.right", "the clock is consistent with the audit log again", false});
  }
  reported_ = std::move(now);
}

void Sweeper::start() {
  thread_ = std::thread([this] { run(); });
}

void Sweeper::join() {
  HF_ASSERT(self_.stopping);
  wake();
  if (thread_.joinable()) thread_.join();
}

void Sweeper::wake() {
  {
    const std::lock_guard lock(mutex_);
    woken_ = true;
  }
  wake_.notify_all();
}

std::string Sweeper::failure() const {
  const std::lock_guard lock(mutex_);
  return failure_;
}

}  // namespace holdfast::trustee
