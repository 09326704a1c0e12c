#pragma once

#include <condition_variable>
#include <thread>

#include "workload/databases/dump_readers.h"
#include "workload/databases/mysql.h"
#include "workload/snapshots/inventory.h"
#include "workload/snapshots/volume_copier.h"

namespace holdfast::workload {

/// True for the state of a mirror, which Holdfast's own command saves.
bool is_mirror(const sealed::VolumeSpec& volume);

/// One run of a volume's `save`, with the inventory of its database before and after. It borrows its arguments, and
/// its destructor ends the command.
class VolumeDump {
 public:
  VolumeDump(const SnapshotSetup& setup, const Runtime& runtime, const PodEvents& events, sealed::VolumeSpec volume,
             SnapshotWriter& writer, const std::stop_token& stop);
  VolumeDump(const VolumeDump&) = delete;
  VolumeDump& operator=(const VolumeDump&) = delete;
  ~VolumeDump() { ended_.request_stop(); }

  const sealed::VolumeSpec& volume() const { return volume_; }
  /// Waits for the server, and lists what it has.
  Result<void> prepare();
  bool has_server() const { return server_.has_value(); }
  /// True if its output shows when it has fixed its view of all the data.
  bool shows_view() const { return shows_view_; }
  /// False if it is known to print before it has fixed its view.
  bool may_show_view() const { return shows_view_ || !postgres_; }
  /// True if it has only one view to fix, and so is of one instant without a pause.
  bool has_one_view() const { return shows_view_ && held_.size() <= 1; }

  /// The command runs on a thread of its own.
  void start();
  /// Returns true once the view is fixed, or with `to_end` once the command has ended.
  bool await(bool to_end, Moment until);
  /// Waits for the command, and checks the dump against the inventory.
  Result<void> finish();

  struct Doubts {
    std::string lasting;                   ///< why the dump is incomplete, which another attempt would not change
    bool has_unversioned_changes = false;  ///< It needs a pause until its end.
    std::set<std::string> rewritten{};     ///< tables that may seem empty only because they were rewritten meanwhile
    bool has_several_views = false;
    Result<void> failure{};  ///< It failed when a table was dropped, so another attempt may succeed.
  };
  /// These three are valid after finish().
  std::chrono::steady_clock::duration duration() const { return duration_; }
  const Doubts& doubts() const { return doubts_; }
  void add_to(Inventory& inventory) const;

 private:
  void take(ByteView bytes);
  Result<void> check_postgres(const PostgresOwner& owner, ServerInventory& server);
  Result<void> check_mysql(const MysqlOwner& owner, ServerInventory& server);
  Result<void> check_own_mysql_dump(ServerInventory& server);
  void require_dumped(const Tables& listed, const Tables& dumped);
  /// Nothing in a cluster, where reading a claim would take another pod.
  Result<std::optional<MysqlFiles>> list_mysql_files();
  /// Notes changes to tables without transactions. The result has only the tables that existed throughout the dump.
  Result<MysqlFiles> compare_mysql_files(bool is_unlocked);

  const SnapshotSetup& setup_;
  const sealed::VolumeSpec volume_;
  SnapshotWriter& writer_;
  std::stop_source ended_;
  std::stop_callback<std::function<void()>> on_stop_;
  VolumeCopier copier_;
  std::optional<PostgresOwner> postgres_;
  std::optional<MysqlOwner> mysql_;
  std::optional<ServerInventory> server_;
  std::vector<std::string> held_;  ///< the databases whose views are fixed at the start
  std::optional<MysqlFiles> files_;
  std::optional<std::uint64_t> visible_tables_;
  bool shows_view_ = false;
  Doubts doubts_;
  // Only `thread_` uses these five while it runs.
  PostgresDumpReader postgres_dump_;
  MysqlDumpReader mysql_dump_;
  SavedMysqlReader saved_mysql_;
  Result<void> written_;
  std::chrono::steady_clock::duration duration_{};

  std::mutex mutex_;  ///< guards the two flags
  std::condition_variable changed_;
  bool has_view_ = false, has_ended_ = false;
  std::jthread thread_;
};

}  // namespace holdfast::workload
