#include "mirror/stores/file_store.h"

#include "mirror/stores/backends.h"

namespace holdfast::mirror {

std::string stores::bare_path(const FileLocation& location) {
  const std::string& path = location.path;
  return location.is_prefix && path.ends_with('/') ? path.substr(0, path.size() - 1) : path;
}

std::unexpected<Error> stores::refused_location(const std::string& why) {
  return fail(Code::invalid, "mirror.file.location", "", "a file's location is refused, because " + why);
}

std::unexpected<Error> stores::store_failure(const StoreAddress& address, const std::string& why) {
  return fail(Code::unavailable, "mirror.store", "", "cannot use the store '" + address.name + "': " + why);
}

Result<void> check_location(const FileLocation& location) {
  using stores::refused_location;
  if (location.path == kUnreadableList)
    return refused_location(
        "a list is neither JSON nor serialised PHP, or 'names' leads to something other than a text");
  if (location.path == kOverlongList)
    return refused_location(
        "a list has had over 10,000 names or 1 MiB of paths; divide it among rows, or map its folder with 'prefix'");
  if (location.path.empty()) return refused_location("it is empty; make the expression NULL for a row without a file");
  if (location.path.starts_with('/')) return refused_location("it is absolute; make it relative to the store");
  if (location.path.ends_with('/') && !location.is_prefix) return refused_location(stores::kPathIsFolder);
  const std::string framed = '/' + stores::bare_path(location) + '/';
  const auto contains = [&](auto part) { return framed.find(part) != std::string::npos; };
  if (contains("//") || contains("/./") || contains("/../") || contains('\0'))
    return refused_location("it has an empty, '.' or '..' segment, or a NUL; correct the row or the expression");
  return {};
}

std::unique_ptr<FileStore> FileStore::open(const StoreAddress& address) {
  return address.s3.empty() ? stores::open_folder(address) : stores::open_bucket(address);
}

}  // namespace holdfast::mirror
