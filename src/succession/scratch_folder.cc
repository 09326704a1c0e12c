#include "succession/scratch_folder.h"

#include <fcntl.h>
#include <sys/wait.h>

#include <array>
#include <csignal>
#include <cstring>
#include <filesystem>

namespace holdfast::succession {
namespace {

[[noreturn]] void remove_after_parent(const Descriptor& lifeline, const std::string& path) {
  ::setsid();  // Signals to the parent's process group must not reach it.
  for (const int each : {SIGINT, SIGTERM, SIGHUP}) static_cast<void>(std::signal(each, SIG_IGN));
  for (char byte = 0; ::read(lifeline.get(), &byte, 1) < 0 && errno == EINTR;) continue;
  std::error_code failed;
  std::filesystem::remove_all(path, failed);
  ::_exit(failed ? 1 : 0);
}

}  // namespace

Result<void> ScratchFolder::create(const std::string& prefix) {
  const auto failure = [&prefix] {
    return fail(Code::unavailable, "file.io", prefix,
                std::string("cannot create a temporary folder here: ") + std::strerror(errno));
  };
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return failure();
  const Descriptor reading(ends[0]);
  lifeline_ = Descriptor(ends[1]);
  std::string name = prefix + "XXXXXX";
  if (::mkdtemp(name.data()) == nullptr) return failure();
  path_ = std::move(name);
  child_ = ::fork();
  if (child_ != 0) return child_ > 0 ? Result<void>() : failure();
  lifeline_ = Descriptor();
  remove_after_parent(reading, path_);
}

Result<void> ScratchFolder::remove() {
  std::error_code failed;
  if (!path_.empty()) std::filesystem::remove_all(path_, failed);
  lifeline_ = Descriptor();
  if (child_ > 0) ::waitpid(std::exchange(child_, -1), nullptr, 0);
  if (!failed) return {};
  return fail(Code::unavailable, "file.io", path_, "delete this temporary folder yourself: " + failed.message());
}

}  // namespace holdfast::succession
