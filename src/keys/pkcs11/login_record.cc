#include "keys/pkcs11/login_record.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "base/file.h"

namespace holdfast::pkcs11 {
namespace {

// All have one length, so that a write replaces the state whole and needs no new block on a full disk.
constexpr char kAccepted[] = "accepted\n", kTrying[] = "trying 1\n", kTryingAgain[] = "trying 2\n",
               kRejected[] = "rejected\n";

std::unexpected<Error> unwritable_record(const std::string& path) {
  if (errno == ENOSPC || errno == EDQUOT)
    return fail(Code::unavailable, "hsm.pin.record", path,
                "the disk is full, so the login cannot be recorded; free some space");
  return fail(Code::invalid, "hsm.pin.record", path,
              std::string("the PIN was not tried, because a rejection could not be recorded here: ") +
                  std::strerror(errno) + ". Let the server's user write to this folder");
}

}  // namespace

Result<LoginRecord> LoginRecord::open(const std::string& path) {
  Descriptor file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (!file || !lock_exclusively(file.get(), IfLocked::wait)) return unwritable_record(path);
  std::string before(sizeof kAccepted, '\0');
  const ssize_t size = ::pread(file.get(), before.data(), before.size(), 0);
  if (size < 0) return unwritable_record(path);
  before.resize(static_cast<std::size_t>(size));
  if (!before.empty()) return LoginRecord(path, std::move(file), std::move(before));

  // Root may run doctor first, and the server must still be able to open the file.
  struct stat folder {
  }, own{};
  const bool is_roots = ::geteuid() == 0 && ::fstat(file.get(), &own) == 0 && own.st_nlink == 1 &&
                        ::stat(std::filesystem::absolute(path).parent_path().c_str(), &folder) == 0;
  if (is_roots && ::fchown(file.get(), folder.st_uid, folder.st_gid) != 0) return unwritable_record(path);
  HF_CHECK(sync_folder_of(path));
  return LoginRecord(path, std::move(file), kAccepted);
}

bool LoginRecord::forbids_login() const { return before_ != kAccepted && before_ != kTrying; }

Result<void> LoginRecord::note_attempt() { return store(before_ == kAccepted ? kTrying : kTryingAgain); }
Result<void> LoginRecord::note_rejection() { return store(kRejected); }
Result<void> LoginRecord::note_success() { return store(kAccepted); }

Result<void> LoginRecord::store(const std::string& text) {
  const bool is_stored = ::pwrite(file_.get(), text.data(), text.size(), 0) == std::ssize(text) &&
                         ::ftruncate(file_.get(), std::ssize(text)) == 0 && ::fdatasync(file_.get()) == 0;
  if (!is_stored) return unwritable_record(path_);
  return {};
}

}  // namespace holdfast::pkcs11
