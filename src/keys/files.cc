#include "keys/files.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

namespace holdfast::keys {

std::string folder_of(const std::string& path) {
  const std::filesystem::path parent = std::filesystem::path(path).parent_path();
  return parent.empty() ? "." : parent.string();
}

Result<Descriptor> lock_root_key_file(const std::string& path) {
  const std::string folder = folder_of(path);
  Descriptor held(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (held && lock_exclusively(held.get(), IfLocked::wait)) return held;
  return fail(Code::unavailable, "file.io", folder, std::string("cannot be locked: ") + std::strerror(errno));
}

FileStamp stamp_of(const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return {};
  return {file.st_ino, file.st_size, file.st_ctim.tv_sec, file.st_ctim.tv_nsec};
}

}  // namespace holdfast::keys
