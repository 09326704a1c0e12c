#pragma once

#include "base/note.h"
#include "base/secret.h"

namespace holdfast::place {

/// In a working directory: what it keeps of the recovery key, and the folder with the place's credentials.
inline constexpr const char *kBackupKeyFile = "keys/backup.key", *kAccessFolder = "keys/place";

/// What a machine needs to write backups. It cannot read them with this.
struct BackupKey {
  VerifierKey recipient;  ///< the public half of the recovery key
  Key256 authentication;  ///< keeps whoever holds the place from forging a backup

  static Result<BackupKey> load(const std::string& path);
  Result<void> save(const std::string& path) const;
  /// The installation's folder at a place.
  std::string folder() const;
  Result<Bytes> seal(ByteView context, ByteView plain) const;
};

/// The trustee's secret: 150 random bits and two check characters, in Crockford's base 32.
class RecoveryKey {
 public:
  /// Returns the text of a new one.
  static std::string generate();
  /// Ignores case, spaces and dashes. invalid "backup.recovery-key.malformed".
  static Result<RecoveryKey> parse(std::string_view typed);

  const BackupKey& backup_key() const { return backup_key_; }
  /// Nothing unless BackupKey::seal has made `sealed` with this context.
  std::optional<Bytes> open(ByteView context, ByteView sealed) const;

 private:
  RecoveryKey(SigningKey secret, Key256 authentication)
      : secret_(std::move(secret)), backup_key_{secret_.verifier(), std::move(authentication)} {}

  SigningKey secret_;
  BackupKey backup_key_;
};

}  // namespace holdfast::place
