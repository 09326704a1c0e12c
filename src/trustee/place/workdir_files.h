// The part of a working directory that a new machine needs.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace holdfast::place {

/// Where a restore keeps its downloads, in the working directory.
inline constexpr const char* kRestoringFolder = ".restoring";

struct WorkdirFile {
  /// `left_out` stands for something that a new machine may miss, and its content says why.
  enum class Kind : std::uint8_t { folder, file, link, left_out };
  Kind kind = Kind::file;
  std::string name;
  unsigned mode = 0;
  Bytes content{};
};

/// Leaves out stores, backups, invitations, uploads, the place's credentials and all signing keys but the log's.
/// `keys` are the full paths of the key files. invalid "backup.place.outside" if one of them is not among the result.
Result<Bytes> pack_workdir(const std::string& workdir, std::span<const std::string> keys);
/// No name leads out of the directory.
Result<std::vector<WorkdirFile>> decode_workdir(ByteView packed);
/// Writes holdfast.yaml last. conflict "restore.file.exists" rather than replacing a file that differs.
Result<void> unpack_workdir(std::vector<WorkdirFile> files, const std::string& workdir);

}  // namespace holdfast::place
