#include "importer/deferred/import_spool.h"

#include <fcntl.h>
#include <sys/mman.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <system_error>

#include "vault/keys/cipher.h"

namespace holdfast::importer {
namespace {

constexpr std::size_t kSpoolMemoryBytesMax = 16u << 20;

std::string spool_folder() {
  const char* const given = std::getenv("TMPDIR");
  return given != nullptr && *given != '\0' ? given : "/tmp";
}

std::unexpected<Error> spool_error(int number) {
  return fail(Code::unavailable, "cli.import.spool", spool_folder(),
              "cannot store the rows that must wait until the people they reference are imported: " +
                  std::generic_category().message(number) +
                  "; set TMPDIR to a folder with enough space for the source");
}

Result<Descriptor> open_unnamed_file() {
  std::string name = spool_folder() + "/holdfast.XXXXXX";
  Descriptor file(::mkostemp(name.data(), O_CLOEXEC));
  if (!file || ::unlink(name.c_str()) != 0) return spool_error(errno);
  return file;
}

}  // namespace

Result<void> Spool::push(std::string bytes) {
  if (!file_ && memory_bytes_ + bytes.size() <= kSpoolMemoryBytesMax) {
    memory_bytes_ += bytes.size();
    in_memory_.push_back(std::move(bytes));
    return {};
  }
  if (!file_) {
    HF_TRY(file_, open_unnamed_file());
  }
  Bytes sealed;
  vault::seal(key_, {}, bytes, sealed);
  for (std::string_view rest = sealed; !rest.empty();) {
    const ssize_t written = ::write(file_.get(), rest.data(), rest.size());
    if (written < 0 && errno != EINTR) return spool_error(errno);
    if (written > 0) rest.remove_prefix(static_cast<std::size_t>(written));
  }
  in_file_.push_back({file_bytes_, sealed.size()});
  file_bytes_ += sealed.size();
  return {};
}

Result<std::string> Spool::read(std::size_t number) const {
  if (number < in_memory_.size()) return in_memory_[number];
  const Extent& extent = in_file_.at(number - in_memory_.size());
  Bytes sealed(extent.size, '\0'), out;
  for (std::size_t at = 0; at < sealed.size();) {
    const ssize_t count =
        ::pread(file_.get(), sealed.data() + at, sealed.size() - at, static_cast<off_t>(extent.offset + at));
    if (count == 0 || (count < 0 && errno != EINTR)) return spool_error(count == 0 ? EIO : errno);
    if (count > 0) at += static_cast<std::size_t>(count);
  }
  if (!vault::unseal(key_, {}, sealed, out)) return spool_error(EIO);
  return out;
}

Result<std::shared_ptr<void>> map_scratch(std::size_t bytes) {
  bytes = std::max<std::size_t>(bytes, 1);
  Descriptor file;
  if (bytes > kSpoolMemoryBytesMax) {
    HF_TRY(file, open_unnamed_file());
    // A full disk would otherwise raise SIGBUS later.
    if (const int failed = ::posix_fallocate(file.get(), 0, static_cast<off_t>(bytes))) return spool_error(failed);
  }
  void* const memory =
      ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, file ? MAP_SHARED : MAP_PRIVATE | MAP_ANONYMOUS, file.get(), 0);
  if (memory == MAP_FAILED) return spool_error(errno);
  return std::shared_ptr<void>(memory, [bytes](void* mapped) { ::munmap(mapped, bytes); });
}

}  // namespace holdfast::importer
