#pragma once

#include <list>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/secret.h"

namespace holdfast::vault {

/// Names a root key: the first eight bytes of HMAC-SHA-256(key, "holdfast root key id"), so that two keys never
/// share one, and a key file that lost a key is told apart from damage.
using RootKeyId = Fixed<8, struct RootKeyIdTag>;

/// Is the key that something was wrapped by not here?
inline bool is_missing_root_key(const Error& error) { return error.slug == "vault.root_key.missing"; }

struct RootKey {
  RootKeyId id;
  Key256 key;

  static RootKey of(Key256 key);
  RootKey copy() const { return {id, key.copy()}; }
};

/// The keys that wrap all other keys. Several may be known
/// while a rotation is under way: the newest wraps, every one unwraps. Thread-safe.
class RootKeys {
 public:
  virtual ~RootKeys() = default;

  /// Oldest first; never empty.
  virtual std::vector<RootKeyId> ids() const = 0;
  /// `secret` under the newest key, bound to `context`. Starts with the id of that key.
  virtual Result<Bytes> wrap(ByteView secret, ByteView context) const = 0;
  /// The caller wipes what it gets. All errors are corrupt: "vault.root_key.missing" (wrapped by a key that is not
  /// here), "vault.wrapped.damaged" (not what was wrapped, or not for this context).
  virtual Result<Bytes> unwrap(ByteView wrapped, ByteView context) const = 0;
  /// The keys themselves, oldest first, for an escrow or a handover.
  virtual std::vector<RootKey> copy_keys() const = 0;
  /// Which key wrapped it; corrupt when that cannot be one.
  static Result<RootKeyId> wrapped_by(ByteView wrapped);

  /// Makes a new key, which wraps from the return on; durable.
  virtual Result<void> add_new() = 0;
  /// Forgets all but the newest. Only KeyMaintenance::rotate_root_key knows when nothing is left under the others.
  virtual Result<void> drop_old() = 0;

  /// Keys that a rotation has dropped, and that still unwrap, because backups need them. They are not among ids().
  virtual std::vector<RootKeyId> retired_ids() const { return {}; }
  /// Destroys a retired key.
  virtual Result<void> destroy_retired(const RootKeyId&) { return {}; }
};

/// Root keys in locked memory, which wrap with AES-256-GCM. A subclass stores them.
class LoadedRootKeys : public RootKeys {
 public:
  std::vector<RootKeyId> ids() const final;
  Result<Bytes> wrap(ByteView secret, ByteView context) const final;
  Result<Bytes> unwrap(ByteView wrapped, ByteView context) const final;
  std::vector<RootKey> copy_keys() const final;
  std::vector<RootKeyId> retired_ids() const final;

 protected:
  /// `keys`: oldest first, and not empty.
  void replace_keys(std::vector<RootKey> keys);
  void add_retired(RootKey key);
  void remove_retired(const RootKeyId& id);

 private:
  mutable std::shared_mutex mutex_;  ///< guards both lists
  std::vector<RootKey> keys_;
  std::list<RootKey> retired_;
};

/// Root keys in a file that no token protects (root_key_file.h). The server uses keys/stored_root_keys.h instead.
class FileRootKeys final : public LoadedRootKeys {
 public:
  /// Writes a new file with one new key. Never overwrites: conflict "vault.root_key.exists".
  static Result<std::unique_ptr<FileRootKeys>> create(std::string path);
  /// Errors: invalid "key.file.wide" (others may read or write it), "vault.root_key.malformed".
  static Result<std::unique_ptr<FileRootKeys>> load(std::string path);

  Result<void> add_new() override;
  Result<void> drop_old() override;

 private:
  explicit FileRootKeys(std::string path) : path_(std::move(path)) {}
  Result<void> save(std::vector<RootKey> keys);

  std::string path_;
  std::mutex change_mutex_;
};

}  // namespace holdfast::vault
