// A keyholder's folder. Nothing here needs a key.
#pragma once

#include <filesystem>
#include <optional>
#include <set>

#include "base/descriptor.h"
#include "base/file_batch.h"
#include "base/file_writer.h"
#include "base/hash.h"
#include "escrow/frames.h"
#include "escrow/manifest.h"

namespace holdfast::escrow {

inline constexpr std::string_view kManifestFile = "manifest", kMirrorFolder = "log";
/// Only the keyholder can read what is not in the public log.
inline constexpr unsigned kCopyFileMode = 0600;

/// Creates the folder if necessary, and keeps other fetches out of it. Errors: invalid "escrow.folder.other";
/// unavailable "escrow.folder.busy".
Result<Descriptor> lock_copy(const std::filesystem::path& folder);
/// Visits the units of the backup in order. corrupt "escrow.damaged" unless they are exactly those of the manifest.
/// `on_damage` is called in place of a unit whose content is damaged, and may accept that.
Result<void> read_backup(const std::filesystem::path& folder, const Manifest& manifest, const FrameVisitor& visit,
                         const std::function<Result<void>(const std::string& path)>& on_damage = damaged);

/// Returns a subfolder for the log under a new transfer key, because the present backup needs the present log.
Result<std::filesystem::path> begin_key_change(const std::filesystem::path& folder, std::uint64_t key_id);
bool has_key_change(const std::filesystem::path& folder, std::uint64_t key_id);
/// Moves the log of the manifest's key into place, and deletes those of other keys. It may be repeated.
Result<void> finish_key_change(const std::filesystem::path& folder, std::uint64_t key_id);

/// Writes the next backup beside the present one, which stays usable until commit().
class CopyUpdate {
 public:
  explicit CopyUpdate(const std::filesystem::path& folder) : folder_(folder), next_(folder / "backup-next") {}

  /// Returns the ids of the units that need not be sent. Damaged units are sent again.
  Result<Bytes> begin(const std::optional<Manifest>& present);
  /// Takes the frames of the units in order.
  Result<void> take(const Frame& frame);
  /// Replaces the present backup, and deletes its keys and the units that are no longer needed.
  Result<void> commit(const Manifest& manifest, std::string_view signed_text);

 private:
  struct Packed {
    Digest id;
    std::uint64_t offset = 0;
    std::size_t size = 0;
  };

  std::filesystem::path folder_;
  Descriptor present_;
  std::vector<Packed> packed_;    ///< the units in `present_`, sorted by id
  std::map<Digest, bool> large_;  ///< true if the next backup needs it
  std::set<Digest> synced_;       ///< the large units that the present backup names
  FileBatch large_files_{folder_};
  FileWriter next_;
  Bytes unwritten_;
  Sha256 ids_;
};

}  // namespace holdfast::escrow
