#include "workload/snapshots/volume_copier.h"

#include <fmt/format.h>

#include <sstream>

#include "workload/filter/volume_scanner.h"
#include "workload/snapshots/format.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::milliseconds kRepeatAfterMin{100}, kRepeatAfterMax{2000};
constexpr std::chrono::seconds kAcceptsSaveWithin{60};

/// A new volume has the image's files, which the workload may have deleted since.
constexpr const char* kExtractScript = R"(find . -mindepth 1 ! -path ./lost+found -delete
tar --extract --file=- --numeric-owner --same-owner --same-permissions --warning=no-timestamp)";
constexpr const char* kCompareScript = "tar --compare --file=- --numeric-owner";
/// The file and its folders get the volume's owner. If that is root, the user who will open the file is not known.
constexpr const char* kWriteFileScript = R"sh(if [ -O . ]; then umask 0; else umask 077; fi
path=./$0; mkdir -p "${path%/*}"; rm -f "$path"; cat >"$path"
while [ "$path" != . ]; do chown --reference=. "$path"; path=${path%/*}; done)sh";
constexpr const char* kCompareFileScript = R"(cmp - "./$0")";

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

Result<void> VolumeCopier::save_files(const sealed::VolumeSpec& volume, bool is_in_use, const ByteSink& sink) {
  VolumeScanner scanner;
  const ByteSink scan = [&](ByteView bytes) -> Result<void> {
    scanner.add(bytes);
    if (!is_in_use || scanner.database().empty()) return sink(bytes);
    record(volume, "tar", "a database's file: " + scanner.database_file());
    return fail(Code::refused, "workload.snapshot.database", volume.name,
                fmt::format("this volume has a {} database, and a copy of its files would be torn. Give the volume a "
                            "'save' command, such as the database's dump tool or 'holdfast mirror save'",
                            scanner.database()));
  };
  Result<CommandEnd> end = setup_.data.run_tool(volume.name, archive_words(), {{}, scan, stop_});
  // tar exits with 1 if files changed or vanished meanwhile. It pads one that shrank with zeros, which it never had.
  if (end && end->exit_code == 1 && is_in_use && scanner.is_complete() &&
      end->messages.find("File shrank by") == std::string::npos) {
    end->exit_code = 0;
  }
  HF_CHECK(check(volume, "tar", std::move(end)));
  if (scanner.is_complete()) return {};
  return fail(Code::unavailable, "workload.command.failed", volume.name, "this volume's archive ended early");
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
  const ByteSource part = [&](const ByteSink& sink) {
    return setup_.store.read(snapshot, volume_part(volume.name), sink);
  };
  const auto run_script = [&](const char* step, const char* script, const ByteSource& input) {
    return check(volume, step,
                 setup_.data.run_tool(volume.name, {"sh", "-ec", script, volume.restore_to}, {input, {}, stop_}));
  };
  if (volume.restore.empty()) {
    const bool is_archive = volume.restore_to.empty();
    HF_CHECK(run_script("extract", is_archive ? kExtractScript : kWriteFileScript, part));
    HF_CHECK(run_script("compare", is_archive ? kCompareScript : kCompareFileScript, part));
  } else {
    HF_CHECK(repeat(volume, "restore-when", volume.restore_when, steady_now() + timeout_of(volume)));
    HF_CHECK(check(volume, "restore",
                   runtime_.execute(volume.container, volume.restore, {part, {}, stop_, timeout_of(volume)})));
  }
  return run_script("sync", "sync -f .", {});
}

Result<void> VolumeCopier::await_ready(const sealed::VolumeSpec& volume) {
  if (volume.ready.empty()) return {};
  setup_.notify(
      fmt::format("waiting until volume '{}' is ready; the workload's output file shows for what", volume.name));
  return repeat(volume, "ready", volume.ready, Moment::max());
}

}  // namespace holdfast::workload
