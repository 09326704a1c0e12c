#include "mirror/session.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"
#include "mirror/server_report.h"
#include "mirror/sync/generation.h"
#include "mirror/sync/identities.h"
#include "mirror/sync/leftovers.h"
#include "mirror/sync/new_tables.h"
#include "mirror/sync/restoration.h"

namespace holdfast::mirror {

using namespace std::chrono_literals;

Result<void> Session::report_progress(const std::string& activity) {
  if (Clock::now() < next_report_) return {};
  next_report_ = Clock::now() + 2s;
  HF_TRY(const Slot slot, feed_->read_slot());
  mirror_.health.retained_bytes = slot.retained_bytes;
  const std::string before = std::exchange(mirror_.health.activity, activity);
  Result<void> reported = mirror_.report();
  mirror_.health.activity = before;
  return reported;
}

Result<void> Session::check_catalogue() {
  HF_TRY(const Catalogue present, read_catalogue(control_, mirror_.mapping));
  for (const auto& [name, table] : present) {
    if (table != catalogue_.at(name)) return restart(fmt::format("the table {} has changed", to_plain(name)));
  }
  return {};
}

/// Fails if the database is no longer the one that the session began with.
Result<Slot> Session::check_source() {
  HF_TRY(Slot slot, feed_->read_slot());
  mirror_.health.retained_bytes = slot.retained_bytes;
  if (slot.publication != slot_.publication) return restart("the publication has changed");
  if (slot.started != slot_.started) return restart(std::string(feed_->words().loss));
  HF_CHECK(check_catalogue());
  return slot;
}

/// A feed that polls does so at once for a command, an erasure, or the end of a copy.
void Session::hurry_feed(bool is_asked) {
  if (feed_->interval() == 0ms) return;
  const bool awaits_copy = !has_caught_up_ && (!is_copying_ || !knows_people_);
  const auto is_polled = [](const TableSync& each) { return each.source().is_polled(); };
  if (awaits_copy || (next_poll_ == Clock::time_point() && std::ranges::any_of(tables_, is_polled)))
    feed_->hurry(markers_.front().first);
  const UnixMillis awaited = mirror_.checks.awaited_time();
  const auto marker = std::ranges::upper_bound(markers_, awaited, {}, &std::pair<std::int64_t, UnixMillis>::second);
  if (awaited >= reached_at_ && awaited > 0 && marker != markers_.end()) feed_->hurry(marker->first);
  if (is_asked) feed_->hurry(markers_.back().first);
}

Result<void> Session::check_vault() {
  HF_TRY(const auto basis, mirror_.vault.basis(mirror_.mapping.collections.front().name));
  HF_CHECK(state_.use_key(basis.key));
  if (basis.restored_at != state_.setting("restored at").number) return restart("the vault was restored");
  if (basis.acknowledged > state_.setting("last notice").number)
    return restart("the vault has an acknowledgement that this state lacks");
  if (basis.agreement != plan_->version) return restart("another version of the agreement is in force");
  return check_generation(state_.setting("generation").number, mirror_.vault, mirror_.mapping.collections.front().name);
}

Result<void> Session::advance_checks() {
  Health& health = mirror_.health;
  const bool lacks_only_rows = !broken_.empty() && health.problems.size() == broken_.size() &&
                               std::ranges::none_of(broken_, &CollectionMapping::is_people);
  health.may_open_app = has_caught_up_ && lacks_only_rows && Restoration(state_).open_early();
  // A restored app is closed, and the copy may still find rows of erased people. A poll's rows are from its start.
  const bool may_check = has_caught_up_ ? !polled_table_
                                        : knows_people_ && !Restoration(state_).is_from_snapshot() &&
                                              (!polled_table_ || polled_table_->is_copy_due());
  // A snapshot may have just captured an erased person's files. The saved state must still know where they are.
  if (!may_check || !health.problems.empty() || is_snapshot_running(mirror_.folder)) return {};
  if (mirror_.checks.note_poll(polled_at_) && now() >= poll_rests_until_) next_poll_ = {};
  HF_CHECK(mirror_.checks.advance(plan_, streamed_at_));
  if (has_caught_up_) Restoration(state_).end_if_done();
  return {};
}

Result<void> Session::confirm_position() {
  // The slot must never be ahead of the state, or the next start would take it for another mirror's.
  if (applied_ > state_.setting("position").number) state_.set("position", applied_);
  state_.set("current at", mirror_.health.current_at);
  HF_CHECK(state_.commit());
  feed_->confirm(applied_);
  return {};
}

Result<void> Session::check_everything(bool is_asked) {
  const UnixMillis time = now();
  const auto begun = Clock::now();
  HF_TRY(const Slot slot, check_source());
  if (state_.setting("repair").text == "asked") return restart("a repair was requested");
  if (has_caught_up_ && Clock::now() >= next_listing_) return restart("trying again to list the vault's records");
  mirror_.health.poll_ms = feed_->interval().count();
  HF_TRY(mirror_.health.attention, find_new_tables(control_, state_, mirror_.mapping, catalogue_));
  if (!publication_hazard_.empty()) mirror_.health.attention.push_back(publication_hazard_);
  if (begun >= next_hook_check_) check_hooks();
  if (begun >= next_account_) HF_CHECK(check_account());
  check_retention();
  if (!mirror_.health.erase_fault.empty()) mirror_.health.attention.push_back(mirror_.health.erase_fault);
  if (plan_->workload_with_rights() && !mirror_.mapping.has_staff()) {
    mirror_.health.attention.emplace_back(
        "the agreement has 'rights: mirror', but the mapping lacks 'staff' under 'people', so it cannot confirm who is "
        "an administrator");
  }
  std::ranges::move(find_leftovers(state_, mirror_.mapping), std::back_inserter(mirror_.health.attention));
  for (const CollectionMapping* const mapped : broken_) {
    if (open_source(*mapped)) return restart(mapped->name + " can be read again");
  }
  HF_CHECK(mirror_.erasures.receive_notices([this] { return check_vault(); }));
  for (const TableSync& table : tables_) {
    if (table.source().mapping().is_people) Identities(state_).advance(table.source());
  }
  std::ranges::copy(mirror_.checks.store_problems(), std::back_inserter(mirror_.health.attention));
  mirror_.inquiries.advance(mirror_.health, plan_);
  HF_CHECK(report_to_server(mirror_.folder, state_, mirror_.vault, mirror_.health));
  HF_CHECK(advance_checks());
  HF_CHECK(confirm_position());
  HF_CHECK(mirror_.report());
  if (markers_.size() >= 3600) markers_.pop_back();
  markers_.emplace_back(slot.end_of_log, time);
  hurry_feed(is_asked);
  // Large catalogues and long lists of pauses take at most a tenth of the time.
  next_check_ = Clock::now() + std::clamp<Clock::duration>(10 * (Clock::now() - begun), 1s, 10s);
  return {};
}

Result<void> Session::apply(const Changes& changes) {
  for (auto waited = 0ms;; waited += 2ms) {
    HF_TRY(const bool is_visible, feed_->are_visible(changes));
    if (is_visible) break;
    if (waited > 500ms) HF_CHECK(report_progress("waiting for a commit that a synchronous standby has not confirmed"));
    std::this_thread::sleep_for(2ms);
  }
  if (!changes.truncated.empty() || !changes.unreadable.empty()) HF_CHECK(check_catalogue());
  if (changes.needs_identity_check) HF_CHECK(check_source());
  for (TableSync& table : tables_) {
    const auto& read = table.source().tables();
    // After a TRUNCATE, a row with the same id is another row, and cannot vouch for a deletion.
    if (changes.truncated.contains(read.front()->oid))
      state_.run("UPDATE removals SET row = NULL WHERE hold = 'missing' AND collection = ?", {table.source().tag()});
    if (std::ranges::any_of(read, [&](const Table* each) { return changes.unreadable.contains(each->oid); })) {
      state_.require_copy(table.source().tag());
      needs_copy_ = needs_copy_ || !table.is_copy_due();  // A running copy starts again by itself.
      copied_people_.clear();
    }
    HF_CHECK(table.apply(changes));
    if (!read.front()->is_storage_known) People(state_).hold_all_as_missing(table.source().tag());
  }
  return feed_->finish(changes);
}

/// Returns false as soon as the vault has responded and there is no backlog.
bool Session::wait_for_backlog(bool is_within_transaction) {
  while (!feed_->has_backlog(is_within_transaction)) {
    if (!outbox_.is_busy_after(10ms)) return false;
  }
  return true;
}

/// Applies one batch, or several of a backlog, each of which is read while the vault stores the one before. Nothing is
/// in flight afterwards. Returns true if the last transaction is incomplete.
Result<bool> Session::apply_batches(std::chrono::milliseconds patience) {
  // Removals, erasures and the slot wait for all of them.
  constexpr int kBatchesMax = 4;
  for (int count = 1;; ++count) {
    HF_TRY(const Changes changes, feed_->take(patience));
    if (changes.is_partial && changes.events > 0) {
      HF_TRY(const Slot slot, feed_->read_slot());
      state_.set("partial until", slot.end_of_log);
    }
    HF_CHECK(apply(changes));
    received_ = std::max(received_, changes.position);
    if (count == kBatchesMax || !wait_for_backlog(changes.is_partial)) {
      HF_CHECK(outbox_.finish());
      return changes.is_partial;
    }
    HF_CHECK(check_catalogue());
    HF_CHECK(report_progress("catching up"));
  }
}

/// Does one round of the queued work. Returns true if there was none.
Result<bool> Session::settle(bool is_between_transactions) {
  const auto is_people = [](const CollectionMapping* mapped) { return mapped->is_people; };
  const bool erases =
      is_between_transactions && std::ranges::none_of(broken_, is_people) && mirror_.erasures.has_deleted_people();
  const auto check = [this]() -> Result<void> {
    HF_CHECK(check_catalogue());
    for (const CollectionMapping& people : mirror_.mapping.people())
      HF_CHECK(engine_of(control_).check_conditions(control_, catalogue_, people));
    // Somebody who has also asked the vault needs the app's hook, and not only a soft delete.
    return mirror_.erasures.receive_notices([this] { return check_vault(); });
  };
  if (erases) HF_CHECK(copy_leaving_people());
  if (erases) HF_CHECK(mirror_.erasures.erase_deleted(tables_, streamed_at_, check));
  bool is_settled = !erases;
  for (TableSync& table : tables_) {
    HF_TRY(const bool has_removed, is_between_transactions ? table.send_removals() : false);
    HF_TRY(const bool has_retried, table.retry());
    is_settled = is_settled && !has_removed && !has_retried;
  }
  return is_settled;
}

void Session::note_people_known() {
  knows_people_ = true;
  for (const TableSync& table : tables_) {
    if (!table.source().mapping().is_people) continue;
    state_.run("UPDATE removals SET row = NULL WHERE hold = 'missing' AND collection = ?", {table.source().tag()});
    Identities(state_).doubt_missing(table.source());
    if (std::string warning = protect_doubted_ids(control_, state_, table.source()); !warning.empty())
      mirror_.health.warnings.push_back(std::move(warning));
  }
}

/// The saved copy has the server's time, so that a restore can ask what this mirror has written since.
Result<void> Session::save_state(UnixMillis followed_at) {
  if (!is_save_asked(mirror_.folder) || !state_.setting("repair").is_null)
    return save_state_if_asked(mirror_.folder, state_, followed_at);
  const std::string& people = mirror_.mapping.collections.front().name;
  HF_TRY(const auto basis, mirror_.vault.basis(people));
  // This request is logged, so no later entry has an earlier time, even if the server's clock is set back.
  if (mirror_.vault.written_since(people, basis.now)) state_.set("saved at", basis.now);
  Result<void> saved = save_state_if_asked(mirror_.folder, state_, followed_at);
  state_.set("saved at", {});
  return saved ? state_.commit() : saved;
}

Result<void> Session::note_position() {
  if (markers_.empty() || markers_.front().first > applied_) return {};
  for (; !markers_.empty() && markers_.front().first <= applied_; markers_.pop_front())
    reached_at_ = markers_.front().second;
  if (needs_copy_) return {};
  Health& health = mirror_.health;
  if (health.problems.empty()) streamed_at_ = reached_at_;
  const auto lacks_people = [](const TableSync& each) {
    return each.is_copy_due() && each.source().mapping().is_people;
  };
  if (!knows_people_ && std::ranges::none_of(tables_, lacks_people)) note_people_known();
  // Whoever has asked for the present during a poll needs the next one.
  const auto is_polled = [](const TableSync& each) { return each.source().is_polled() && !each.is_copy_due(); };
  const bool awaits_poll =
      (polled_table_ || next_poll_ == Clock::time_point()) && std::ranges::any_of(tables_, is_polled);
  const UnixMillis followed_at = awaits_poll ? std::min(reached_at_, polled_at_) : reached_at_;
  if (!is_copying_ && !polled_table_) {
    if (health.problems.empty()) health.current_at = followed_at;
    if (!std::exchange(has_caught_up_, true)) {
      mirror_.last_failure.clear();
      state_.run("UPDATE removals SET row = NULL WHERE hold = 'missing'");
      state_.set("copying", {});
    }
  }
  HF_CHECK(report_to_server(mirror_.folder, state_, mirror_.vault, mirror_.health));
  if (knows_people_) HF_CHECK(save_state(followed_at));
  return mirror_.report();
}

/// A poll of all rows can take long, and a hook needs only those of its person.
Result<void> Session::read_requesters() {
  if (feed_->interval() == 0ms || !knows_people_ || !is_settled_ || !mirror_.health.problems.empty()) return {};
  const UnixMillis begun = now();
  const std::vector<std::string> ids = mirror_.erasures.requests_since(std::max(requesters_read_at_, streamed_at_));
  if (ids.empty()) return {};
  for (TableSync& table : tables_) {
    if (!table.source().is_polled() && !table.is_copy_due()) HF_CHECK(table.copy_people(ids));
  }
  requesters_read_at_ = begun;
  return {};
}

Result<void> Session::run_hooks() {
  if (is_copying_ && Restoration(state_).is_from_snapshot()) return {};
  HF_CHECK(copy_leaving_people());
  // A restored store is recognised by its files, and a hook may delete the only ones.
  if (!mirror_.mapping.stores.empty() && !mirror_.checks.has_inspected() && Restoration(state_).is_from_snapshot())
    return {};
  // After the hook, nothing shows which rows and files were the person's.
  HF_CHECK(read_requesters());
  UnixMillis files_known_at =
      std::max(requesters_read_at_, mirror_.mapping.stores.empty() ? reached_at_ : streamed_at_);
  const auto needs_poll = [](const TableSync& table) {
    return table.source().is_polled() && !table.is_copy_due() &&
           (!table.source().mapping().is_people || !table.source().mapping().files.empty());
  };
  if (std::ranges::any_of(tables_, needs_poll)) {
    if (!polled_table_ && now() >= poll_rests_until_ && !mirror_.erasures.requests_since(polled_at_).empty())
      next_poll_ = {};
    files_known_at = std::min(files_known_at, polled_at_);
  }
  return mirror_.erasures.run_hooks(files_known_at);
}

Result<void> Session::follow_once() {
  // Each round may leave work for the next. The bound keeps retries of bad rows from holding up the stream.
  constexpr int kRoundsMax = 4;
  HF_TRY(const bool is_asked, take_requests(mirror_.folder, state_));
  if (is_asked) {
    next_poll_ = next_hook_check_ = next_account_ = {};
    mirror_.checks.hurry();
  }
  if (is_asked || Clock::now() >= next_check_) {
    HF_CHECK(check_everything(is_asked));
    is_poll_due_ = true;
  }
  HF_TRY(is_partial_, apply_batches(is_settled_ || is_partial_ ? 25ms : 0ms));
  is_partial_ = is_partial_ || received_ < partial_until_;
  // A polled row needs its person, whom the stream delivers.
  if (is_poll_due_ && !polled_table_ && (markers_.empty() || received_ >= markers_.front().first)) {
    is_poll_due_ = false;
    HF_CHECK(poll_tables());
  }
  is_settled_ = false;
  for (int round = 0; round < kRoundsMax && !is_settled_; ++round) {
    HF_TRY(is_settled_, settle(!is_partial_));
  }
  HF_CHECK(run_hooks());
  HF_CHECK(mirror_.file_copies.advance());
  const bool has_only_rejections =
      is_settled_ || (!mirror_.erasures.has_deleted_people() &&
                      state_
                          .value("SELECT 1 FROM removals WHERE hold IS NULL UNION ALL SELECT 1 FROM retries JOIN "
                                 "copies USING (collection) "
                                 "WHERE due = 0 AND identity <> 'polled' AND basis IS NOT NULL LIMIT 1")
                          .is_null);
  if (is_partial_ || !has_only_rejections) return {};
  applied_ = received_;
  return note_position();
}

Result<void> Session::follow() {
  received_ = applied_;
  partial_until_ = state_.setting("partial until").number;
  streamed_at_ = mirror_.health.current_at;
  while (true) {
    HF_CHECK(copy());
    announce("following " + control_.display());
    while (!needs_copy_) HF_CHECK(follow_once());
    // More unreadable changes may be on their way, and each would start the copy again.
    for (const UnixMillis noticed = now(); reached_at_ < noticed;) HF_CHECK(follow_once());
  }
}

}  // namespace holdfast::mirror
