// A place where an app keeps uploads: a folder or an S3 bucket.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <span>

#include "base/bytes.h"
#include "base/result.h"

namespace holdfast::mirror {

/// Either `folder` or `s3` is set.
struct StoreAddress {
  std::string name, folder, s3, region = "us-east-1", credentials_file;
};

/// A prefix ends at a separator, with or without its final '/'.
struct FileLocation {
  std::string path;
  bool is_prefix = false;
};

/// The path that stands for the files of a list that cannot be read. Every store refuses it.
inline constexpr std::string_view kUnreadableList{"\0list", 5};
/// The same for a list that exceeds one of these limits. The bytes are those of all its paths, with their folder.
inline constexpr std::string_view kOverlongList{"\0long", 5};
inline constexpr std::size_t kListNamesMax = 10'000, kListPathBytesMax = 1U << 20;

/// A version or delete marker in S3, or a file or link in a folder.
struct StoredObject {
  std::string path, version;
};

struct FileInfo {
  std::uint64_t size = 0;
  std::string tag;  ///< changes with the content
  std::string content_type;
};

struct StoreInfo {
  /// It survives reboots and container restarts, but differs for a bare mount point or a re-created folder.
  std::string identity;
  bool is_empty = false;
};

/// Refuses a path that is empty or absolute, or has an empty, '.' or '..' segment.
Result<void> check_location(const FileLocation& location);

/// Not thread-safe. No error contains a secret, or a path below the root.
///
/// Errors: invalid "mirror.file.location" if the location is refused for good; unavailable "mirror.store" if the answer
/// is unknown.
class FileStore {
 public:
  using Take = std::function<bool(StoredObject)>;

  /// It does no I/O, so only the other calls report a wrong address.
  static std::unique_ptr<FileStore> open(const StoreAddress& address);
  virtual ~FileStore() = default;

  virtual Result<StoreInfo> inspect() = 0;
  /// `take` returns false to stop. The cost does not depend on the store's other files.
  virtual Result<void> list(const FileLocation& location, const Take& take) = 0;
  /// The files whose paths begin with one of `starts`, and have no further '/'. It reads each of their folders once.
  virtual Result<void> list_by_start(const std::set<std::string>& starts, const Take& take) = 0;
  /// An object that is already gone is no error.
  virtual Result<void> remove(std::span<const StoredObject> objects) = 0;
  /// It includes the prefix's own folder, whose name can be personal.
  virtual Result<void> remove_empty_folders(const FileLocation& prefix) = 0;
  /// Returns no value if there is no such file.
  virtual Result<std::optional<FileInfo>> stat(const std::string& path) = 0;
  /// Returns exactly `size` bytes. It fails if the file has changed since `info`.
  virtual Result<Bytes> read(const std::string& path, const FileInfo& info, std::uint64_t offset, std::size_t size) = 0;
};

}  // namespace holdfast::mirror
