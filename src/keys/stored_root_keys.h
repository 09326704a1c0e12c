#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "keys/files.h"
#include "keys/root_key_set.h"
#include "keys/server_report.h"
#include "storage/shared.h"
#include "vault/keys/root_keys.h"

namespace holdfast::keys {

/// This file exists from a rotation until somebody has shown a copy of the root key file at `path`.
inline std::string uncopied_mark(const std::string& path) { return path + ".uncopied"; }

/// A server's root keys: in a file, wrapped by a token or not, and in a cluster kept equal to the leader's. They are
/// unwrapped once, so wrap() and unwrap() never call the token. Thread-safe.
class StoredRootKeys final : public vault::LoadedRootKeys {
 public:
  /// Borrows `tokens`. Errors: those of RootKeySet::load.
  static Result<std::unique_ptr<StoredRootKeys>> load(std::string path, pkcs11::Tokens& tokens);

  /// In a cluster: conflict "vault.rotation.servers" unless every server, also one that is away, can get the new key.
  Result<void> add_new() override;
  Result<void> drop_old() override;
  Result<void> destroy_retired(const vault::RootKeyId& id) override;

  /// Starts to use the token that the file names, if that has changed. Any other change to the file is ignored, and
  /// overwritten by the next rotation.
  Result<void> follow_file();

  /// Sets the cluster, or none. The former one is not in use on return.
  void share_with(storage::SharedStore* cluster);
  /// Takes over the leader's rotations, and saves them. After a failure to save, the keys are in use all the same.
  Result<void> follow_cluster();

  /// Neither waits for a token. The report has only the members about root keys.
  std::optional<pkcs11::Uri> uri() const;
  ServerReport report() const;

 private:
  StoredRootKeys(std::string path, pkcs11::Tokens& tokens) : path_(std::move(path)), tokens_(tokens) {}
  // These need change_mutex_.
  void use(RootKeySet set);
  Result<void> adopt_file();
  Result<void> adopt_history();
  /// Writes each key that `next` lacks into a file of its own.
  Result<void> retire_all_but(const RootKeySet& next);
  Result<void> commit(RootKeySet next);
  Result<void> require_servers_ready() const;

  const std::string path_;
  pkcs11::Tokens& tokens_;

  std::mutex change_mutex_;  ///< guards the next four; held during calls to the token and the cluster
  RootKeySet set_;           ///< written under both mutexes, so either allows a read
  FileStamp stamp_;
  storage::SharedStore* cluster_ = nullptr;
  bool is_unsaved_ = false;
  mutable std::mutex set_mutex_;
};

}  // namespace holdfast::keys
