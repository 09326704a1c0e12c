#include "trustee/place/remote.h"

#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <sstream>

#include "base/file.h"
#include "base/process.h"

namespace holdfast::place {
namespace {

using Words = std::vector<std::string>;

constexpr std::string_view kMarkerFile = "README";
constexpr std::string_view kMarkerText = "This is an encrypted backup. 'holdfast restore' needs its recovery key.\n";
constexpr int kNoSuchFolder = 3, kPollMs = 100;
/// rclone times out on a silent server, but not on a mounted folder that hangs. These bound that.
constexpr std::uint64_t kCallSeconds = 120, kSlowestBytesPerSecond = 20'000, kBytesPerName = 20'000;

std::string path_of(const Remote& remote) {
  return (remote.address.kind == Address::Kind::folder ? "" : "place:") + remote.address.path +
         (remote.address.path.ends_with('/') ? "" : "/") + remote.folder;
}

std::unexpected<Error> no_backup_folder(const Remote& remote) {
  return fail(Code::not_found, "backup.place.missing", remote.folder,
              "the place lacks this folder. Mount its disk, and check the path and the recovery key. If the folder "
              "was deleted, 'holdfast backup --place PLACE' creates it again");
}

/// Secrets are in files only.
Words flags_of(const Remote& remote) {
  const Address& to = remote.address;
  const std::string settings = "--config=" + remote.access + "/" + kRcloneFile, key = remote.access + "/" + kSshKeyFile;
  switch (to.kind) {
    case Address::Kind::folder:
      return {"--config=/dev/null", "--local-no-set-modtime"};
    case Address::Kind::sftp:
      return {settings,
              "--sftp-host=" + (to.host.contains(':') ? "[" + to.host + "]" : to.host),
              "--sftp-port=" + to.port,
              "--sftp-user=" + to.user,
              "--sftp-known-hosts-file=" + remote.access + "/" + kKnownHostsFile,
              "--sftp-key-file=" + (::access(key.c_str(), F_OK) == 0 ? key : ""),
              "--sftp-shell-type=none",
              "--sftp-disable-hashcheck",
              "--sftp-set-modtime=false",
              "--checkers=2"};
    case Address::Kind::s3:
      return {settings, "--s3-provider=" + std::string(to.endpoint.empty() ? "AWS" : "Other"),
              "--s3-endpoint=" + to.endpoint, "--s3-region=" + to.region, "--s3-no-check-bucket"};
  }
  return {};
}

/// workload::spawn forks, which stalls a server with much memory. setpriv ends the child with this thread instead.
Result<pid_t> start_tool(Words words, std::array<int, 3> streams) {
  HF_TRY(words.front(), workload::find_program(words.front(), words.front()));
  HF_TRY(std::string wrapper, workload::find_program("setpriv", "util-linux"));
  words.insert(words.begin(), {std::move(wrapper), "--pdeathsig=KILL"});
  std::vector<char*> arguments(words.size() + 1), no_environment(1);
  std::ranges::transform(words, arguments.begin(), [](std::string& each) { return each.data(); });
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  for (int number = 0; const int stream : streams) posix_spawn_file_actions_adddup2(&actions, stream, number++);
  posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  pid_t child = 0;
  const int reason =
      ::posix_spawn(&child, arguments.front(), &actions, nullptr, arguments.data(), no_environment.data());
  posix_spawn_file_actions_destroy(&actions);
  if (reason == 0) return child;
  errno = reason;
  return workload::system_failure("start rclone");
}

/// Returns the program's standard output.
Result<std::string> run_tool(const Remote& remote, Words words, ByteView input, std::uint64_t size_bytes) {
  const Descriptor in(memfd_create("in", MFD_CLOEXEC)), out(memfd_create("out", MFD_CLOEXEC)),
      errors(memfd_create("errors", MFD_CLOEXEC));
  HF_CHECK(workload::write_all(in.get(), input));
  ::lseek(in.get(), 0, SEEK_SET);
  HF_TRY(const pid_t child, start_tool(std::move(words), {in.get(), out.get(), errors.get()}));
  const Descriptor process(static_cast<int>(::syscall(SYS_pidfd_open, child, 0)));
  const auto deadline =
      std::chrono::steady_clock::now() + std::chrono::seconds(kCallSeconds + size_bytes / kSlowestBytesPerSecond);
  for (pollfd ended{process.get(), POLLIN, 0}; process && ::poll(&ended, 1, kPollMs) <= 0;) {
    if (remote.is_stopping() || std::chrono::steady_clock::now() > deadline) ::kill(child, SIGKILL);
  }
  const int code = workload::wait_for_exit(child);
  if (code == kNoSuchFolder) return no_backup_folder(remote);
  if (code != 0) {
    return fail(Code::unavailable, "backup.place.failed", "",
                "the backup place cannot be used: " +
                    (code == 128 + SIGKILL ? "it did not respond in time" : workload::end_of_output(errors.get())));
  }
  std::string text(static_cast<std::size_t>(std::max<off_t>(::lseek(out.get(), 0, SEEK_END), 0)), '\0');
  if (::pread(out.get(), text.data(), text.size(), 0) == std::ssize(text)) return text;
  return workload::system_failure("read the output of rclone");
}

Result<std::string> run_rclone(const Remote& remote, Words words, ByteView input = {}, std::uint64_t size_bytes = 0) {
  words.insert(words.begin(), {"rclone", "--quiet", "--log-format=", "--retries=1", "--low-level-retries=2",
                               "--contimeout=15s", "--timeout=45s", "--transfers=2"});
  for (std::string& flag : flags_of(remote)) words.push_back(std::move(flag));
  return run_tool(remote, std::move(words), input, size_bytes);
}

std::string names_of(std::span<const Object> objects) {
  std::string out;
  for (const Object& each : objects) out += each.name() + "\n";
  return out;
}

}  // namespace

Result<void> Remote::create() const {
  HF_CHECK(run_rclone(*this, {"rcat", path_of(*this) + "/" + std::string(kMarkerFile)}, kMarkerText));
  return {};
}

Result<std::vector<Object>> Remote::list() const {
  HF_TRY(const std::string listed, run_rclone(*this, {"lsf", "--files-only", "--format=sp", path_of(*this)}));
  std::vector<Object> out;
  bool has_marker = false;
  std::istringstream lines(listed);
  std::string name;
  for (std::uint64_t size = 0; lines >> size && lines.ignore() && std::getline(lines, name);) {
    has_marker = has_marker || name == kMarkerFile;
    if (const auto object = Object::parse(name, size)) out.push_back(*object);
  }
  if (!has_marker) return no_backup_folder(*this);
  return out;
}

Result<void> Remote::upload(const std::string& from, std::uint64_t size_bytes) const {
  const bool is_folder = address.kind == Address::Kind::folder;
  // rclone would create the folder below a mount point whose disk has gone.
  if (is_folder) HF_CHECK(list());
  HF_CHECK(run_rclone(*this, {"move", "--no-check-dest", from, path_of(*this)}, {}, size_bytes));
  if (is_folder) HF_CHECK(run_tool(*this, {"sync", "--file-system", path_of(*this)}, {}, size_bytes));
  return {};
}

Result<void> Remote::download(std::span<const Object> objects, const std::string& to) const {
  std::uint64_t size_bytes = 0;
  for (const Object& each : objects) size_bytes += each.size_bytes + kBytesPerName;
  // One stream writes a file in order, so its size shows whether an interrupted download has finished it.
  HF_CHECK(run_rclone(*this,
                      {"copy", "--size-only", "--multi-thread-streams=0", "--files-from-raw=-", path_of(*this), to},
                      names_of(objects), size_bytes));
  return {};
}

Result<void> Remote::remove(std::span<const Object> objects) const {
  if (objects.empty()) return {};
  HF_CHECK(run_rclone(*this, {"delete", "--files-from-raw=-", path_of(*this)}, names_of(objects),
                      objects.size() * kBytesPerName));
  return {};
}

}  // namespace holdfast::place
