#pragma once

#include "trustee/place/remote.h"

namespace holdfast::place {

/// Downloads the newest backup at a place, and reads it. Errors: those of Remote; corrupt "backup.place.damaged".
struct Reader {
  const Remote& remote;
  const RecoveryKey& key;
  std::string folder;  ///< for the downloads. What an earlier attempt left there is not fetched again.

  Object object{};
  Backup backup{};
  std::vector<Object> packs{};
  std::vector<Object> logs{};  ///< that may continue the backup's log; newest first
  std::vector<std::string> warnings{};

  /// Sets the members above. not_found "backup.place.empty".
  Result<void> open();
  Result<void> download(const std::function<void(std::uint64_t done, std::uint64_t total)>& progress) const;

  using UnitVisitor = std::function<Result<void>(const escrow::Digest& id, Content, ByteView)>;
  /// The store's units in order, then the documents, then the log's entries.
  Result<void> read_backup(const UnitVisitor& visit) const;
  /// Its documents, then its entries.
  Result<void> read_log(const Object& log, const UnitVisitor& visit) const;
};

/// The content of a unit of entries.
struct Records {
  std::uint64_t first = 0;
  std::vector<Bytes> records{};

  static Result<Records> decode(ByteView content);
};

}  // namespace holdfast::place
