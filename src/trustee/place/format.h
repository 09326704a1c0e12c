// The files at a place. README.md describes them.
#pragma once

#include <span>
#include <vector>

#include "base/clock.h"
#include "escrow/crypto.h"
#include "evidence/log.h"
#include "trustee/place/recovery_key.h"

namespace holdfast::place {

/// A file at the place. Its name has all these members.
struct Object {
  enum class Kind : std::uint8_t { backup, log, pack };
  Kind kind = Kind::pack;
  std::uint64_t generation = 0;  ///< when the writer's store was last restored
  std::uint64_t first = 0;       ///< the index of a backup's `backup.taken`, or of the first entry in a log object
  std::uint64_t end = 0;         ///< the size of the log
  std::uint64_t tag = 0;         ///< random for a pack; otherwise tag_of() the log
  std::uint64_t size_bytes = 0;
  bool is_whole = true;  ///< false if the file has another size, as after an interruption

  std::string name() const;
  /// Nothing for a file that Holdfast has not named.
  static std::optional<Object> parse(std::string_view name, std::uint64_t size_bytes);
  /// Encrypts the content of a backup or log object, and sets its size.
  Result<Bytes> seal(const BackupKey& key, ByteView plain);
  Result<Bytes> open(const RecoveryKey& key, ByteView sealed) const;
};
std::uint64_t tag_of(const Hash& log_root);
/// True if `log` has the entries of this backup or log object.
bool continues(const evidence::Log& log, const Object& object);
/// corrupt "backup.place.damaged".
std::unexpected<Error> damaged(std::string where);

/// The first byte of a unit.
enum class Content : char { rows = 'S', document = 'D', entries = 'L' };
Bytes seal_unit(const escrow::Digest& id, ByteView unit);
Result<Bytes> open_unit(const escrow::Digest& id, ByteView sealed);
/// The key of the units' ids.
Key256 id_key_of(const BackupKey& key);

struct Location {
  escrow::Digest id;  ///< It is also the unit's key.
  std::uint64_t pack = 0;
  std::uint32_t offset = 0, size_bytes = 0;
  bool has_keys = false;
};

/// The content of a backup object.
struct Backup {
  UnixMillis at = 0;
  Hash digest{};
  Bytes seed{}, files{};
  std::vector<Location> units{};

  Bytes encode() const;
  static Result<Backup> decode(ByteView bytes);
};

/// The machine's own list of the units at the place. It has none of keys. A missing or damaged list is empty.
inline constexpr const char* kUnitListFile = "backups/place/units";
std::vector<Location> load_unit_list(const std::string& workdir, const BackupKey& key);
Result<void> save_unit_list(const std::string& workdir, const BackupKey& key, std::vector<Location> units);

}  // namespace holdfast::place
