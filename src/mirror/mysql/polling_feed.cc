// Polls the tables in rounds, whose numbers are the positions. The state's checksums take the place of a slot.
#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"
#include "mirror/mysql/binary_log.h"
#include "mirror/mysql/table_poll.h"
#include "mirror/sync/table_sync.h"

namespace holdfast::mirror::mysql {
namespace {

using Clock = std::chrono::steady_clock;

/// Polling then takes at most a sixteenth of the time.
constexpr int kRestsPerRound = 15;
/// The session takes 0 for no position.
constexpr std::int64_t kFirstPosition = 1;
constexpr std::chrono::seconds kRestMin{1}, kLogRetry{60};

bool has_deletion(const Changes& changes) {
  return std::ranges::any_of(changes.rows, [](const auto& table) {
    return std::ranges::any_of(table.second, [](const auto& row) { return row.second; });
  });
}

class PollingFeed final : public ChangeFeed {
 public:
  explicit PollingFeed(const FeedSetup& setup) : setup_(setup), state_(setup.state) {}

  Result<void> check_prerequisites(bool is_first_run) override {
    HF_CHECK(check_server(setup_.control, setup_.mapping, is_first_run));
    // The middle bits are the time of the server's start (MySQL Reference Manual, "UUID_SHORT"). It counts seconds,
    // so the query lets that second pass. Otherwise a restart within it would go unnoticed.
    HF_TRY(const auto rows, setup_.control.query("SELECT UUID_SHORT() >> 24 & 4294967295, "
                                                 "@@global.log_bin AND @@global.binlog_format = 'ROW', "
                                                 "SLEEP(UNIX_TIMESTAMP() = (UUID_SHORT() >> 24 & 4294967295))"));
    server_start_ = rows.at(0)[0].value_or("");
    has_row_log_ = is_true(rows.at(0)[1]);
    last_round_ =
        std::max({kFirstPosition, state_.setting("position").number, state_.setting("partial until").number - 1});
    return {};
  }

  /// An older copy of the server's files has the same table ids, so after any restart a missing row proves nothing.
  Result<Slot> read_slot() override {
    HF_TRY(const bool has_counters, note_counters(false));
    const State::Value position = state_.setting("position");
    Slot out;
    out.confirmed = std::max(kFirstPosition, position.number);
    out.end_of_log = last_round_ + 1;
    out.started = server_start_ + (has_counters ? "" : " with lower counters");
    out.is_usable = !position.is_null && (is_reset_ || out.started == state_.setting("started").text);
    return out;
  }

  Result<std::vector<std::string>> find_warnings() override {
    if (open_log()) return std::vector<std::string>();
    HF_TRY(const std::string account, read_account(setup_.control));
    return std::vector{to_plain(fmt::format(
        "the binary log would deliver changes sooner than a poll, and with less load. To use it, run: GRANT "
        "REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO {};",
        account))};
  }

  void prepare(RowSource& source) override {
    if (source.is_polled()) return;
    const ChecksumSql sql = checksum_sql(source, state_);
    source.select_checksum(sql.bucket + ", " + sql.hash);
  }

  Result<std::string> identify() override { return "mysql " + setup_.control.database(); }

  Words words() const override {
    return {"the database's server was restarted, or its counters went back", "preparing to poll the tables"};
  }

  Result<void> reset() override {
    for (const CollectionMapping& mapped : setup_.mapping.collections)
      Checksums(state_, agreement::tag_of(mapped.name)).distrust();
    HF_CHECK(note_counters(true));
    is_reset_ = true;
    return {};
  }

  Result<void> start(const std::deque<TableSync>& tables) override {
    tables_ = &tables;
    for (const TableSync& table : tables) {
      const RowSource& source = table.source();
      const std::string setting = fmt::format("checksums of {}", source.tag());
      const Table& own = *source.tables().front();
      const std::int64_t identity =
          state_.hash(own.storage + source.identity() + (source.is_polled() ? "" : bucket_sql(own)));
      if (state_.setting(setting).number == identity) continue;
      Checksums(state_, source.tag()).distrust();
      state_.require_copy(source.tag());
      state_.set(setting, identity);
    }
    return state_.commit();
  }

  Result<Changes> take(std::chrono::milliseconds patience) override {
    Changes out = log_ ? log_->take() : Changes();
    if (!is_in_round_ && Clock::now() >= next_round_at()) begin_round();
    if (out.events == 0 && is_in_round_) {
      HF_TRY(out, step());
      // The rest of the round may bring the deletion of these rows' person.
      has_deleted_ = is_in_round_ && (has_deleted_ || has_deletion(out));
    } else if (out.events == 0) {
      std::this_thread::sleep_for(patience);
    }
    out.needs_identity_check = has_deletion(out);
    out.is_partial = has_deleted_;
    return out;
  }

  Result<void> finish(const Changes&) override {
    if (poll_) poll_->finish_step();
    return {};
  }

  std::chrono::milliseconds interval() const override {
    return std::chrono::ceil<std::chrono::milliseconds>(usual_rest() + 2 * round_time_);
  }
  bool is_in_poll() const override { return is_in_round_; }
  void hurry(std::int64_t position) override { awaited_round_ = std::max(awaited_round_, position); }

 private:
  /// Returns false if AUTO_INCREMENT has gone back in a table of people, whose ids can then be given out again.
  Result<bool> note_counters(bool accepts_lower) {
    bool is_continuous = true;
    for (const CollectionMapping& people : setup_.mapping.people()) {
      const std::string setting = "counter of " + people.name;
      HF_TRY(const std::int64_t counter, read_counter(setup_.control, setup_.catalogue.at(people.table)));
      const std::int64_t known = state_.setting(setting).number;
      if (counter > known || accepts_lower) state_.set(setting, counter);
      is_continuous = is_continuous && (counter >= known || counter == 0);
    }
    return is_continuous;
  }

  Result<void> open_log() {
    log_.reset();
    log_opened_at_ = Clock::now();
    if (!has_row_log_) return {};
    HF_TRY(log_, BinaryLog::open(setup_.mapping, setup_.catalogue));
    return {};
  }

  Clock::duration usual_rest() const {
    const bool follows_log = log_ && !log_->has_ended() && !has_gap_;
    return std::max<Clock::duration>(follows_log ? setup_.mapping.poll : kRestMin, kRestsPerRound * round_time_);
  }

  /// While somebody keeps waiting, polling takes at most half of the time.
  Clock::time_point next_round_at() {
    has_gap_ = has_gap_ || (log_ && log_->take_gap());
    if (awaited_round_ <= last_round_) return round_ended_at_ + usual_rest();
    return round_ended_at_ + (was_awaited_ ? round_time_ : Clock::duration());
  }

  /// People come last. The round that finds the rows that went with a person then also finds that person's deletion.
  void begin_round() {
    if (log_ ? log_->has_ended() : Clock::now() >= log_opened_at_ + kLogRetry) static_cast<void>(open_log());
    was_awaited_ = awaited_round_ > last_round_;
    ++last_round_;
    has_gap_ = false;
    is_in_round_ = true;
    tables_left_ = tables_->size();
    busy_time_ = {};
  }

  Result<Changes> step() {
    const auto begun = Clock::now();
    if (poll_ && poll_->is_done()) poll_.reset();
    while (!poll_ && tables_left_ > 0) {
      const TableSync& table = tables_->at(--tables_left_);
      if (!table.source().is_polled() && !table.is_copy_due()) poll_.emplace(setup_.reader, state_, table.source());
    }
    Changes out;
    if (!poll_) {
      is_in_round_ = false;
      round_time_ = busy_time_;
      round_ended_at_ = Clock::now();
      out.position = last_round_;
      return out;
    }
    HF_TRY(ChangedRows rows, poll_->step());
    busy_time_ += Clock::now() - begun;
    out.events = rows.size();
    if (rows.empty()) return out;
    out.rows[poll_->source().tables().front()->oid] = std::move(rows);
    out.transactions = {0};  // A poll cannot tell its transactions apart.
    return out;
  }

  FeedSetup setup_;
  State& state_;
  const std::deque<TableSync>* tables_ = nullptr;
  std::string server_start_;
  bool is_reset_ = false;

  bool has_row_log_ = false;
  bool has_gap_ = false;  ///< the log has skipped a change since the last round began
  std::unique_ptr<BinaryLog> log_;
  Clock::time_point log_opened_at_;

  std::int64_t last_round_ = 0, awaited_round_ = 0;  ///< the former may still be running
  bool is_in_round_ = false, has_deleted_ = false, was_awaited_ = false;
  std::size_t tables_left_ = 0;
  std::optional<TablePoll> poll_;
  Clock::duration busy_time_{}, round_time_{};
  Clock::time_point round_ended_at_;
};

}  // namespace

std::unique_ptr<ChangeFeed> MysqlEngine::create_feed(const FeedSetup& setup) const {
  return std::make_unique<PollingFeed>(setup);
}

}  // namespace holdfast::mirror::mysql
