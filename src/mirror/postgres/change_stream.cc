#include "mirror/postgres/change_stream.h"

#include <algorithm>

#include "mirror/source/row_source.h"

namespace holdfast::mirror {
namespace {

using importer::postgres::ReplicationMessage;

constexpr std::size_t kBatchEvents = 32'768;
/// The server rewrites a person's records once for all their changes in a request, so a backlog goes in larger batches.
constexpr std::size_t kBacklogEvents = 8 * kBatchEvents;
constexpr std::chrono::milliseconds kReportInterval{200};

}  // namespace

ChangeStream::ChangeStream(importer::postgres::Connection replication, const Catalogue& catalogue,
                           const Watchdog& watchdog, StreamedColumns streamed)
    : connection_(std::move(replication)), watchdog_(watchdog), streamed_(std::move(streamed)) {
  for (const auto& [name, table] : catalogue) {
    if (table.is_followed()) tables_[table.oid] = &table;
  }
  thread_ = std::jthread([this](const std::stop_token& stop) {
    Result<void> outcome = receive(stop);
    // PostgreSQL may be waiting for this connection, and the session may be waiting for the vault.
    const auto closed = std::move(connection_);
    const std::lock_guard lock(mutex_);
    outcome_ = std::move(outcome);
    changed_.notify_all();
  });
}

Result<Changes> ChangeStream::take(std::chrono::milliseconds patience) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, patience, [this] { return ready_.events > 0 || !outcome_; });
  HF_CHECK(outcome_);
  changed_.notify_all();
  Changes out = std::exchange(ready_, {});
  ready_.is_partial = out.is_partial;
  out.columns = &streamed_;
  return out;
}

bool ChangeStream::has_backlog(bool is_within_transaction) {
  const std::lock_guard lock(mutex_);
  return ready_.events >= kBatchEvents && (is_within_transaction || !ready_.is_partial);
}

Result<void> ChangeStream::report_if_due() {
  const auto time = std::chrono::steady_clock::now();
  if (time < next_report_) return {};
  next_report_ = time + kReportInterval;
  HF_CHECK(watchdog_.check_replication());
  return connection_.send(
      importer::postgres::status_update(static_cast<std::uint64_t>(confirmed_), SystemClock().now()));
}

Result<void> ChangeStream::receive(const std::stop_token& stop) {
  for (std::string payload; !stop.stop_requested();) {
    HF_CHECK(report_if_due());
    HF_CHECK(connection_.receive(payload, 50));
    if (payload.empty()) continue;
    if (!parse_replication_message(payload, message_))
      return fail(Code::corrupt, "mirror.stream", connection_.display(),
                  "the server sent a message that is not pgoutput's; is it PostgreSQL?");
    switch (message_.kind) {
      case ReplicationMessage::Kind::begin:
        open_.is_partial = true;
        open_.transactions.push_back(message_.transaction);
        break;
      case ReplicationMessage::Kind::relation:
        add_relation();
        break;
      case ReplicationMessage::Kind::change:
        add_change();
        add_version();
        if (open_.events >= kBatchEvents) HF_CHECK(hand_over(stop));
        break;
      case ReplicationMessage::Kind::truncate:
        open_.truncated.insert(message_.tables.begin(), message_.tables.end());
        ++open_.events;
        break;
      case ReplicationMessage::Kind::commit:
        open_.is_partial = false;
        [[fallthrough]];
      case ReplicationMessage::Kind::keepalive:
        // A keepalive's position waits behind the changes before it, and lets the slot advance while the tables are
        // quiet.
        if (open_.is_partial) break;
        open_.position = static_cast<std::int64_t>(message_.position);
        HF_CHECK(hand_over(stop));
        break;
      case ReplicationMessage::Kind::other:
        break;
    }
  }
  return {};
}

void ChangeStream::add_relation() {
  const auto table = tables_.find(message_.tables.front());
  if (table == tables_.end()) return;
  const auto places_of = [this](const std::vector<Column>& columns, bool is_key) {
    std::vector<std::size_t> out;
    for (const Column& column : columns) {
      const auto sent =
          std::ranges::find(message_.columns, std::string_view(column.name), &ReplicationMessage::Column::name);
      if (sent == message_.columns.end() || (is_key && (!sent->is_key || sent->type != column.type_oid)))
        return std::vector<std::size_t>();
      out.push_back(static_cast<std::size_t>(sent - message_.columns.begin()));
    }
    return out;
  };
  key_columns_[table->first] = places_of(table->second->key, true);
  if (streamed_.contains(table->first)) streamed_places_[table->first] = places_of(streamed_.at(table->first), false);
}

void ChangeStream::add_version() {
  const std::vector<std::size_t>& places = streamed_places_[message_.tables.front()];
  if (places.empty() || std::ranges::max(places) >= message_.new_row.size()) return;
  auto& version = open_.versions[message_.tables.front()].emplace_back();
  for (const std::size_t place : places) {
    const Cell& cell = message_.new_row[place];
    version.push_back(cell.is_null ? std::nullopt : std::optional<std::string>(cell.text));
  }
}

void ChangeStream::add_change() {
  const auto found = key_columns_.find(message_.tables.front());
  if (found == key_columns_.end()) return;
  const std::vector<std::size_t>& places = found->second;
  // An update omits a large key column that it does not change, and the old row has it then.
  const auto id_of = [&](const std::vector<Cell>& row) -> std::optional<std::string> {
    std::string id;
    for (const std::size_t place : places) {
      const auto has_it = [place](const std::vector<Cell>& cells) {
        return place < cells.size() && !cells[place].is_null;
      };
      if (row.empty() || !(has_it(row) || has_it(message_.old_row))) return std::nullopt;
      append_to_row_id(id, place == places.front(), (has_it(row) ? row : message_.old_row)[place].text);
    }
    return places.empty() ? std::nullopt : std::optional(id);
  };
  const auto before = id_of(message_.old_row), after = id_of(message_.new_row);
  ++open_.events;
  if (before) open_.rows[found->first][*before] = true;
  if (after) open_.rows[found->first][*after] = false;
  if (before && after && *before != *after) open_.renamed.push_back({found->first, *before, *after});
  if (!before && !after) open_.unreadable.insert(found->first);
}

Result<void> ChangeStream::hand_over(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  // Erasures wait for the end of a transaction, so the start of a large one must not hide the end of the one before.
  const auto has_room = [this] {
    return open_.is_partial ? ready_.events == 0 : ready_.events + ready_.transactions.size() < kBacklogEvents;
  };
  while (!changed_.wait_for(lock, kReportInterval, has_room)) {
    if (stop.stop_requested()) return {};
    HF_CHECK(report_if_due());
  }
  for (auto& [table, rows] : open_.rows) {
    ChangedRows& all = ready_.rows[table];
    all.merge(rows);
    for (const auto& [id, is_deleted] : rows) all[id] = is_deleted;
  }
  for (auto& [table, versions] : open_.versions)
    std::ranges::move(versions, std::back_inserter(ready_.versions[table]));
  std::ranges::move(open_.renamed, std::back_inserter(ready_.renamed));
  ready_.truncated.merge(open_.truncated);
  ready_.unreadable.merge(open_.unreadable);
  ready_.transactions.insert(ready_.transactions.end(), open_.transactions.begin(), open_.transactions.end());
  ready_.events += open_.events;
  ready_.position = std::max(ready_.position, open_.position);
  ready_.is_partial = open_.is_partial;
  open_ = {};
  open_.is_partial = ready_.is_partial;
  if (ready_.events > 0) changed_.notify_all();
  return {};
}

Result<bool> are_visible(Connection& source, const std::vector<std::uint32_t>& transactions) {
  if (transactions.empty()) return true;
  // The stream has only the low 32 bits of each id.
  HF_TRY(const auto rows,
         source.query(
             "SELECT pg_snapshot_xmax(s), x FROM pg_current_snapshot() s LEFT JOIN pg_snapshot_xip(s) x ON true"));
  const auto next = static_cast<std::uint32_t>(to_number(rows.at(0)[0]));
  std::set<std::uint32_t> running;
  for (const auto& row : rows) running.insert(static_cast<std::uint32_t>(to_number(row[1])));
  return std::ranges::none_of(transactions, [&](std::uint32_t id) {
    return static_cast<std::int32_t>(id - next) >= 0 || running.contains(id);
  });
}

}  // namespace holdfast::mirror
