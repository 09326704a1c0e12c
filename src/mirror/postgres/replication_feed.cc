// The changes that logical replication reports.
#include "base/plain.h"
#include "mirror/postgres/change_stream.h"
#include "mirror/postgres/engine.h"
#include "mirror/postgres/slot.h"
#include "mirror/postgres/streamed_files.h"

namespace holdfast::mirror {
namespace {

class ReplicationFeed final : public ChangeFeed {
 public:
  explicit ReplicationFeed(const FeedSetup& setup) : setup_(setup) {}

  Result<void> check_prerequisites(bool is_first_run) override {
    HF_TRY(Connection opened,
           mirror::check_prerequisites(setup_.control, setup_.mapping, setup_.catalogue, is_first_run));
    replication_ = std::make_unique<Connection>(std::move(opened));
    return {};
  }

  Result<Slot> read_slot() override { return mirror::read_slot(setup_.control, setup_.mapping); }
  Result<void> publish() override { return update_publication(setup_.control, setup_.mapping, setup_.catalogue); }

  Result<std::vector<std::string>> find_warnings() override {
    std::vector<std::string> out;
    HF_TRY(const Slot slot, read_slot());
    if (!slot.limits_log) {
      HF_TRY(const Hosting hosting, read_hosting(setup_.control));
      out.push_back(
          "while the mirror is stopped, PostgreSQL keeps its log without limit and can fill its disk. Set one, in "
          "MB: " +
          setting_advice(hosting, "max_slot_wal_keep_size", "20480"));
    }
    HF_TRY(const std::string unpublish, unmapped_tables_statement(setup_.control, setup_.mapping, setup_.catalogue));
    if (!unpublish.empty()) {
      out.push_back(
          "tables outside the mapping are published, so their updates fail if they lose their primary key. Run: " +
          to_plain(unpublish));
    }
    return out;
  }

  Result<std::string> identify() override { return identify_source(*replication_); }

  Words words() const override {
    return {"the slot was lost", "creating the replication slot, which waits for running transactions"};
  }

  Result<void> reset() override { return create_slot(*replication_, setup_.control, setup_.mapping); }

  Result<void> start(const std::deque<TableSync>&) override {
    HF_CHECK(start_replication(*replication_, setup_.mapping, setup_.catalogue));
    stream_ = std::make_unique<ChangeStream>(std::move(replication_->postgres()), setup_.catalogue, setup_.watchdog,
                                             columns_of_files(setup_.mapping, setup_.catalogue));
    return {};
  }

  /// A transaction that was running when a table joined the publication can hide that table from this connection. The
  /// stream therefore passes those transactions, and a new connection begins after them.
  Result<void> await_publication(const std::function<Result<void>(bool)>& follow) override {
    Connection& control = setup_.control;
    HF_TRY(const auto newest, control.query("SELECT pg_current_xact_id()"));
    for (std::int64_t oldest = 0; oldest < to_number(newest.at(0)[0]);) {
      HF_CHECK(follow(false));
      HF_TRY(const auto running, control.query("SELECT pg_snapshot_xmin(pg_current_snapshot())"));
      oldest = to_number(running.at(0)[0]);
    }
    // A commit that has not waited for the disk precedes this one in the log.
    HF_TRY(const auto end, control.query("SELECT pg_current_wal_insert_lsn() - '0/0', pg_current_xact_id()"));
    for (std::int64_t confirmed = 0; confirmed < to_number(end.at(0)[0]);) {
      HF_CHECK(follow(true));
      HF_TRY(const Slot slot, read_slot());
      confirmed = slot.confirmed;
    }
    return {};
  }

  Result<Changes> take(std::chrono::milliseconds patience) override { return stream_->take(patience); }
  bool has_backlog(bool is_within_transaction) override { return stream_->has_backlog(is_within_transaction); }
  void confirm(std::int64_t position) override { stream_->confirm(position); }

  Result<bool> are_visible(const Changes& changes) override {
    return mirror::are_visible(setup_.control, changes.transactions);
  }

  Result<void> finish(const Changes& changes) override {
    return remember_streamed_files(setup_.reader, setup_.state, setup_.mapping, setup_.catalogue, changes);
  }

 private:
  FeedSetup setup_;
  std::unique_ptr<Connection> replication_;  ///< until the stream takes it
  std::unique_ptr<ChangeStream> stream_;
};

}  // namespace

std::unique_ptr<ChangeFeed> PostgresEngine::create_feed(const FeedSetup& setup) const {
  return std::make_unique<ReplicationFeed>(setup);
}

}  // namespace holdfast::mirror
