#pragma once

#include <chrono>
#include <memory>
#include <span>

#include "trustee/files/file_set_cache.h"
#include "trustee/files/held_file.h"
#include "trustee/files/transfer.h"
#include "trustee/loops/task.h"
#include "trustee/read/disclosure.h"
#include "trustee/trustee.h"
#include "vault/files/file_segments.h"

namespace holdfast::trustee {

/// A file whose release is on record.
class Download {
 public:
  /// `is_held` reads the store, and fails once the record no longer has the file.
  Download(Trustee::Impl& impl, StoredFile file, TransferCheck check, std::function<Result<void>()> is_held);
  Download(const Download&) = delete;
  Download& operator=(const Download&) = delete;
  ~Download();

  const StoredFile& file() const { return set_ ? set_->member() : reader_.file(); }
  bool has_hash() const { return !set_; }
  /// Narrows the download to one member of a file set. Errors: as FileSet::open and FileSet::select.
  Task<void> select_member(std::string name);
  /// The caller must call it before it sends each part, and while that is on its way.
  const TransferCheck& check() const { return check_; }
  /// As FileReader::read, on a thread for files. not_found "file.link.ended" if the file has been removed.
  Task<std::span<const Bytes>> read(std::uint64_t offset, std::uint64_t end);

 private:
  Trustee::Impl* impl_;
  vault::FileReader reader_;
  std::unique_ptr<FileSet> set_;
  std::shared_ptr<FileSetCache> set_cache_;  ///< where `set_` came from
  TransferCheck check_;
  std::function<Result<void>()> is_held_;
  std::chrono::steady_clock::time_point held_at_ = std::chrono::steady_clock::now();
};

struct ReleasedFile {
  Disclosure disclosure;  ///< its payload is the file's SHA-256 in hex
  std::unique_ptr<Download> download;
};

struct LinkedDownload {
  std::unique_ptr<Download> download;
  std::chrono::seconds cache_for{0};  ///< by a browser
  bool is_set = false;
};

struct FileLink {
  /// As of ReleasedFile. An archive has none, because it is logged when it is downloaded.
  std::optional<Disclosure> disclosure;
  std::string token;  ///< of a file: followed by a slash and its name
  UnixMillis expires = 0;
  std::string file;  ///< StoredFile::json; empty for an archive
};

/// Releases of files, directly and by links. Each has one entry, which is on disk before the first byte leaves.
class Downloads {
 public:
  explicit Downloads(Trustee::Impl& impl) : impl_(&impl) {}

  /// Refusals: as Reads::disclose; "flow.file", "flow.range". not_found "file.none".
  Task<ReleasedFile> release(Caller caller, std::string flow, FilePlace place, std::optional<std::uint64_t> ticket);
  /// Without `lifetime`, the link lasts as long as the flow allows. Refusals: as release; "flow.links".
  Task<FileLink> make_link(Caller caller, std::string flow, FilePlace place,
                           std::optional<std::chrono::seconds> lifetime, std::optional<std::uint64_t> ticket);
  /// For a subject: a link to one file of their own export, by its id in hex. not_found "file.none".
  Task<FileLink> make_own_link(Caller caller, std::string subject, std::string id);
  /// Adds no entry. not_found "file.link.ended", also if the record no longer holds the file.
  /// `member` is empty, or names a file of a set.
  Task<LinkedDownload> follow_link(std::string token, std::string member);

  /// One of the files of an archive that was exported for `subject`.
  Task<std::unique_ptr<Download>> open_exported(std::string subject, ExportedFile exported);
  /// For a subject: a link to their own archive, because a browser cannot save a large response of a script.
  Task<FileLink> make_archive_link(Caller caller, std::string subject);
  /// The subject who made that link. not_found "file.link.ended".
  Result<Caller> archive_owner(std::string_view token) const;

 private:
  Trustee::Impl* impl_;
};

}  // namespace holdfast::trustee
