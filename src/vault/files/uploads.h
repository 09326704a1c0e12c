#pragma once

#include <functional>
#include <optional>
#include <span>

#include "base/stored_file.h"
#include "vault/vault.h"

namespace holdfast::vault {

struct UploadStatus {
  StoredFileId id;
  LockerId locker;
  UnixMillis expires = 0;
  bool is_finished = false;
};

struct StoredUpload {
  Subject owner;
  UnixMillis expires = 0;
  Bytes state;
};

/// Tracks uploads, and frees the files that are no longer needed.
class Files {
 public:
  explicit Files(Vault::Impl& impl) : impl_(&impl) {}

  // ---- files: files.cc. A record holds a file by a value that is a StoredFile.
  /// Call it before the file is created. Until the upload is finished or dropped, the file is kept without a record.
  Result<void> save_upload(const Subject& owner, const StoredFileId& id, UnixMillis expires, bool is_finished,
                           ByteView state);
  /// Nothing if it has expired or was dropped, or if its owner is erased.
  Result<std::optional<StoredUpload>> load_upload(const StoredFileId& id) const;
  Result<void> drop_uploads(std::span<const StoredFileId> ids);
  /// The visitor may call the vault.
  Result<void> visit_uploads(const std::function<Result<void>(const UploadStatus&)>& visit) const;
  /// Removes the files that no record and no unfinished upload holds any more. The cost follows their number. One
  /// thread at a time may call it.
  Result<void> free_files(const std::function<bool()>& stop);
  Result<bool> has_files() const;

 private:
  Vault::Impl* impl_;
};

}  // namespace holdfast::vault
