#include "importer/deferred/import_spool.h"

#include <fcntl.h>
#include <sys/mman.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

namespace holdfast::importer {
namespace {

constexpr std::size_t kSpoolMemoryBytesMax = 16u << 20;

std::unexpected<Error> spool_error(int number) {
  return fail(Code::unavailable, "cli.import.spool", temporary_folder(),
              "cannot store the rows that must wait until the people they reference are imported: " +
                  std::generic_category().message(number) +
                  "; set TMPDIR to a folder with enough space for the source");
}

}  // namespace

Spool make_spool() { return Spool({temporary_folder(), kSpoolMemoryBytesMax, spool_error}); }

Result<std::shared_ptr<void>> map_scratch(std::size_t bytes) {
  bytes = std::max<std::size_t>(bytes, 1);
  Descriptor file;
  if (bytes > kSpoolMemoryBytesMax) {
    file = open_unnamed_file(temporary_folder());
    if (!file) return spool_error(errno);
    // A full disk would otherwise raise SIGBUS later.
    if (const int failed = ::posix_fallocate(file.get(), 0, static_cast<off_t>(bytes))) return spool_error(failed);
  }
  void* const memory =
      ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, file ? MAP_SHARED : MAP_PRIVATE | MAP_ANONYMOUS, file.get(), 0);
  if (memory == MAP_FAILED) return spool_error(errno);
  return std::shared_ptr<void>(memory, [bytes](void* mapped) { ::munmap(mapped, bytes); });
}

}  // namespace holdfast::importer
