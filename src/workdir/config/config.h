#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/cosignature.h"
#include "base/result.h"
#include "sealed/options.h"

namespace holdfast::server {

/// An address to listen on. Port 0: any that is free.
struct Endpoint {
  std::string host;  ///< an IPv4 or IPv6 address, or a name
  std::uint16_t port = 0;

  /// "host:port", "[::1]:port". invalid "config.address".
  static Result<Endpoint> parse(std::string_view text);
  bool operator==(const Endpoint&) const = default;
};

/// Bounds on what callers may take up. Everything a caller sends is bounded by one of these.
struct Bounds {
  std::uint32_t connections = 10'000;
  std::uint32_t header_bytes = 16u << 10;
  std::uint32_t body_bytes =
      1u << 20;  ///< of one request; streams (import, batch) are bounded in memory, not in length
  std::chrono::seconds handshake{5};
  std::chrono::seconds header{10};  ///< from a request's first byte to the end of its header
  std::chrono::seconds idle{60};    ///< between requests, for a whole body, and for each 64 KiB of a stream
  // Rate limits, each for one subject. 0 turns a limit off.
  std::uint32_t subject_exports_per_hour = 60;
  std::uint32_t subject_requests_per_hour = 300;  ///< the subject's other requests
  std::uint32_t party_exports_per_hour = 600;     ///< by each party that serves subjects
  std::uint64_t upload_bytes = std::uint64_t{64} << 30;  ///< of all that waits for workloads' gateways
};

enum class LogLevel : std::uint8_t { debug, info, warn, error };

/// "127.0.0.1:8443", "[::1]:8443"; an address that means all of the machine's becomes localhost.
std::string authority_of(const Endpoint& endpoint);

/// OpenID Connect, for subjects.
struct OpenIdConfig {
  std::string issuer;  ///< as its tokens spell it
  std::string client_id;
  std::string client_secret;    ///< file; empty: a public client
  std::string subject = "sub";  ///< the claim that is the subject's id
  std::string name;             ///< as people know it; empty: the issuer's host
  std::string scope;            ///< empty: what `subject` needs
  bool form_post = false;
  std::string client_key, key_id, team_id;  ///< Apple's: the key's file, and two ids; all or none
};

/// How the server submits sign-in codes to the mail relay that the agreement names.
struct MailConfig {
  std::string from;
  std::string user;           ///< empty: no authentication
  std::string password_file;  ///< set together with `user`
  std::string ca_file;        ///< empty: the system's authorities
  std::uint32_t mails_per_hour = 1000;
};

/// Where people sign in to the web console.
struct ConsoleConfig {
  Endpoint listen;
  std::string url;  ///< as people type it, with a slash at its end; empty: made from `listen`
  struct Tls {
    std::string certificate, key;
  };
  std::optional<Tls> tls;  ///< none: plain HTTP, on this machine's own addresses only
  std::optional<OpenIdConfig> sign_in;
  std::optional<MailConfig> mail;
};

/// A store in a Ceph cluster; Config::data then has this server's own key.
struct RadosConfig {
  std::string pool;
  std::string user = "holdfast";  ///< without "client."
  std::string keyring;            ///< file; empty: where Ceph's own configuration says
  std::string conf = "/etc/ceph/ceph.conf";
  std::string name_space = "holdfast";            ///< in the pool
  std::chrono::microseconds takeover{1'500'000};  ///< a leader that is silent for so long is replaced
  std::optional<Endpoint> listen;  ///< for the other servers; none: the host of Config::listen, and any free port
};

/// Lets the server issue certificates, for invitations and renewals.
struct EnrolmentConfig {
  std::string ca_certificate, ca_key;  ///< files, read for each certificate
  std::string invitations, parties;    ///< directories
  std::string trustee_key;             ///< file with the public key that must sign the first agreement; may be empty
};

/// For `holdfast backup`.
struct BackupsConfig {
  std::string place;  ///< as place::Address reads it; may be empty
  bool has_timer = true;
  std::string records, keys;  ///< directories; if they are empty, both go into `fallback`
  std::string fallback;
  std::chrono::seconds keep{};  ///< 0: by the agreement
};

/// A working directory's `holdfast.yaml`.
struct Config {
  bool is_trial = false;     ///< `dev` started this server; no file sets it
  std::string origin;        ///< the log's name in its checkpoints: "log.example/evidence"
  std::string folder;        ///< of the configuration file
  std::string trust_domain;  ///< of the SPIFFE URIs in client certificates
  Endpoint listen;
  std::optional<Endpoint> evidence_listen;  ///< the public evidence paths once more, over plain HTTP
  std::optional<ConsoleConfig> console;
  struct Tls {
    std::string certificate, key, client_ca;
  } tls;
  std::optional<EnrolmentConfig> enrolment;  ///< none: the server never reads the authority's key
  /// None: the store is RocksDB in `data`.
  std::optional<RadosConfig> rados;
  std::string data;                       ///< directory of the store
  std::string root_keys;                  ///< file
  std::string log_key;                    ///< file
  std::vector<WitnessAddress> witnesses;  ///< who are shown each checkpoint
  /// The shortest time between two requests to a witness, by the text of its key.
  std::map<std::string, std::chrono::microseconds> witness_intervals;
  std::string rules;     ///< directory of the rule packs that agreements may adopt
  unsigned threads = 0;  ///< 0: one per core
  /// RocksDB's cache and memtables. 0: the engine's default.
  std::size_t cache_bytes = 0, write_buffer_bytes = 0;
  Bounds bounds;
  BackupsConfig backups;
  sealed::Options sealed;  ///< how sealed modules are run; its `pool.program` is left empty
  LogLevel log_level = LogLevel::warn;
};

constexpr std::size_t kConfigBytesMax = 64u << 10;

/// `text` is the content of the file at `path`; paths in it are relative to the file's folder.
/// Takes any bytes. Tells the first thing that is wrong, at "path:line:column": invalid "config.yaml" (not YAML, or
/// YAML that hides something), "config.key.unknown", "config.key.missing", "config.value", "config.address".
Result<Config> parse_config(std::string_view text, std::string_view path);
/// Reads the file; as above, and what read_file says.
Result<Config> load_config(const std::string& path);

}  // namespace holdfast::server
