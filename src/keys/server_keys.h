#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "base/signer.h"
#include "keys/stored_root_keys.h"
#include "keys/token_log_key.h"

namespace holdfast::keys {

struct ServerKeysOptions {
  std::string root_keys, log_key;  ///< files
  /// Opens a log key that is in its file, asking for the passphrase if necessary.
  std::function<Result<SigningKey>(const std::string& path)> load_key;
  /// Hears of a move, of a new problem (urgent), and of its end. Called on the monitor's thread.
  std::function<void(std::string_view event, const std::string& what, bool is_urgent)> notice;
};

/// The root keys and the log key of a running server, each in a file or a token. A monitor thread checks the tokens,
/// reconnects, takes over key files that were moved into a token, and follows the cluster's leader. Thread-safe.
class ServerKeys {
 public:
  /// Fails unless both keys are usable now. Errors: those of StoredRootKeys::load, TokenLogKey and `load_key`.
  static Result<std::unique_ptr<ServerKeys>> open(ServerKeysOptions options);

  StoredRootKeys& root_keys() { return *root_keys_; }
  /// Borrows this. While the token cannot sign, it fails at once with unavailable "hsm.unavailable".
  Signer signer();
  Result<void> can_sign() const;

  /// Sets the cluster, or none. The former one is not in use on return.
  void share_with(storage::SharedStore* cluster);
  /// Exchanges keys and reports with the cluster now. It fails only if this server may lack a root key.
  Result<void> catch_up();

  ServerReport report() const;
  /// The reports of all servers of the cluster by their names, as they were a moment ago.
  std::map<std::string, ServerReport> cluster_reports() const;

 private:
  /// Exactly one member is set.
  struct LogKey {
    std::shared_ptr<const SigningKey> in_memory;
    std::shared_ptr<const TokenLogKey> in_token;
  };
  enum class Part : std::uint8_t { log_token, root_token, log_file, root_file, cluster };

  explicit ServerKeys(ServerKeysOptions options);
  void monitor(const std::stop_token& stop);
  Result<void> follow_log_file();
  void check_tokens();
  Result<void> exchange_reports();
  Result<Bytes> sign(ByteView message);
  LogKey log_key() const;
  void note(Part part, const Result<void>& outcome);
  void tell(const ServerReport& before, const ServerReport& now) const;

  const ServerKeysOptions options_;
  pkcs11::Tokens tokens_;
  std::unique_ptr<StoredRootKeys> root_keys_;
  VerifierKey verifier_;
  FileStamp log_stamp_;  ///< used by the monitor only
  std::atomic<bool> can_sign_ = true;

  std::mutex cluster_mutex_;  ///< guards the next two; held during calls to the cluster
  storage::SharedStore* cluster_ = nullptr;
  std::optional<ServerReport> reported_;

  mutable std::mutex mutex_;  ///< guards the next three
  LogKey log_key_;
  std::map<Part, Error> problems_;
  std::map<std::string, ServerReport> cluster_reports_;

  std::jthread monitor_;
};

}  // namespace holdfast::keys
