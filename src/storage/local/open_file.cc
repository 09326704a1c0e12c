#include "storage/local/open_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <filesystem>
#include <map>
#include <vector>

#include "base/descriptor.h"
#include "storage/local/disk.h"

namespace holdfast::storage {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kPiece = 256u << 10;

std::mutex turns_mutex;
std::map<FileId, std::weak_ptr<std::mutex>> turns;  ///< under it

/// A descriptor that closes itself.
std::string link_of(int descriptor) { return "/proc/self/fd/" + std::to_string(descriptor); }

/// This process's, of that file.
std::vector<int> descriptors_of(const FileId& file) {
  std::vector<int> out;
  std::error_code failed;
  for (fs::directory_iterator it("/proc/self/fd", failed), end; !failed && it != end; it.increment(failed)) {
    const std::string name = it->path().filename();
    int number = -1;
    std::from_chars(name.data(), name.data() + name.size(), number);
    if (id_of(number) == file) out.push_back(number);
  }
  return out;
}

/// One of our own to read it by, whatever becomes of the others.
Descriptor open_again(const FileId& file, const std::vector<int>& open) {
  for (const int number : open) {
    Descriptor out(::open(link_of(number).c_str(), O_RDONLY | O_CLOEXEC));
    if (id_of(out.get()) == file) return out;
  }
  return Descriptor(-1);
}

Result<void> copy(int from, const std::string& path) {
  const Descriptor to(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  const auto failed = [&] { return std::unexpected<Error>(disk_error(errno, path)); };
  if (!to) return failed();
  std::vector<char> piece(kPiece);
  for (off_t at = 0;;) {
    const ssize_t got = ::pread(from, piece.data(), piece.size(), at);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return failed();
    if (got == 0) break;
    for (ssize_t done = 0; done < got;) {
      const ssize_t put = ::pwrite(to.get(), piece.data() + done, static_cast<std::size_t>(got - done), at + done);
      if (put < 0 && errno != EINTR) return failed();
      done += std::max<ssize_t>(put, 0);
    }
    at += got;
  }
  if (::fsync(to.get()) != 0) return failed();
  return {};
}

/// Has those of `open` that write to a file write to the one at `path` instead, from the same place on.
Result<void> exchange_under(const std::vector<int>& open, const std::string& path) {
  std::vector<std::pair<int, Descriptor>> exchanged;
  for (const int number : open) {
    const int flags = ::fcntl(number, F_GETFL);
    if (flags < 0 || (flags & O_ACCMODE) == O_RDONLY) continue;
    constexpr int kKept = O_ACCMODE | O_APPEND | O_DIRECT | O_DSYNC | O_SYNC;
    exchanged.emplace_back(number, Descriptor(::open(path.c_str(), (flags & kKept) | O_CLOEXEC)));
    const Descriptor& next = exchanged.back().second;
    if (!next || ::lseek(next.get(), ::lseek(number, 0, SEEK_CUR), SEEK_SET) < 0) {
      return std::unexpected<Error>(disk_error(errno, path));
    }
  }
  for (const auto& [number, next] : exchanged) {
    if (::dup3(next.get(), number, O_CLOEXEC) < 0) return std::unexpected<Error>(disk_error(errno, path));
  }
  return {};
}

/// Makes way at `path` for the file that belongs there.
Result<void> move_aside(const std::string& path) {
  std::error_code failed;
  if (!fs::exists(fs::symlink_status(path, failed))) return {};
  std::string aside = path + ".other";
  for (int next = 2; fs::exists(fs::symlink_status(aside, failed)); ++next) {
    aside = path + "." + std::to_string(next) + ".other";
  }
  fs::rename(path, aside, failed);
  if (failed) return std::unexpected<Error>(disk_error(failed.value(), path));
  return {};
}

}  // namespace

std::optional<FileId> id_of(int descriptor) {
  struct stat file {};
  if (descriptor < 0 || ::fstat(descriptor, &file) != 0) return std::nullopt;
  return id_of(file);
}

std::optional<FileId> id_of(const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return std::nullopt;
  return id_of(file);
}

std::optional<FileId> removed_but_open(const std::string& path) {
  std::error_code failed;
  const fs::path folder = fs::weakly_canonical(fs::path(path).parent_path(), failed);
  const std::string name = (folder / fs::path(path).filename()).string() + " (deleted)";
  for (fs::directory_iterator it("/proc/self/fd", failed), end; !failed && it != end; it.increment(failed)) {
    std::error_code closed;
    if (fs::read_symlink(it->path(), closed) != name) continue;
    if (const auto id = id_of(it->path().string())) return id;
  }
  return std::nullopt;
}

WriteTurn turn_of(const FileId& file) {
  const std::lock_guard lock(turns_mutex);
  std::erase_if(turns, [](const auto& known) { return known.second.expired(); });
  WriteTurn turn = turns[file].lock();
  if (!turn) turns[file] = turn = std::make_shared<std::mutex>();
  return turn;
}

Result<void> put_back(const std::string& path, const FileId& file) {
  const WriteTurn turn = turn_of(file);
  const std::lock_guard lock(*turn);
  const std::vector<int> open = descriptors_of(file);
  const Descriptor source = open_again(file, open);
  if (!source) return fail(Code::not_found, "storage.file.closed", path, "the server no longer has the file open");
  HF_CHECK(move_aside(path));
  const std::string folder = fs::path(path).parent_path();
  if (::linkat(AT_FDCWD, link_of(source.get()).c_str(), AT_FDCWD, path.c_str(), AT_SYMLINK_FOLLOW) == 0)
    return sync(folder);
  const std::string beside = path + ".back";
  Result<void> done = copy(source.get(), beside);
  if (done) done = exchange_under(open, beside);
  if (done && ::rename(beside.c_str(), path.c_str()) != 0) done = std::unexpected<Error>(disk_error(errno, path));
  if (!done) {
    ::unlink(beside.c_str());
    return done;
  }
  if (const auto now = id_of(path)) {
    const std::lock_guard all(turns_mutex);
    turns[*now] = turn;
  }
  return sync(folder);
}

}  // namespace holdfast::storage
