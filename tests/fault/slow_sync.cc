// Preloaded into every test by `make test SLOW_SYNC_MS=4`: each sync takes that much longer, as on a slow disk.
//
// It wraps nothing but what syncs, so that it goes with the sanitizers, which bring a malloc of their own.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <ctime>

namespace {

void wait() {
  static const char* const text = std::getenv("HOLDFAST_SLOW_SYNC_MS");
  static const long ms = text == nullptr ? 0 : std::atol(text);
  const int before = errno;
  const timespec time{ms / 1000, ms % 1000 * 1'000'000};
  nanosleep(&time, nullptr);
  errno = before;
}

/// Appends the file's path to the file HOLDFAST_SYNC_TRACE, so that a benchmark can count its syncs.
void trace(int file) {
  static const char* const output = std::getenv("HOLDFAST_SYNC_TRACE");
  if (output == nullptr) return;
  static const int lines = open(output, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  std::array<char, 32> link{};
  std::array<char, 4096> path{};
  std::snprintf(link.data(), link.size(), "/proc/self/fd/%d", file);
  if (readlink(link.data(), path.data(), path.size() - 1) > 0) dprintf(lines, "%s\n", path.data());
}

/// Answers what was done of a write, which was a sync too if the file or the call says so.
ssize_t written(int file, ssize_t done, int flags = 0) {
  const int before = errno;
  if (done > 0 && ((flags & (RWF_DSYNC | RWF_SYNC)) != 0 || (fcntl(file, F_GETFL) & O_DSYNC) != 0)) wait();
  errno = before;
  return done;
}

}  // namespace

#define REAL(name) static const auto real = reinterpret_cast<decltype(&::name)>(dlsym(RTLD_NEXT, #name))

extern "C" {

int fsync(int file) {
  REAL(fsync);
  trace(file);
  wait();
  return real(file);
}

int fdatasync(int file) {
  REAL(fdatasync);
  trace(file);
  wait();
  return real(file);
}

int syncfs(int file) {
  REAL(syncfs);
  trace(file);
  wait();
  return real(file);
}

int sync_file_range(int file, off_t offset, off_t size, unsigned flags) {
  REAL(sync_file_range);
  if ((flags & SYNC_FILE_RANGE_WAIT_AFTER) != 0) wait();
  return real(file, offset, size, flags);
}

int msync(void* start, size_t size, int flags) {
  REAL(msync);
  if ((flags & MS_SYNC) != 0) wait();
  return real(start, size, flags);
}

ssize_t write(int file, const void* bytes, size_t size) {
  REAL(write);
  return written(file, real(file, bytes, size));
}

ssize_t pwrite(int file, const void* bytes, size_t size, off_t offset) {
  REAL(pwrite);
  return written(file, real(file, bytes, size, offset));
}

ssize_t pwrite64(int file, const void* bytes, size_t size, off64_t offset) {
  REAL(pwrite64);
  return written(file, real(file, bytes, size, offset));
}

ssize_t writev(int file, const iovec* parts, int count) {
  REAL(writev);
  return written(file, real(file, parts, count));
}

ssize_t pwritev2(int file, const iovec* parts, int count, off_t offset, int flags) {
  REAL(pwritev2);
  return written(file, real(file, parts, count, offset, flags), flags);
}

}  // extern "C"
