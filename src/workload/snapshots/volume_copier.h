#pragma once

#include "workload/databases/mysql_commands.h"
#include "workload/databases/postgres.h"
#include "workload/runtime.h"
#include "workload/snapshots/data.h"

namespace holdfast::workload {

/// Passes on a dump of PostgreSQL so that the app's functions find each other while it loads.
ByteSource with_search_path(const ByteSource& dump);

/// Runs the release's commands, and restores volumes. What the commands print, and their exit codes, go
/// only to the workload's output file. All calls block until they are done or `stop` is requested.
class VolumeCopier {
 public:
  VolumeCopier(const SnapshotSetup& setup, const Runtime& runtime, const PodEvents& events, std::stop_token stop)
      : setup_(setup), runtime_(runtime), events_(events), stop_(std::move(stop)) {}
  VolumeCopier(const VolumeCopier&) = delete;
  VolumeCopier& operator=(const VolumeCopier&) = delete;
  ~VolumeCopier() { setup_.data.detach(); }

  /// Runs `words` in place of the volume's `save`, which must print something.
  Result<void> run_save(const sealed::VolumeSpec& volume, const std::vector<std::string>& words, const ByteSink& sink);
  /// Runs `words` in place of the volume's `restore`. It has no time limit, because loading a dump takes much longer
  /// than writing it, and a restore that is cut off helps nobody.
  Result<void> run_restore(const sealed::VolumeSpec& volume, const std::vector<std::string>& words,
                           const ByteSource& data);
  /// Waits until the PostgreSQL that uses the volume accepts its superuser.
  Result<PostgresOwner> await_postgres(const sealed::VolumeSpec& volume, Moment until);
  Result<ListedServer> list_postgres(const sealed::VolumeSpec& volume, const PostgresOwner& owner, bool counts_rows);
  /// The same for MySQL or MariaDB.
  Result<MysqlOwner> await_mysql(const sealed::VolumeSpec& volume, Moment until);
  Result<ListedServer> list_mysql(const sealed::VolumeSpec& volume, const MysqlOwner& owner, bool counts_rows);
  /// The output of a script that runs in the volume's folder.
  Result<std::string> inspect(const sealed::VolumeSpec& volume, const char* script);
  Result<void> sync(const sealed::VolumeSpec& volume) { return run_script(volume, "sync", "sync -f ."); }
  using BeforeWriting = std::function<Result<void>(const std::string&)>;
  using RunOnly = std::function<Result<void>(const std::set<std::string>&)>;
  using OnVolume = std::function<Result<void>(const sealed::VolumeSpec&)>;
  /// Restores the snapshot's volumes through fill(), and calls `after_writing` for each before anything else starts.
  Result<void> load(const sealed::WorkloadSpec& spec, std::uint64_t snapshot, const BeforeWriting& before_writing,
                    const RunOnly& run_only, const OnVolume& after_writing = {});
  /// Calls `before_writing` and `write_one` for each volume. It starts the containers that the `restore` commands need
  /// through `run_only`.
  Result<void> fill(std::vector<sealed::VolumeSpec> volumes, const OnVolume& write_one,
                    const BeforeWriting& before_writing, const RunOnly& run_only);
  /// Passes `data` to the volume's `restore` or `restore-to`, or extracts it.
  Result<void> write(const sealed::VolumeSpec& volume, const ByteSource& data);
  /// Repeats the `ready` command until it succeeds.
  Result<void> await_ready(const sealed::VolumeSpec& volume, Moment until = Moment::max());
  void record(const sealed::VolumeSpec& volume, const char* step, const std::string& messages);
  Result<void> repeat(const sealed::VolumeSpec& volume, const char* step, const std::vector<std::string>& words,
                      Moment until);
  Result<void> check(const sealed::VolumeSpec& volume, const char* step, Result<CommandEnd> end);

 private:
  Result<void> retry(const std::function<Result<void>()>& attempt, Moment until);
  Result<void> restore(const sealed::VolumeSpec& volume, std::uint64_t snapshot);
  Result<std::string> output_of(const sealed::VolumeSpec& volume, const char* step,
                                const std::vector<std::string>& words);
  Result<ListedServer> list(const sealed::VolumeSpec& volume, std::string_view engine,
                            const std::vector<std::string>& words);
  /// No event changes the rows while `write_one` loads or compares them.
  Result<void> fill_mysql(const sealed::VolumeSpec& volume, const OnVolume& write_one);
  Result<void> run_script(const sealed::VolumeSpec& volume, const char* step, const char* script,
                          const ByteSource& input = {});

  const SnapshotSetup& setup_;
  const Runtime& runtime_;
  const PodEvents& events_;
  std::stop_token stop_;
  std::string last_recorded_;
};

}  // namespace holdfast::workload
