#pragma once

#include <boost/json/value.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "protocol/gateway.h"
#include "trustee/loops/task.h"
#include "trustee/read/disclosure.h"
#include "trustee/trustee.h"

namespace holdfast::findings {
struct Finding;
}
namespace holdfast::ledger {
class Ledger;
}

namespace holdfast::trustee {

class Snapshots;
class StaffPasses;

/// The server's side of confined workloads. Requests and responses are JSON. docs/openapi.yaml describes those of
/// parties, and src/protocol those of gateways.
class Workloads {
 public:
  explicit Workloads(Trustee::Impl& impl);
  ~Workloads();

  Snapshots& snapshots() { return *snapshots_; }  ///< snapshots.h
  /// Nothing if the instance is out of contact. Otherwise, true if it is a cluster's deployer.
  std::optional<bool> deploys(std::uint64_t instance) const;

  /// Names one instance in a request.
  struct InstanceId {
    std::string workload;
    std::uint64_t index = 0;
  };

  /// The workloads of the agreement in force, which is public.
  std::vector<std::string> names() const;

  // ---- for parties
  /// Every workload with its release, endpoints and instances. It has nothing that a workload controls.
  Result<std::string> list(const Caller& caller) const;
  /// The states of containers, byte counts and blocked attempts, for auditors and the trustee.
  Result<std::string> activity(const Caller& caller, const std::string& workload) const;
  /// For the instance's gateway and the trustee. Returns the entry's index.
  Task<std::uint64_t> stop(Caller caller, InstanceId id);
  /// Records that the trustee is about to read a workload's output.
  Task<std::uint64_t> record_log_read(Caller caller, std::string workload, std::string request);
  /// Fetches output from a gateway, and logs the read. Only the trustee needs no ticket.
  Task<Disclosure> read_output(Caller caller, std::string workload, std::optional<std::uint64_t> ticket,
                               std::string request);
  Result<void> may_read_output(const Caller& caller, const std::string& workload,
                               std::optional<std::uint64_t> ticket) const;
  /// What a release changes in its images, for its signers and reviewers, and who has read which of its files.
  Task<std::string> comparison(Caller caller, std::string workload, std::string hash_hex);
  /// Fetches the differences of some files from a gateway, and logs the read. Only the trustee needs no ticket.
  Task<Disclosure> read_code(Caller caller, std::string workload, std::string hash_hex,
                             std::optional<std::uint64_t> ticket, std::string request);
  /// Logs that the trustee lets the release in force start without a rehearsal.
  Task<std::uint64_t> skip_rehearsal(Caller caller, std::string workload, std::string request);
  /// Adds what gateways report of their ports, if `party` sees the workloads' activity.
  void add_failing_ports(std::vector<findings::Finding>& out, const ledger::Ledger& ledger, const std::string& party,
                         UnixMillis now) const;
  /// The status word of the release in force, for the operator, auditors and the trustee.
  Task<std::string> rollout(Caller caller, std::string workload);
  /// Records that the trustee is about to run a command in a workload, or to load data into it.
  Task<std::uint64_t> record_access(Caller caller, std::string workload, std::string request);
  /// Logs the result of `doctor --workload`.
  Task<std::uint64_t> record_check(Caller caller, std::string workload, std::string request);
  /// A single-use link to each host of the staff ports, for the party that asked for this open ticket.
  Result<std::string> staff_links(const Caller& caller, std::uint64_t ticket);

  // ---- for gateways
  /// Uses a link up, logs the sign-in, and then adds the session to the policy. Returns the entry's index.
  Task<std::uint64_t> sign_in(Caller caller, std::string workload, std::string request);
  /// Errors: not_found "module.unknown" for a release that was withdrawn, or never released unless `is_proposed`.
  Task<std::string> manifests(Caller caller, std::string workload, std::string hash_hex, bool is_proposed);
  /// Completes the read `id` that a policy has carried. It is ignored if the reader no longer waits.
  Result<void> deliver_output(const Caller& caller, const std::string& workload, const std::string& id,
                              const std::string& request);
  /// Returns the index of the new instance.
  Task<std::uint64_t> start(Caller caller, std::string workload, std::string request);
  /// What the instance may do now. If that is still the policy tagged `seen`, waits up to a second for a change.
  Task<std::string> policy(Caller caller, InstanceId id, protocol::InstanceState state);
  /// Logs a connection or a further reservation. Grants fewer bytes than wanted if the limit has fewer left.
  Task<std::string> reserve(Caller caller, InstanceId id, bool connects, std::string request);
  /// Records that a workload called a route that it may not use.
  void record_refusal(const Caller& caller, const Error& error);
  /// Logs totals and blocked attempts.
  Task<void> report(Caller caller, InstanceId id, std::string request);

 private:
  struct Contact : protocol::InstanceState {
    std::chrono::steady_clock::time_point at;
  };
  struct PendingRead {
    std::string workload, machine;
    protocol::OutputRequest request;
    bool is_sent = false;                            ///< under contact_mutex_
    std::optional<protocol::OutputDelivery> result;  ///< under contact_mutex_
  };
  struct Delivered : protocol::OutputDelivery {
    std::string machine;
  };
  void note_contact(std::uint64_t instance, protocol::InstanceState state);
  /// The status of the release in force, as its gateways report it now.
  std::pair<std::uint32_t, std::string> reported_status(const agreement::Workload& workload) const;
  /// Fixes a failure at once, because its gateway may exit before anybody asks.
  void keep_failure(const agreement::Workload& workload);
  /// Stores the first final word of a release under runc, and returns that from then on. The trustee's decision to go
  /// ahead begins again. It blocks.
  Result<std::string> fixed_status(const std::string& workload, std::uint32_t version, std::string reported);
  /// What the instance's gateway reported last; nothing if it is out of contact.
  std::optional<Contact> last_contact(std::uint64_t instance) const;
  /// `machine` is empty for any.
  Result<std::shared_ptr<PendingRead>> queue_read(const std::string& workload, const std::string& machine,
                                                  protocol::OutputRequest request);
  /// Queues the request, and waits for the gateway while `check` passes.
  Task<Delivered> fetch_from_gateway(std::string workload, std::string machine, protocol::OutputRequest request,
                                     std::function<Result<void>()> check);
  /// The requests for this machine that no policy has carried yet.
  std::vector<protocol::OutputRequest> take_reads(const std::string& workload, const std::string& machine);
  /// Where the oldest gateway that serves this staff port has published it; 0 if none does.
  std::uint16_t published_number(const ledger::Ledger& ledger, const std::string& workload,
                                 const std::string& port) const;
  /// Gives each staff port of a policy the links and sessions of the open tickets.
  void add_staff_passes(const ledger::Ledger& ledger, const std::string& workload, protocol::Policy& policy,
                        UnixMillis now) const;

  Trustee::Impl* impl_;
  std::mutex status_mutex_;  ///< held by fixed_status()
  mutable std::mutex contact_mutex_;
  std::map<std::uint64_t, Contact> last_contact_;  ///< under contact_mutex_
  std::vector<std::weak_ptr<PendingRead>> reads_;  ///< under contact_mutex_
  std::unique_ptr<Snapshots> snapshots_;
  std::unique_ptr<StaffPasses> passes_;
};

}  // namespace holdfast::trustee
