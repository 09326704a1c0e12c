#pragma once

#include <functional>
#include <memory>

#include "keys/server_keys.h"
#include "server/access_log.h"
#include "trustee/upkeep/key_monitor.h"
#include "workdir/config/config.h"

// How `holdfast serve` opens its keys and reports on them.
namespace holdfast::cli {

/// Loads a private key, and asks for its passphrase if the file needs one.
using KeyLoader = std::function<Result<SigningKey>(const std::string& path)>;

/// Under systemd it waits for a token that is unavailable, because the unit would give up after five starts.
/// Borrows `log`. Errors: those of ServerKeys::open; invalid "cli.serve.origin".
Result<std::unique_ptr<keys::ServerKeys>> open_server_keys(const server::Config& config, const server::AccessLog& log,
                                                           const KeyLoader& load_key);

class ServerKeyMonitor final : public trustee::KeyMonitor {
 public:
  explicit ServerKeyMonitor(const keys::ServerKeys& keys) : keys_(keys) {}

  Result<void> can_sign() const override { return keys_.can_sign(); }
  void add_status(boost::json::object& status) const override;
  void add_statistics(std::vector<std::pair<std::string, std::uint64_t>>& statistics) const override;

 private:
  const keys::ServerKeys& keys_;
};

/// Lets the keys follow a cluster for as long as it lives.
class SharedKeys {
 public:
  SharedKeys(keys::ServerKeys& keys, storage::SharedStore& cluster) : keys_(keys) { keys_.share_with(&cluster); }
  ~SharedKeys() { keys_.share_with(nullptr); }
  SharedKeys(const SharedKeys&) = delete;
  SharedKeys& operator=(const SharedKeys&) = delete;

 private:
  keys::ServerKeys& keys_;
};

}  // namespace holdfast::cli
