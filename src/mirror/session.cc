#include "mirror/session.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"
#include "mirror/sync/identities.h"
#include "mirror/sync/new_tables.h"
#include "mirror/sync/restoration.h"
#include "mirror/sync/streamed_files.h"

namespace holdfast::mirror {
namespace {

using namespace std::chrono_literals;

tl::unexpected<Error> restart(const std::string& why) {
  return fail(Code::unavailable, "mirror.restart", "", why + ", so the mirror reconnects");
}

}  // namespace

Result<void> Session::report_progress(const std::string& activity) {
  if (Clock::now() < next_report_) return {};
  next_report_ = Clock::now() + 2s;
  HF_TRY(const Slot slot, read_slot(control_, mirror_.mapping));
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

Result<void> Session::check_vault() {
  HF_TRY(const auto basis, mirror_.vault.basis(mirror_.mapping.collections.front().name));
  HF_CHECK(state_.use_key(basis.key));
  if (basis.restored_at != state_.setting("restored at").number) return restart("the vault was restored");
  return basis.agreement == plan_->version ? Result<void>() : restart("another version of the agreement is in force");
}

Result<void> Session::scan(TableSync& table, bool is_copy) {
  const RowSource& source = table.source();
  const Result<void> scanned = table.scan(is_copy, [&](std::int64_t rows, bool is_last) {
    const std::string text =
        fmt::format("{}: {} read", source.mapping().name, counted(static_cast<std::uint64_t>(rows), "row", "rows"));
    if (is_copy && (is_last || rows % (1 << 20) == 0)) mirror_.log(text);
    // A table that was rewritten looks empty to a statement that has waited for it.
    return is_last ? check_catalogue() : report_progress("copying " + text);
  });
  std::vector<std::string>& problems = mirror_.health.problems;
  const std::string about = source.mapping().name + ": ";
  std::erase_if(problems, [&](const std::string& problem) { return problem.starts_with(about); });
  if (is_bad_value(scanned) && source.is_polled()) {
    problems.push_back(about + scanned.error().what);
    return {};
  }
  HF_CHECK(scanned);
  table.note_copied();
  return state_.commit();
}

Result<void> Session::poll_tables() {
  const UnixMillis begun = now();
  bool is_any_due = false;
  for (TableSync& table : tables_) {
    const std::int64_t tag = table.source().tag();
    if (!table.source().is_polled()) continue;
    if (Clock::now() < next_poll_) return {};
    is_any_due = true;
    HF_CHECK(scan(table, state_.value("SELECT basis FROM copies WHERE collection = ?", {tag}).is_null));
  }
  if (is_any_due) next_poll_ = Clock::now() + mirror_.mapping.poll;
  polled_at_ = begun;
  return {};
}

Result<void> Session::advance_checks() {
  Health& health = mirror_.health;
  const bool lacks_only_rows = !broken_.empty() && health.problems.size() == broken_.size() &&
                               std::ranges::none_of(broken_, &CollectionMapping::is_people);
  health.may_open_app = has_caught_up_ && lacks_only_rows && Restoration(state_).open_early();
  // A snapshot may have just captured an erased person's files. The saved state must still know where they are.
  if (!has_caught_up_ || !health.problems.empty() || is_save_asked(mirror_.folder)) return {};
  HF_CHECK(mirror_.checks.advance(plan_, health.current_at));
  Restoration(state_).end_if_done();
  return {};
}

Result<void> Session::check_everything() {
  const UnixMillis time = now();
  const auto begun = Clock::now();
  HF_TRY(const Slot slot, read_slot(control_, mirror_.mapping));
  mirror_.health.retained_bytes = slot.retained_bytes;
  if (slot.publication != slot_.publication) return restart("the publication has changed");
  if (state_.setting("repair").text == "asked") return restart("a repair was requested");
  HF_CHECK(check_catalogue());
  HF_TRY(mirror_.health.attention, find_new_tables(control_, state_, mirror_.mapping, catalogue_));
  if (!publication_hazard_.empty()) mirror_.health.attention.push_back(publication_hazard_);
  for (const CollectionMapping* const mapped : broken_) {
    if (open_source(*mapped)) return restart(mapped->name + " can be read again");
  }
  HF_CHECK(mirror_.erasures.receive_notices([this] { return check_vault(); }));
  for (const TableSync& table : tables_) {
    if (table.source().mapping().is_people) Identities(state_).advance(table.source());
  }
  HF_CHECK(advance_checks());
  std::ranges::copy(mirror_.checks.store_problems(), std::back_inserter(mirror_.health.attention));
  // The slot must never be ahead of the state, or the next start would take it for another mirror's.
  if (applied_ > state_.setting("position").number) state_.set("position", applied_);
  state_.set("current at", mirror_.health.current_at);
  HF_CHECK(state_.commit());
  stream_->confirm(applied_);
  HF_CHECK(mirror_.report());
  if (markers_.size() >= 3600) markers_.pop_back();
  markers_.emplace_back(slot.end_of_log, time);
  // Large catalogues and long lists of pauses take at most a tenth of the time.
  next_check_ = Clock::now() + std::clamp<Clock::duration>(10 * (Clock::now() - begun), 1s, 10s);
  return {};
}

Result<void> Session::apply(const Changes& changes) {
  for (auto waited = 0ms;; waited += 2ms) {
    HF_TRY(const bool is_visible, are_visible(control_, changes.transactions));
    if (is_visible) break;
    if (waited > 500ms) HF_CHECK(report_progress("waiting for a commit that a synchronous standby has not confirmed"));
    std::this_thread::sleep_for(2ms);
  }
  if (!changes.truncated.empty() || !changes.unreadable.empty()) HF_CHECK(check_catalogue());
  for (TableSync& table : tables_) {
    const auto& read = table.source().tables();
    // After a TRUNCATE, a row with the same id is another row, and cannot vouch for a deletion.
    if (changes.truncated.contains(read.front()->oid))
      state_.run("UPDATE removals SET row = NULL WHERE hold = 'missing' AND collection = ?", {table.source().tag()});
    if (std::ranges::any_of(read, [&](const Table* each) { return changes.unreadable.contains(each->oid); }))
      state_.run("UPDATE copies SET basis = NULL WHERE collection = ?", {table.source().tag()});
    HF_CHECK(table.apply(changes));
  }
  needs_copy_ = needs_copy_ || !changes.unreadable.empty();
  return remember_streamed_files(reader_, state_, mirror_.mapping, catalogue_, changes);
}

/// Returns false as soon as the vault has responded and there is no backlog.
bool Session::wait_for_backlog(bool is_within_transaction) {
  while (!stream_->has_backlog(is_within_transaction)) {
    if (!outbox_.is_busy_after(10ms)) return false;
  }
  return true;
}

/// Applies one batch, or several of a backlog, each of which is read while the vault stores the one before. Nothing is
/// in flight afterwards. Returns true if the last transaction is incomplete.
Result<bool> Session::apply_batches(std::chrono::milliseconds patience, std::int64_t& received) {
  // Removals, erasures and the slot wait for all of them.
  constexpr int kBatchesMax = 4;
  for (int count = 1;; ++count) {
    HF_TRY(const Changes changes, stream_->take(patience));
    if (changes.is_partial && changes.events > 0) {
      HF_TRY(const Slot slot, read_slot(control_, mirror_.mapping));
      state_.set("partial until", slot.end_of_log);
    }
    HF_CHECK(apply(changes));
    received = std::max(received, changes.position);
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
    // Somebody who has also asked the vault needs the app's hook, and not only a soft delete.
    return mirror_.erasures.receive_notices([this] { return check_vault(); });
  };
  if (erases) HF_CHECK(mirror_.erasures.erase_deleted(tables_, mirror_.health.current_at, check));
  bool is_settled = !erases;
  for (TableSync& table : tables_) {
    HF_TRY(const bool has_removed, is_between_transactions ? table.send_removals() : false);
    HF_TRY(const bool has_retried, table.retry());
    is_settled = is_settled && !has_removed && !has_retried;
  }
  return is_settled;
}

Result<void> Session::note_position() {
  if (markers_.empty() || markers_.front().first > applied_) return {};
  if (std::exchange(needs_copy_, false)) {
    HF_CHECK(copy());
    announce("following " + control_.display());
    has_caught_up_ = false;
    markers_.clear();
    return {};
  }
  UnixMillis followed_at = 0;
  for (; !markers_.empty() && markers_.front().first <= applied_; markers_.pop_front())
    followed_at = markers_.front().second;
  if (mirror_.health.problems.empty()) mirror_.health.current_at = followed_at;
  if (!std::exchange(has_caught_up_, true)) {
    mirror_.last_failure.clear();
    state_.run("UPDATE removals SET row = NULL WHERE hold = 'missing'");
    state_.set("copying", {});
    for (const TableSync& table : tables_) {
      if (!table.source().mapping().is_people) continue;
      Identities(state_).doubt_missing(table.source());
      if (std::string warning = protect_doubted_ids(control_, state_, table.source()); !warning.empty())
        mirror_.health.warnings.push_back(std::move(warning));
    }
  }
  HF_CHECK(save_state_if_asked(mirror_.folder, state_, followed_at));
  return mirror_.report();
}

Result<void> Session::run_hooks() {
  // A restored store is recognised by its files, and a hook may delete the only ones.
  if (!mirror_.mapping.stores.empty() && !mirror_.checks.has_inspected() && Restoration(state_).is_from_snapshot())
    return {};
  UnixMillis files_known_at = mirror_.mapping.stores.empty() ? INT64_MAX : mirror_.health.current_at;
  const auto has_polled_files = [](const TableSync& table) {
    return table.source().is_polled() && !table.source().mapping().files.empty();
  };
  if (std::ranges::any_of(tables_, has_polled_files)) {
    if (mirror_.erasures.has_request_since(polled_at_)) next_poll_ = {};
    files_known_at = std::min(files_known_at, polled_at_);
  }
  return mirror_.erasures.run_hooks(files_known_at);
}

Result<void> Session::follow() {
  // Each round may leave work for the next. The bound keeps retries of bad rows from holding up the stream.
  constexpr int kRoundsMax = 4;
  bool is_settled = false, is_partial = false, is_poll_due = false;
  // An earlier session has applied part of a transaction that ends before this position.
  const std::int64_t partial_until = state_.setting("partial until").number;
  for (std::int64_t received = applied_;;) {
    HF_TRY(const bool is_asked, take_requests(mirror_.folder, state_));
    if (is_asked) {
      next_poll_ = {};
      mirror_.checks.hurry();
    }
    if (is_asked || Clock::now() >= next_check_) {
      HF_CHECK(check_everything());
      is_poll_due = true;
    }
    HF_TRY(is_partial, apply_batches(is_settled || is_partial ? 25ms : 0ms, received));
    is_partial = is_partial || received < partial_until;
    // A polled row needs its person, whom the stream delivers.
    if (is_poll_due && (markers_.empty() || received >= markers_.front().first)) {
      HF_CHECK(poll_tables());
      is_poll_due = false;
    }
    is_settled = false;
    for (int round = 0; round < kRoundsMax && !is_settled; ++round) {
      HF_TRY(is_settled, settle(!is_partial));
    }
    HF_CHECK(run_hooks());
    HF_CHECK(mirror_.file_copies.advance());
    const bool has_only_rejections =
        is_settled || (!mirror_.erasures.has_deleted_people() &&
                       state_
                           .value("SELECT 1 FROM removals WHERE hold IS NULL UNION ALL SELECT 1 FROM retries JOIN "
                                  "copies USING (collection) "
                                  "WHERE due = 0 AND identity <> 'polled' AND basis IS NOT NULL LIMIT 1")
                           .is_null);
    if (is_partial || !has_only_rejections) continue;
    applied_ = received;
    HF_CHECK(note_position());
  }
}

}  // namespace holdfast::mirror
