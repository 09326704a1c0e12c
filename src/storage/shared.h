#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/store.h"

namespace holdfast::storage {

/// One of the servers that share a store.
struct ServerInfo {
  enum class State : std::uint8_t {
    unknown,  ///< it has not been watched for long enough
    joining,  ///< it runs, and waits for the keys
    leading,
    following,
    away,
  };
  std::string id, name, version;
  State state = State::unknown;
  /// So many rounds of erasures could still be undone with the key on its disk.
  std::uint64_t keys_behind = 0;

  bool can_lead() const { return state == State::leading || state == State::following; }
  std::string_view state_text() const {
    constexpr std::string_view kTexts[] = {"unknown", "joining", "leading", "following", "away"};
    return kTexts[static_cast<std::size_t>(state)];
  }
};

/// Who writes the store.
struct Leader {
  bool is_self = false;
  std::string term;  ///< another with each election; empty: nobody leads
  std::string name, addresses;
};

/// Carries new root keys from the leader to the other servers. The engine encrypts the values, does not interpret them,
/// and keeps them out of backups. Thread-safe.
class RootKeyExchange {
 public:
  virtual ~RootKeyExchange() = default;
  /// Replaces what this server says about its root keys. The report stays while the server is away.
  virtual Result<void> report(ByteView report) = 0;
  /// By server id. Servers of earlier releases make none.
  virtual Result<std::map<std::string, Bytes>> reports() const = 0;
  /// Only the leader calls it. Durable on return.
  virtual Result<void> publish(ByteView keys) = 0;
  /// Nothing before the first publication.
  virtual Result<std::optional<Bytes>> published() const = 0;
};

/// What an engine gives beside the port if several servers can share its store. One leads, and alone writes.
class SharedStore {
 public:
  virtual ~SharedStore() = default;

  /// Looks who leads, and takes over if nobody does or the leader has been silent. The one before is fenced first. A
  /// follower calls it ten times a second. `addresses`: what the others are told if this server wins.
  virtual Result<Leader> contend(const std::string& addresses) = 0;
  /// False while a new server waits for another to give it the keys.
  virtual bool has_keys() const = 0;
  /// True once this server led and does no more. It then has to open the store anew.
  virtual bool is_deposed() const = 0;
  /// As they were seen a moment ago.
  virtual std::vector<ServerInfo> servers() const = 0;
  /// Gives no more keys to a server that is gone for good. Errors: "storage.server.unknown", "storage.server.needed".
  virtual Result<void> forget(std::string_view id) = 0;
  /// As servers() has it.
  virtual std::string own_id() const = 0;
  /// The IP address by which the store's machines reach this one.
  virtual std::string own_host() const = 0;
  /// The secret with which another server joins.
  virtual ByteView cluster_key() const = 0;
  virtual RootKeyExchange& root_key_exchange() = 0;
};

/// Null for a store of one machine.
inline SharedStore* shared(Store& store) { return dynamic_cast<SharedStore*>(&store); }

}  // namespace holdfast::storage
