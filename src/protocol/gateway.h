#pragma once

#include <set>

#include "agreement/checks/browser_policy.h"
#include "agreement/plan.h"
#include "protocol/output.h"
#include "protocol/snapshots.h"

namespace holdfast::agreement {

BOOST_DESCRIBE_ENUM(Destination::Protocol, tls, smtp, tcp)
BOOST_DESCRIBE_STRUCT(BrowserPolicy, (),
                      (hosts, origins, is_report_only, is_isolated, app_redirects, staff_paths, is_staff,
                       has_external_links))

}  // namespace holdfast::agreement

namespace holdfast::protocol {

struct InstanceStart {
  std::uint32_t version = 0;
  Hash hash;
  std::vector<Hash> images;  ///< as the statement lists them
  std::string machine;
  std::optional<Hash> mirror{};  ///< the gateway's program, if it runs as the release's mirror
};
BOOST_DESCRIBE_STRUCT(InstanceStart, (), (version, hash, images, machine, mirror))

/// It has no exit code, because the workload chooses that.
struct ContainerReport {
  std::string name, state;
  std::uint64_t restarts = 0;
};
BOOST_DESCRIBE_STRUCT(ContainerReport, (), (name, state, restarts))

/// Each word is "present", "importing", "missing" or "unknown".
struct Preparation {
  std::string images = "unknown", secrets = "unknown";
};
BOOST_DESCRIBE_STRUCT(Preparation, (), (images, secrets))

/// In Unix seconds.
struct Validity {
  std::uint32_t start = 0, end = 0;
  auto operator<=>(const Validity&) const = default;
};
BOOST_DESCRIBE_STRUCT(Validity, (), (start, end))

/// With "policy", the server has closed the port, and knows why.
inline constexpr std::string_view kPortClosures =
    "policy no-contact restore load unhealthy handover withdrawn no-container https address";

/// What a gateway says of its instance with each request for the policy.
struct InstanceState {
  std::string machine{};
  std::string seen{};  ///< the tag of the last policy. The server waits up to a second while that is current.
  std::vector<ContainerReport> containers{};
  std::string rollout{};              ///< the status word of a cluster's deployer
  Hash serving{};                     ///< the release whose containers run
  std::string outcome{};              ///< under runc: "ready" or "failed", once that is decided for the started release
  std::optional<Hash> unstartable{};  ///< a newer release whose containers cannot be created
  std::map<std::string, Preparation> prepared{};       ///< by the hex hash of a release or proposal
  std::set<Validity> certificates{};                   ///< those in use for HTTPS, whose end the server announces
  std::map<std::string, std::uint16_t> staff_ports{};  ///< where each listens, for the links of tickets
  std::map<std::string, UnixMillis> failing_ports{};   ///< since when each has answered mostly with errors
  std::map<std::string, std::string> closed_ports{};   ///< why each serves nobody: a word of kPortClosures
};
BOOST_DESCRIBE_STRUCT(InstanceState, (),
                      (machine, seen, containers, rollout, serving, outcome, unstartable, prepared, certificates,
                       staff_ports, failing_ports, closed_ports))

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
BOOST_DESCRIBE_STRUCT(EndpointRule, (),
                      (name, host, port, protocol, party, from, limit, limit_bytes, proxy_protocol, is_https))

/// What a staff port admits under the open tickets. Each text is the SHA-256 of a secret, in hex.
struct StaffPasses {
  std::set<std::string> links, sessions;
};
BOOST_DESCRIBE_STRUCT(StaffPasses, (), (links, sessions))

/// The release in force, while it waits for this instance's snapshot and rehearsal.
struct HeldRelease {
  std::uint32_t version = 0;
  bool needs_rehearsal = true;  ///< False under a waiver.
  bool operator==(const HeldRelease&) const = default;
};
BOOST_DESCRIBE_STRUCT(HeldRelease, (), (version, needs_rehearsal))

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
  /// A newer release may start. The instance keeps its ports for a limited time, to prepare that release.
  bool is_superseded = false;
  std::vector<OutputRequest> reads{};  ///< Each comes only once.
  SnapshotDemand snapshot = SnapshotDemand::off;
  bool answers_all_names = false;
  bool is_cluster = false;
  std::optional<HeldRelease> held{};
};
BOOST_DESCRIBE_STRUCT(Policy::Entry, (), (rule, closed, browser, staff))
BOOST_DESCRIBE_STRUCT(Policy, (),
                      (tag, agreement, endpoints, is_superseded, reads, snapshot, answers_all_names, is_cluster, held))

struct ReserveRequest {
  std::string destination;
  std::uint64_t agreement = 0, bytes = 0;
};
BOOST_DESCRIBE_STRUCT(ReserveRequest, (), (destination, agreement, bytes))

struct Reserved {
  std::uint64_t receipt = 0, bytes = 0;
  UnixMillis window_end = 0, valid_ms = 0;
};
BOOST_DESCRIBE_STRUCT(Reserved, (), (receipt, bytes, window_end, valid_ms))

struct Totals {
  std::uint64_t connections = 0, sent = 0, received = 0, returned = 0;
};
BOOST_DESCRIBE_STRUCT(Totals, (), (connections, sent, received, returned))

/// What has happened since the last report.
struct Report {
  std::map<std::string, Totals> traffic;         ///< by endpoint
  std::map<std::string, std::uint64_t> blocked;  ///< by attempt
  bool empty() const { return traffic.empty() && blocked.empty(); }
};
BOOST_DESCRIBE_STRUCT(Report, (), (traffic, blocked))

struct SignIn {
  std::string link;     ///< the secret, as the client sent it
  std::string session;  ///< the digest of the new cookie, as StaffPasses will list it
};
BOOST_DESCRIBE_STRUCT(SignIn, (), (link, session))

}  // namespace holdfast::protocol
