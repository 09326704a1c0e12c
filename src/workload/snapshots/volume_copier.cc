#include "workload/snapshots/volume_copier.h"

#include <fmt/format.h>

#include <sstream>
#include <thread>

#include "base/json_access.h"
#include "workload/databases/dump_readers.h"
#include "workload/snapshots/ahead_copy.h"
#include "workload/snapshots/format.h"
#include "workload/snapshots/holes.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::milliseconds kRepeatAfterMin{100}, kRepeatAfterMax{2000};
constexpr std::chrono::minutes kStillLoadingEvery{5};
constexpr std::chrono::seconds kMysqlStartsWithin{600};
constexpr std::size_t kInspectedBytesMax = 128U << 20;

/// A new volume has the image's files, which the workload may have deleted since.
constexpr const char* kEmptyScript = "find . -mindepth 1 ! -path ./lost+found -delete";
/// The file and its folders get the volume's owner. If that is root, the user who will open the file is not known.
constexpr const char* kWriteFileScript = R"sh(if [ -O . ]; then umask 0; else umask 077; fi
path=./$0; mkdir -p "${path%/*}"; rm -f "$path"; cat >"$path"
while [ "$path" != . ]; do chown --reference=. "$path"; path=${path%/*}; done)sh";

std::chrono::seconds timeout_of(const sealed::VolumeSpec& volume) { return std::chrono::seconds(volume.timeout_s); }

ByteSink append_to(std::string& out) {
  return [&out](ByteView bytes) -> Result<void> {
    if (out.append(bytes).size() <= kInspectedBytesMax) return {};
    return fail(Code::unavailable, "workload.command.failed", "", "this volume's database has too many tables to list");
  };
}

}  // namespace

ByteSource with_search_path(const ByteSource& dump) {
  return [dump](const ByteSink& sink) -> Result<void> {
    PostgresDumpReader reader;
    Bytes adapted;
    HF_CHECK(dump([&](ByteView bytes) {
      adapted.clear();
      reader.add(bytes, &adapted);
      return sink(adapted);
    }));
    return sink(reader.rest());
  };
}

void VolumeCopier::record(const sealed::VolumeSpec& volume, const char* step, const std::string& messages) {
  const std::string label = fmt::format("[{} {}] ", step, volume.name);
  if (std::exchange(last_recorded_, label + messages) == label + messages) return;
  std::istringstream lines(messages);
  for (std::string line; std::getline(lines, line);) {
    if (!line.empty()) events_.on_output(volume.container.empty() ? "snapshot" : volume.container, label + line);
  }
}

Result<void> VolumeCopier::check(const sealed::VolumeSpec& volume, const char* step, Result<CommandEnd> end) {
  if (!end) {
    if (end.error().where.empty()) end.error().where = volume.name;
    return std::unexpected<Error>(end.error());
  }
  if (end->exit_code != 0) end->messages += fmt::format("\nexited with code {}", end->exit_code);
  record(volume, step, end->messages);
  if (end->exit_code == 0) return {};
  return fail(Code::unavailable, "workload.command.failed", volume.name,
              fmt::format("'{}' failed for this volume; the workload's output file shows why", step));
}

Result<void> VolumeCopier::retry(const std::function<Result<void>()>& attempt, Moment until) {
  for (auto pause = kRepeatAfterMin;; pause = std::min(2 * pause, kRepeatAfterMax)) {
    Result<void> passed = attempt();
    if (passed || steady_now() > until) return passed;
    HF_CHECK(sleep_unless_stopped(stop_, pause));
  }
}

Result<void> VolumeCopier::repeat(const sealed::VolumeSpec& volume, const char* step,
                                  const std::vector<std::string>& words, Moment until) {
  if (words.empty()) return {};
  return retry(
      [&] {
        return check(volume, step, runtime_.execute(volume.container, words, {{}, {}, stop_, timeout_of(volume)}));
      },
      until);
}

Result<std::string> VolumeCopier::inspect(const sealed::VolumeSpec& volume, const char* script) {
  std::string out;
  HF_CHECK(check(volume, "inspect",
                 setup_.data.run_tool(volume.name, {"sh", "-ec", script, volume.restore_to},
                                      {{}, append_to(out), stop_, timeout_of(volume)})));
  return out;
}

Result<PostgresOwner> VolumeCopier::await_postgres(const sealed::VolumeSpec& volume, Moment until) {
  PostgresOwner out;
  const auto connect = [&]() -> Result<void> {
    // A pod has a network of its own, and reading its claim would take another pod.
    if (!setup_.data.is_cluster()) {
      HF_TRY(const std::string printed, inspect(volume, kFindPostgresScript));
      const std::optional<PostgresOwner> found = parse_postgres_owner(printed);
      if (!found) {
        return fail(Code::unavailable, "workload.command.failed", volume.name,
                    "no PostgreSQL that listens on TCP has its data folder in this volume; check PGDATA, and see "
                    "'holdfast workload logs'");
      }
      out = *found;
    }
    return repeat(volume, "restore-when", postgres_command(out, ""), {});
  };
  HF_CHECK(retry(connect, until));
  return out;
}

Result<MysqlOwner> VolumeCopier::await_mysql(const sealed::VolumeSpec& volume, Moment until) {
  MysqlOwner out;
  const auto connect = [&]() -> Result<void> {
    if (!setup_.data.is_cluster()) {
      HF_TRY(out.folders, inspect(volume, kFindMysqlScript));
      if (out.folders.empty()) {
        return fail(Code::unavailable, "workload.command.failed", volume.name,
                    "no MySQL or MariaDB has its data folder in this volume; see 'holdfast workload logs'");
      }
    }
    return repeat(volume, "restore-when", mysql_command(out, ""), {});
  };
  HF_CHECK(retry(connect, until));
  return out;
}

Result<std::string> VolumeCopier::output_of(const sealed::VolumeSpec& volume, const char* step,
                                            const std::vector<std::string>& words) {
  std::string out;
  HF_CHECK(
      check(volume, step, runtime_.execute(volume.container, words, {{}, append_to(out), stop_, timeout_of(volume)})));
  return out;
}

Result<ListedServer> VolumeCopier::list(const sealed::VolumeSpec& volume, std::string_view engine,
                                        const std::vector<std::string>& words) {
  HF_TRY(const std::string printed, output_of(volume, "inventory", words));
  if (auto parsed = parse_listed_server(engine, printed)) return *std::move(parsed);
  return fail(Code::unavailable, "workload.command.failed", volume.name,
              "the list of this server's tables ended early");
}

Result<ListedServer> VolumeCopier::list_postgres(const sealed::VolumeSpec& volume, const PostgresOwner& owner,
                                                 bool counts_rows) {
  return list(volume, kPostgresWord, postgres_inventory_command(owner, counts_rows));
}

Result<ListedServer> VolumeCopier::list_mysql(const sealed::VolumeSpec& volume, const MysqlOwner& owner,
                                              bool counts_rows) {
  return list(volume, kMysqlWord, mysql_inventory_command(owner, counts_rows));
}

Result<void> VolumeCopier::fill_mysql(const sealed::VolumeSpec& volume, const OnVolume& write_one) {
  HF_TRY(const MysqlOwner owner, await_mysql(volume, steady_now() + std::min(kMysqlStartsWithin, timeout_of(volume))));
  HF_TRY(const std::string undo, output_of(volume, "restore", mysql_begin_load_command(owner)));
  HF_CHECK(write_one(volume));
  return repeat(volume, "restore", mysql_end_load_command(owner, undo), {});
}

Result<void> VolumeCopier::run_restore(const sealed::VolumeSpec& volume, const std::vector<std::string>& words,
                                       const ByteSource& data) {
  const std::jthread reporter([&](const std::stop_token& done) {
    for (auto waited = kStillLoadingEvery; sleep_unless_stopped(done, kStillLoadingEvery); waited += kStillLoadingEvery)
      setup_.notify(fmt::format("volume '{}' has been loading for {} minutes", volume.name, waited.count()));
  });
  return check(volume, "restore", runtime_.execute(volume.container, words, {data, {}, stop_, std::chrono::years(1)}));
}

Result<void> VolumeCopier::run_save(const sealed::VolumeSpec& volume, const std::vector<std::string>& words,
                                    const ByteSink& sink) {
  bool has_output = false;
  const ByteSink pass = [&](ByteView bytes) {
    has_output = true;
    return sink(bytes);
  };
  HF_CHECK(check(volume, "save", runtime_.execute(volume.container, words, {{}, pass, stop_, timeout_of(volume)})));
  if (has_output) return {};
  return fail(Code::unavailable, "workload.command.failed", volume.name,
              "'save' printed nothing; it must write the volume's data to standard output");
}

Result<void> VolumeCopier::restore(const sealed::VolumeSpec& volume, std::uint64_t snapshot) {
  const AheadCopy::Difference* const difference = setup_.ahead ? setup_.ahead->difference_of(volume.name) : nullptr;
  const ByteSink progress = count_progress(setup_.notify, fmt::format("restoring volume '{}'", volume.name));
  const ByteSource part = [&](const ByteSink& sink) -> Result<void> {
    const ByteSink pass = [&](ByteView bytes) -> Result<void> {
      HF_CHECK(progress(bytes));
      return sink(bytes);
    };
    for (const PieceRange& range : difference ? difference->pieces : std::vector<PieceRange>(1))
      HF_CHECK(setup_.store.read(snapshot, volume_part(volume.name), pass, range));
    return {};
  };
  if (!difference) return write(volume, part);
  HF_CHECK(
      run_script(volume, "delete", "xargs -0r rm -f", [&](const ByteSink& sink) { return sink(difference->files); }));
  HF_CHECK(run_script(volume, "delete", "xargs -0r rmdir --ignore-fail-on-non-empty",
                      [&](const ByteSink& sink) { return sink(difference->folders); }));
  HF_CHECK(run_script(volume, "extract", kExtractScript, with_holes(setup_.data, volume.name, part)));
  return sync(volume);
}

Result<void> VolumeCopier::run_script(const sealed::VolumeSpec& volume, const char* step, const char* script,
                                      const ByteSource& input) {
  return check(volume, step,
               setup_.data.run_tool(volume.name, {"sh", "-ec", script, volume.restore_to}, {input, {}, stop_}));
}

Result<void> VolumeCopier::write(const sealed::VolumeSpec& volume, const ByteSource& data) {
  if (is_postgres(volume)) {
    HF_TRY(const PostgresOwner owner, await_postgres(volume, steady_now() + timeout_of(volume)));
    HF_CHECK(run_restore(volume, postgres_restore_command(owner), with_search_path(data)));
  } else if (is_mysql(volume)) {
    HF_TRY(const MysqlOwner owner, await_mysql(volume, steady_now() + timeout_of(volume)));
    HF_CHECK(run_restore(volume, mysql_restore_command(owner), data));
  } else if (!volume.restore.empty()) {
    HF_CHECK(repeat(volume, "restore-when", volume.restore_when, steady_now() + timeout_of(volume)));
    HF_CHECK(run_restore(volume, volume.restore, data));
  } else if (!volume.restore_to.empty()) {
    HF_CHECK(run_script(volume, "extract", kWriteFileScript, data));
  } else {
    HF_CHECK(run_script(volume, "delete", kEmptyScript));
    HF_CHECK(run_script(volume, "extract", kExtractScript, with_holes(setup_.data, volume.name, data)));
  }
  return sync(volume);
}

Result<void> VolumeCopier::load(const sealed::WorkloadSpec& spec, std::uint64_t snapshot,
                                const BeforeWriting& before_writing, const RunOnly& run_only,
                                const OnVolume& after_writing) {
  HF_TRY(const boost::json::value contents, read_json_part(setup_.store, snapshot, kContentsPart));
  if (!unrestorable_volume(contents, spec).empty())
    return fail(Code::conflict, "workload.restore.release", "",
                "the release changed during the restore; run this again");
  std::vector<sealed::VolumeSpec> volumes = spec.volumes;
  std::erase_if(volumes, [&](const auto& each) {
    return json_string(json_member(contents, "volumes"), each.name) != form_of(each);
  });
  const auto restore_one = [&](const sealed::VolumeSpec& volume) -> Result<void> {
    HF_CHECK(restore(volume, snapshot));
    return after_writing ? after_writing(volume) : Result<void>();
  };
  return fill(std::move(volumes), restore_one, before_writing, run_only);
}

Result<void> VolumeCopier::fill(std::vector<sealed::VolumeSpec> volumes, const OnVolume& write_one,
                                const BeforeWriting& before_writing, const RunOnly& run_only) {
  std::ranges::stable_partition(volumes, [](const auto& each) { return !each.restores_by_command(); });
  HF_CHECK(run_only({}));
  for (const sealed::VolumeSpec& volume : volumes) {
    HF_CHECK(setup_.data.require_unused(volume.name, stop_));
    HF_CHECK(before_writing(volume.name));
    if (!volume.restores_by_command()) HF_CHECK(write_one(volume));
  }
  setup_.data.detach();
  std::set<std::string> running, to_restart;
  for (const sealed::VolumeSpec& volume : volumes) {
    if (!volume.restores_by_command()) continue;
    std::set<std::string> used(volume.needs.begin(), volume.needs.end());
    used.insert(volume.container);
    running.insert(used.begin(), used.end());
    HF_CHECK(run_only(running));
    HF_CHECK(is_mysql(volume) ? fill_mysql(volume, write_one) : write_one(volume));
    // PostgreSQL applies a restored wal_level only at its start. Another database may keep its data in memory.
    if (is_postgres(volume) || fmt::to_string(fmt::join(volume.restore, " ")).find("psql") != std::string::npos)
      to_restart.merge(used);
  }
  std::erase_if(running, [&](const std::string& each) { return to_restart.contains(each); });
  return to_restart.empty() ? Result<void>() : run_only(running);
}

Result<void> VolumeCopier::await_ready(const sealed::VolumeSpec& volume, Moment until) {
  if (volume.ready.empty()) return {};
  setup_.notify(
      fmt::format("waiting until volume '{}' is ready; the workload's output file shows for what", volume.name));
  return repeat(volume, "ready", volume.ready, until);
}

}  // namespace holdfast::workload
