#include "workload/sandbox/network.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>

namespace holdfast::workload {
namespace {

constexpr const char* kOwnNetwork = "/proc/thread-self/ns/net";
/// 172.30.254.0/24 is private like Docker's networks, so apps that trust a proxy there need no change.
constexpr std::uint32_t kBridgeSubnet = 0xac1efe00;
/// Linux's default allows only 28,232 connections to one server. Most servers listen below this range.
constexpr const char* kEphemeralPorts = "16384 65000";
/// Those that listen between it and the default: Redis, RabbitMQ, CockroachDB, MongoDB, RethinkDB and others.
constexpr const char* kServerPorts =
    "18000,18080,18083,19000,19530,20000,22000,24224,25672,26257,26379,27017-27019,28015,29015,29092,30000";
constexpr const char* kReservedPortsFile = "/proc/sys/net/ipv4/ip_local_reserved_ports";

IpAddress bridge_address(unsigned host) { return IpAddress::from_v4(kBridgeSubnet + host); }

/// It applies to the thread's namespace.
bool write_sysctl(const char* path, std::string_view value) {
  const Descriptor file(open(path, O_WRONLY | O_CLOEXEC));
  return file && write_all(file.get(), value);
}

/// They replace the table that an earlier gateway left. `exemption` is a rule for what is not redirected.
std::string redirect_rules(std::string_view hook, std::string_view exemption = "") {
  return fmt::format(R"(add table inet holdfast
delete table inet holdfast
table inet holdfast {{
  chain unforwarded {{
    type filter hook forward priority 0
    policy drop
  }}
  chain redirected {{
    type nat hook {} priority -100
    ip daddr 127.0.0.1 return
    ip6 daddr ::1 return
    {}
    meta l4proto tcp redirect to :{}
    udp dport 53 redirect to :{}
    meta l4proto udp redirect to :{}
  }}
}}
)",
                     hook, exemption, kCatchAllPort, kResolverPort, kUdpSinkPort);
}

/// Those of the thread's namespace that are up, except loopback.
std::set<std::string> active_interfaces() {
  std::set<std::string> out;
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return out;
  for (const ifaddrs* each = all; each; each = each->ifa_next) {
    const std::string name = each->ifa_name;
    if ((each->ifa_flags & (IFF_UP | IFF_LOOPBACK)) == IFF_UP) out.insert(name.substr(0, name.find(':')));
  }
  freeifaddrs(all);
  return out;
}

}  // namespace

bool is_reverse_name_inside(std::string_view name) {
  return name == "1.2.0.192.in-addr.arpa" || name.ends_with(".254.30.172.in-addr.arpa") ||
         name.ends_with(".8.b.d.0.1.0.0.2.ip6.arpa");
}

Result<SandboxNetwork> SandboxNetwork::create_empty() {
  SandboxNetwork out;
  out.outside_ = Descriptor(open(kOwnNetwork, O_RDONLY | O_CLOEXEC));
  if (!out.outside_ || unshare(CLONE_NEWNET) != 0) return system_failure("create a network namespace");
  out.inside_ = Descriptor(open(kOwnNetwork, O_RDONLY | O_CLOEXEC));
  // Containers have no capability in this namespace, and many images listen on port 80.
  const bool is_ready = out.inside_ && write_sysctl("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0") &&
                        write_sysctl("/proc/sys/net/ipv4/ip_local_port_range", kEphemeralPorts) &&
                        write_sysctl(kReservedPortsFile, kServerPorts);
  // By default, Linux reuses ports in TIME_WAIT only on loopback. A bridge would get 800 short connections a second.
  write_sysctl("/proc/sys/net/ipv4/tcp_tw_reuse", "1");
  // These may be absent. A bridge needs no connection tracking, and its interfaces no IPv6.
  write_sysctl("/proc/sys/net/bridge/bridge-nf-call-iptables", "0");
  write_sysctl("/proc/sys/net/ipv6/conf/default/addr_gen_mode", "1");
  out.has_ipv6_ = access("/proc/sys/net/ipv6/conf/lo", F_OK) == 0;
  out.leave();
  if (!is_ready) return system_failure("set up the network namespace");
  HF_CHECK(out.run_ip("link set lo up\n"));
  // Every address has a route, so that an attempt reaches the gateway and is counted instead of failing unseen.
  out.has_ipv6_ = out.has_ipv6_ && out.run_ip("route add local ::/0 dev lo src ::1\n", "-6");
  return out;
}

Result<SandboxNetwork> SandboxNetwork::create() {
  HF_TRY(SandboxNetwork out, create_empty());
  HF_CHECK(out.run_ip("route add local 0.0.0.0/0 dev lo src 127.0.0.1\n"));
  HF_CHECK(out.install_rules(redirect_rules("output", "oifname bridge0 return")));
  return out;
}

Result<void> SandboxNetwork::add_bridge() const {
  // If the machine loads br_netfilter later, frames between containers pass this chain.
  HF_CHECK(install_rules("add rule inet holdfast unforwarded iifname bridge0 oifname bridge0 accept"));
  // Without a MAC address of its own, a bridge can change it with each new port. The route is in the table that makes
  // all other addresses local.
  return run_ip(
      fmt::format("link add bridge0 address 02:00:00:00:00:01 up type bridge\n"
                  "address add {0}/24 dev bridge0\n"
                  "route append {1}/24 dev bridge0 src {0} table local\n",
                  bridge_address(1).text(), bridge_address(0).text()));
}

Result<SandboxNetwork> SandboxNetwork::create_on_bridge(unsigned host) const {
  HF_TRY(SandboxNetwork out, create_empty());
  out.address_ = bridge_address(host);
  HF_CHECK(out.install_rules(
      redirect_rules("output", fmt::format("ip daddr {}-{} return", bridge_address(kFirstBridgeHost).text(),
                                           bridge_address(kLastBridgeHost).text()))));
  HF_CHECK(
      out.run_ip(fmt::format("link add eth0 type veth peer name port{} netns /proc/{}/fd/{}\n"
                             "address add {}/24 dev eth0\n"
                             "link set eth0 up\n"
                             "route add default via {}\n",
                             host, getpid(), inside_.get(), out.address_.text(), bridge_address(1).text())));
  HF_CHECK(run_ip(fmt::format("link set port{} up master bridge0\n", host)));
  return out;
}

void SandboxNetwork::reserve_port(std::uint16_t port) const {
  if (is_attached_ || setns(inside_.get(), CLONE_NEWNET) != 0) return;
  std::string reserved;
  std::ifstream(kReservedPortsFile) >> reserved;
  write_sysctl(kReservedPortsFile, fmt::format("{},{}", reserved, port));
  leave();
}

Result<SandboxNetwork> SandboxNetwork::attach(const std::string& name) {
  const std::string path = name.find('/') == std::string::npos ? "/run/netns/" + name : name;
  SandboxNetwork out;
  out.is_attached_ = true;
  out.outside_ = Descriptor(open(kOwnNetwork, O_RDONLY | O_CLOEXEC));
  out.inside_ = Descriptor(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::error_code unknown;
  if (!out.outside_ || std::filesystem::equivalent(path, kOwnNetwork, unknown) ||
      setns(out.inside_.get(), CLONE_NEWNET) != 0) {
    return fail(Code::invalid, "workload.network", path,
                "expected a network namespace other than this process's own; create one with 'ip netns add', and move "
                "the inside interface into it");
  }
  const std::set<std::string> interfaces = active_interfaces();
  out.has_ipv6_ = access("/proc/sys/net/ipv6/conf/lo", F_OK) == 0;
  out.leave();
  if (interfaces.size() != 1) {
    return fail(Code::invalid, "workload.network", path,
                fmt::format("exactly one interface besides loopback must be up here, because a second could be another "
                            "exit; found [{}]",
                            fmt::join(interfaces, ", ")));
  }
  HF_CHECK(out.install_rules(redirect_rules("prerouting")));
  return out;
}

Result<void> SandboxNetwork::run_ip(const std::string& script, const char* family) const {
  HF_TRY(const std::string ip, find_program("ip", "iproute2"));
  return run_command({{ip, family, "-batch", "-"}, inside_.get()},
                     [&script](const ByteSink& sink) { return sink(script); });
}

Result<void> SandboxNetwork::install_rules(std::string rules) const {
  HF_TRY(const std::string nft, find_program("nft", "nftables"));
  std::ranges::replace(rules, '\n', ';');
  return run_command({{nft, rules}, inside_.get()});
}

void SandboxNetwork::leave() const {
  const int left = setns(outside_.get(), CLONE_NEWNET);
  HF_ASSERT(left == 0);
}

Descriptor SandboxNetwork::open_socket(int family, int type) const {
  if (setns(inside_.get(), CLONE_NEWNET) != 0) return Descriptor();
  Descriptor out(socket(family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  leave();
  return out;
}

Result<void> SandboxNetwork::mount_sysfs(const std::string& target) const {
  HF_CHECK(make_folder(target));
  if (setns(inside_.get(), CLONE_NEWNET) != 0) return system_failure("enter the network namespace");
  const int mounted = mount("sysfs", target.c_str(), "sysfs", MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC, nullptr);
  leave();
  if (mounted != 0) return system_failure("mount sysfs at " + target);
  return {};
}

}  // namespace holdfast::workload
