// The session's long work: listing the vault, copies and polls. It follows the stream every few seconds meanwhile.
#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"
#include "mirror/session.h"
#include "mirror/sync/restoration.h"
#include "mirror/sync/table_copy.h"

namespace holdfast::mirror {
namespace {

/// A round waits for the rows in flight, so rounds are frequent only while an erasure needs several.
constexpr std::chrono::seconds kRoundInterval{5}, kShortRoundInterval{1}, kRoundTimeMax{10};

/// It is set once the running repair has no more need to list the collection.
std::string listed_setting(std::int64_t tag) { return fmt::format("listed {}", tag); }

}  // namespace

Result<void> Session::keep_up(const std::string& activity) {
  if (Clock::now() < next_round_) return report_progress(activity);
  HF_CHECK(outbox_.finish());
  const std::string before = std::exchange(mirror_.health.activity, activity);
  const UnixMillis begun = now();
  const auto deadline = Clock::now() + kRoundTimeMax;
  next_check_ = {};
  do {
    HF_CHECK(follow_once());
    // A feed that polls would keep the copy waiting for its next poll.
  } while ((feed_->interval().count() > 0 ? feed_->is_in_poll() : reached_at_ < begun) && Clock::now() < deadline);
  mirror_.health.activity = before;
  const bool is_erasing = !state_.value("SELECT 1 FROM checks WHERE since > ? LIMIT 1", {begun - 60'000}).is_null;
  next_round_ = Clock::now() + (is_erasing ? kShortRoundInterval : kRoundInterval);
  return confirm_position();
}

Result<void> Session::copy_leaving_people() {
  if (!is_copying_) return {};
  auto ids = state_.texts(
      "SELECT subject FROM people WHERE stage = 'deleted' AND hold IS NULL UNION ALL "
      "SELECT subject FROM people WHERE stage IN ('deleted', 'requested') AND hold = 'approved'");
  std::erase_if(ids, [this](const std::string& id) { return !copied_people_.insert(id).second; });
  // The read can scan a whole table. After the app's own deletion, only a legal hold still needs it.
  auto requested = ids;
  std::erase_if(requested, [this](const std::string& id) { return state_.person(id).stage == Person::Stage::deleted; });
  for (TableSync& table : tables_) {
    const auto& wanted = table.source().collection().legal_hold ? ids : requested;
    if (table.is_copy_due() && !wanted.empty()) HF_CHECK(table.copy_people(wanted));
  }
  return {};
}

/// The vault may differ from the state in any way: at the first start, after a restore, or as `compare` has found.
Result<void> Session::begin_repair() {
  const State::Value saved_at = state_.setting("saved at");
  state_.set("saved at", {});
  if (state_.setting("repair").text == "asked") {
    // After a planned handover, the saved hashes still say what the vault has.
    std::optional<std::set<std::string>> written;
    if (!saved_at.is_null && Restoration(state_).is_from_snapshot()) {
      auto response = mirror_.vault.written_since(mirror_.mapping.collections.front().name, saved_at.number);
      if (response) written = *std::move(response);
    }
    for (const CollectionMapping& mapped : mirror_.mapping.collections) {
      const std::int64_t tag = agreement::tag_of(mapped.name);
      const bool is_known = written && !written->contains(mapped.name);
      state_.set(listed_setting(tag), or_null(is_known ? "yes" : ""));
      if (!is_known) state_.run("UPDATE rows SET hash = ? WHERE hash <> 0 AND collection = ?", {kStale, tag});
    }
    People(state_).forget_pseudonyms();
    state_.require_all_copies();
    state_.set("repair", "listing");
  }
  if (state_.setting("repair").is_null) return {};
  if (const auto& terms = plan_->mirrored_by) HF_CHECK(mirror_.erasures.find_past_requests(terms->erase_within));
  return list_vault(true);
}

/// People are listed before the stream is open, because no change may be applied under an id that is in doubt.
Result<void> Session::list_vault(bool of_people) {
  if (state_.setting("repair").is_null) return {};
  bool is_complete = broken_.empty();
  for (const TableSync& table : tables_) {
    const RowSource& source = table.source();
    const bool is_listed = !state_.setting(listed_setting(source.tag())).is_null;
    if (source.mapping().is_people != of_people) is_complete = is_complete && is_listed;
    if (source.mapping().is_people != of_people || (is_listed && !of_people)) continue;
    const std::string activity = "listing the vault's records of " + source.mapping().name;
    const auto listed = mirror_.erasures.adopt_records(
        source, [&] { return of_people ? report_progress(activity) : keep_up(activity); });
    state_.set(listed_setting(source.tag()), or_null(listed ? "yes" : ""));
    if (listed) continue;
    // Without the list, a new or a saved state would not know which ids the vault has.
    const bool needs_list = state_.setting("position").is_null || Restoration(state_).is_from_snapshot();
    if (listed.error().code != Code::refused || needs_list) return std::unexpected<Error>(listed.error());
    // A suspended party can still deposit.
    next_listing_ = Clock::now() + std::chrono::minutes(1);
    const std::string warning =
        "the vault may have records that the database lacks; the mirror tries to list them once a minute: " +
        listed.error().what;
    if (std::ranges::count(mirror_.health.warnings, warning) == 0) mirror_.health.warnings.push_back(warning);
    return {};
  }
  if (is_complete) state_.run("DELETE FROM settings WHERE name = 'repair' OR name GLOB 'listed *'");
  return {};
}

/// It precedes the first change, which must already know whether its table is due.
Result<void> Session::plan_copies() {
  for (TableSync& table : tables_) {
    const RowSource& source = table.source();
    const State::Value basis = state_.value("SELECT basis FROM copies WHERE collection = ?", {source.tag()});
    HF_TRY(const bool is_copied, basis.number == state_.hash(source.basis()) ? true : table.adopt_new_partitions());
    if (is_copied) {
      table.note_copied();
      continue;
    }
    table.note_copy_due();
    if (TableCopy(table).can_resume()) continue;
    if (!basis.is_null) {
      state_.set(
          "last copy",
          fmt::format("at {:.19} UTC, {} was compared again, because it was truncated, rewritten or repartitioned, "
                      "or its columns or mapping changed",
                      to_rfc3339(now()), source.mapping().table));
    }
    // Rows that were read just before may already have come from the changed table.
    People(state_).hold_all_as_missing(source.tag());
    if (state_.run("UPDATE copies SET identity = ?1 WHERE collection = ?2 AND identity <> ?1",
                   {source.identity(), source.tag()}) > 0)
      table.forget_rows();
    state_.require_copy(source.tag());
  }
  return state_.commit();
}

Result<void> Session::await_publication() {
  announce("waiting for the transactions from before a table was published");
  HF_CHECK(feed_->await_publication([this](bool confirms) -> Result<void> {
    HF_CHECK(follow_once());
    return confirms ? confirm_position() : Result<void>();
  }));
  state_.set("members", new_members_);
  HF_CHECK(state_.commit());
  return restart("a table has joined the publication");
}

Result<void> Session::copy() {
  is_copying_ = true;
  needs_copy_ = has_caught_up_ = knows_people_ = false;
  state_.set("copying", 1);
  HF_CHECK(plan_copies());
  if (!new_members_.empty()) return await_publication();
  next_round_ = Clock::now() + kShortRoundInterval;
  bool has_listed = false;
  for (TableSync& table : tables_) {
    // Erasures wait for the copy of people, so it precedes the long listing. A restored app is closed anyway.
    const bool may_list = !table.source().mapping().is_people || Restoration(state_).is_from_snapshot();
    if (may_list && !std::exchange(has_listed, true)) HF_CHECK(list_vault(false));
    if (!table.is_copy_due()) continue;
    const CollectionMapping& mapped = table.source().mapping();
    mirror_.health.activity = "copying " + mapped.name;
    mirror_.log((TableCopy(table).can_resume() ? "resuming the copy of " : "copying ") + mapped.name);
    HF_CHECK(scan(table));
    // Only a later marker shows that the stream has delivered the deletions that the copy has found.
    markers_.clear();
  }
  is_copying_ = false;
  copied_people_.clear();
  next_check_ = {};
  return {};
}

Result<std::int64_t> Session::poll(TableSync& table, const TableSync::ScanHooks& hooks) {
  if (!poller_) {
    HF_TRY(Connection connection, connect_to_source(mirror_.mapping));
    HF_CHECK(connection.set_read_only());
    HF_TRY(poller_watchdog_, Watchdog::start(mirror_.mapping, connection));
    poller_ = std::make_unique<Connection>(std::move(connection));
  }
  polled_table_ = &table;
  auto rows = table.poll(*poller_, hooks);
  polled_table_ = nullptr;
  return rows ? rows : std::unexpected(poller_watchdog_->explain(std::move(rows).error()));
}

Result<void> Session::scan(TableSync& table) {
  constexpr std::int64_t kRowsPerLogLine = 1'000'000;
  const RowSource& source = table.source();
  const bool is_copy = table.is_copy_due();
  const std::string about = source.mapping().name + ": ";
  const auto progress = [&](std::int64_t rows) {
    return about + counted(static_cast<std::uint64_t>(rows), "row", "rows") + " read";
  };
  std::int64_t lines = 0;
  const auto on_progress = [&](std::int64_t rows) {
    if (is_copy && std::exchange(lines, rows / kRowsPerLogLine) < rows / kRowsPerLogLine) mirror_.log(progress(rows));
    return keep_up("copying " + progress(rows));
  };
  const TableSync::ScanHooks hooks{on_progress, [this] { return check_catalogue(); }};
  const Result<std::int64_t> rows = source.is_polled() ? poll(table, hooks) : TableCopy(table).run(hooks);
  std::vector<std::string>& problems = mirror_.health.problems;
  std::erase_if(problems, [&](const std::string& problem) { return problem.starts_with(about); });
  if (is_bad_value(rows) && source.is_polled()) {
    problems.push_back(about + rows.error().what);
    return {};
  }
  HF_CHECK(rows);
  if (is_copy) mirror_.log(progress(*rows));
  table.note_copied();
  return state_.commit();
}

Result<void> Session::poll_tables() {
  if (Clock::now() < next_poll_) return {};
  const UnixMillis begun = now();
  next_poll_ = Clock::time_point::max();
  next_round_ = Clock::now() + kRoundInterval;
  for (TableSync& table : tables_) {
    if (table.source().is_polled() && !table.is_copy_due()) HF_CHECK(scan(table));
  }
  // A request that has arrived meanwhile has set an earlier time.
  next_poll_ = std::min(next_poll_, Clock::now() + mirror_.mapping.poll);
  polled_at_ = begun;
  const UnixMillis took = now() - begun;
  poll_rests_until_ = took > 1000 ? now() + 4 * took : 0;
  return {};
}

}  // namespace holdfast::mirror
