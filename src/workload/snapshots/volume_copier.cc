#include "workload/snapshots/volume_copier.h"

#include <fmt/format.h>

#include <sstream>

#include "base/json_access.h"
#include "workload/snapshots/ahead_copy.h"
#include "workload/snapshots/format.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::milliseconds kRepeatAfterMin{100}, kRepeatAfterMax{2000};
constexpr std::chrono::seconds kAcceptsSaveWithin{60};

/// A new volume has the image's files, which the workload may have deleted since.
constexpr const char* kEmptyScript = "find . -mindepth 1 ! -path ./lost+found -delete";
/// The file and its folders get the volume's owner. If that is root, the user who will open the file is not known.
constexpr const char* kWriteFileScript = R"sh(if [ -O . ]; then umask 0; else umask 077; fi
path=./$0; mkdir -p "${path%/*}"; rm -f "$path"; cat >"$path"
while [ "$path" != . ]; do chown --reference=. "$path"; path=${path%/*}; done)sh";

std::chrono::seconds timeout_of(const sealed::VolumeSpec& volume) { return std::chrono::seconds(volume.timeout_s); }

}  // namespace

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
    return tl::unexpected<Error>(end.error());
  }
  if (end->exit_code != 0) end->messages += fmt::format("\nexited with code {}", end->exit_code);
  record(volume, step, end->messages);
  if (end->exit_code == 0) return {};
  return fail(Code::unavailable, "workload.command.failed", volume.name,
              fmt::format("'{}' failed for this volume; the workload's output file shows why", step));
}

Result<void> VolumeCopier::repeat(const sealed::VolumeSpec& volume, const char* step,
                                  const std::vector<std::string>& words, Moment until) {
  if (words.empty()) return {};
  for (auto pause = kRepeatAfterMin;; pause = std::min(2 * pause, kRepeatAfterMax)) {
    Result<void> passed =
        check(volume, step, runtime_.execute(volume.container, words, {{}, {}, stop_, timeout_of(volume)}));
    if (passed || steady_now() > until) return passed;
    HF_CHECK(sleep_unless_stopped(stop_, pause));
  }
}

Result<void> VolumeCopier::save_by_command(const sealed::VolumeSpec& volume, const ByteSink& sink) {
  // A database that is still being initialised would give an empty dump.
  HF_CHECK(repeat(volume, "restore-when", volume.restore_when,
                  steady_now() + std::min(kAcceptsSaveWithin, timeout_of(volume))));
  bool has_output = false;
  const ByteSink pass = [&](ByteView bytes) {
    has_output = true;
    return sink(bytes);
  };
  HF_CHECK(
      check(volume, "save", runtime_.execute(volume.container, volume.save, {{}, pass, stop_, timeout_of(volume)})));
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
  HF_CHECK(run_script(volume, "extract", kExtractScript, part));
  return run_script(volume, "sync", "sync -f .");
}

Result<void> VolumeCopier::run_script(const sealed::VolumeSpec& volume, const char* step, const char* script,
                                      const ByteSource& input) {
  return check(volume, step,
               setup_.data.run_tool(volume.name, {"sh", "-ec", script, volume.restore_to}, {input, {}, stop_}));
}

Result<void> VolumeCopier::write(const sealed::VolumeSpec& volume, const ByteSource& data) {
  if (volume.restore.empty()) {
    if (volume.restore_to.empty()) HF_CHECK(run_script(volume, "delete", kEmptyScript));
    HF_CHECK(run_script(volume, "extract", volume.restore_to.empty() ? kExtractScript : kWriteFileScript, data));
  } else {
    HF_CHECK(repeat(volume, "restore-when", volume.restore_when, steady_now() + timeout_of(volume)));
    HF_CHECK(check(volume, "restore",
                   runtime_.execute(volume.container, volume.restore, {data, {}, stop_, timeout_of(volume)})));
  }
  return run_script(volume, "sync", "sync -f .");
}

Result<void> VolumeCopier::load(const sealed::WorkloadSpec& spec, std::uint64_t snapshot,
                                const BeforeWriting& before_writing, const RunOnly& run_only) {
  HF_TRY(const boost::json::value contents, read_json_part(setup_.store, snapshot, kContentsPart));
  if (!unrestorable_volume(contents, spec).empty())
    return fail(Code::conflict, "workload.restore.release", "",
                "the release changed during the restore; run this again");
  std::vector<sealed::VolumeSpec> volumes = spec.volumes;
  std::erase_if(volumes, [&](const auto& each) {
    return json_string(json_member(contents, "volumes"), each.name) != form_of(each);
  });
  const auto restore_one = [&](const sealed::VolumeSpec& volume) { return restore(volume, snapshot); };
  return fill(std::move(volumes), restore_one, before_writing, run_only);
}

Result<void> VolumeCopier::fill(std::vector<sealed::VolumeSpec> volumes,
                                const std::function<Result<void>(const sealed::VolumeSpec&)>& write_one,
                                const BeforeWriting& before_writing, const RunOnly& run_only) {
  std::ranges::stable_partition(volumes, [](const auto& each) { return each.restore.empty(); });
  HF_CHECK(run_only({}));
  for (const sealed::VolumeSpec& volume : volumes) {
    HF_CHECK(setup_.data.require_unused(volume.name, stop_));
    HF_CHECK(before_writing(volume.name));
    if (volume.restore.empty()) HF_CHECK(write_one(volume));
  }
  setup_.data.detach();
  std::set<std::string> running, to_restart;
  for (const sealed::VolumeSpec& volume : volumes) {
    if (volume.restore.empty()) continue;
    std::set<std::string> used(volume.needs.begin(), volume.needs.end());
    used.insert(volume.container);
    running.insert(used.begin(), used.end());
    HF_CHECK(run_only(running));
    HF_CHECK(write_one(volume));
    // PostgreSQL applies a restored wal_level only at its start. Another database may keep its data in memory.
    if (fmt::format("{}", fmt::join(volume.restore, " ")).find("psql") != std::string::npos) to_restart.merge(used);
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
