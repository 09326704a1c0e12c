// What a gateway asks of the Holdfast server.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "agreement/checks/browser_policy.h"
#include "agreement/plan.h"
#include "base/result.h"
#include "workload/filter/allowances.h"
#include "workload/gateway/loop.h"
#include "workload/host/output_request.h"
#include "workload/host/snapshot_store.h"
#include "workload/sandbox/container_state.h"

namespace holdfast::workload {

class ServerLink;

/// A destination or a published port, as the agreement in force defines it.
struct EndpointRule {
  std::string name;
  std::string host{};  ///< empty for a published port
  std::uint16_t port = 0;
  agreement::Destination::Protocol protocol = agreement::Destination::Protocol::tcp;
  std::string party{};
  std::vector<std::string> from{};  ///< of a published port
  std::string limit{};
  std::uint64_t limit_bytes = 0;
  bool proxy_protocol = false;
  bool is_https = false;
  bool operator==(const EndpointRule&) const = default;
};

/// What a staff port admits under the open tickets. Each text is the SHA-256 of a secret, in hex.
struct StaffPasses {
  std::set<std::string> links, sessions;
};

struct Policy {
  struct Entry {
    EndpointRule rule;
    std::string closed{};  ///< why nothing may pass now; empty if it is open
    /// Of an HTTPS port. It is not part of the rule, so that a change resets no byte count.
    agreement::BrowserPolicy browser{};
    StaffPasses staff{};
  };
  std::string tag;  ///< changes with the rest
  std::uint64_t agreement = 0;
  std::vector<Entry> endpoints;
  /// A newer release is in force. The instance keeps its ports for a limited time, to prepare that release.
  bool is_superseded = false;
  std::vector<OutputRequest> reads{};  ///< Each comes only once.
  SnapshotDemand snapshot = SnapshotDemand::off;
  bool answers_all_names = false;
};

struct InstanceState {
  std::vector<ContainerState> containers;
  std::string_view rollout{};         ///< of a cluster's deployer
  Hash serving{};                     ///< the release whose containers run
  std::string_view outcome{};         ///< under runc: "ready" or "failed", once that is decided for the started release
  std::optional<Hash> unstartable{};  ///< a newer release whose containers cannot be created
  std::string certificates{};         ///< Gateway::certificate_validities
  std::string staff_ports{};          ///< Gateway::staff_port_numbers
};

struct Totals {
  std::uint64_t connections = 0, sent = 0, received = 0, returned = 0;
};

/// What has happened since the last report.
struct Report {
  std::map<std::string, Totals> traffic;         ///< by endpoint
  std::map<std::string, std::uint64_t> blocked;  ///< by attempt
  bool empty() const { return traffic.empty() && blocked.empty(); }
};

struct ReserveCall {
  std::string destination;
  std::uint64_t agreement = 0, bytes = 0;
  bool connects = false;
};

struct SignInCall {
  std::string link;     ///< the secret, as the client sent it
  std::string session;  ///< the digest of the new cookie, as StaffPasses will list it
};

/// The server's side of one instance. All calls except `reserve` and `sign_in` block, and several threads make them at
/// once.
class Control {
 public:
  virtual ~Control() = default;
  /// Logs a start. The other calls are about the instance of the last start.
  virtual Result<void> start() = 0;
  /// True if the server has refused a reservation since the last start, because a newer release is in force.
  virtual bool is_start_awaited() const = 0;
  /// Logs a start of the release in force, while that is still being prepared.
  virtual Result<void> start_early() = 0;
  /// Waits up to a second while the policy still has the tag `seen`. The server keeps `state` for `workload list`.
  virtual Result<Policy> policy(const std::string& seen, const InstanceState& state) = 0;
  /// Completes one of a policy's reads.
  virtual Result<void> deliver(const std::string& read, const Result<std::string>& output) = 0;
  /// Returns once the entry is on disk. A new connection waits for it, so it runs on the gateway's loop.
  virtual Async<Result<Grant>> reserve(ServerLink& server, const ReserveCall& call) = 0;
  /// Uses a link up, and returns once the sign-in is on disk.
  virtual Async<Result<void>> sign_in(ServerLink& server, const SignInCall& call) = 0;
  /// Succeeds only if this entry records a command on this machine with this commitment.
  virtual Result<void> check_command_logged(std::uint64_t entry, const Hash& digest) = 0;
  virtual Result<void> report(const Report& report) = 0;
  virtual Result<void> stop() = 0;
  virtual SnapshotStore& snapshots() = 0;
};

}  // namespace holdfast::workload
