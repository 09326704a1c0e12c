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
#include <set>

namespace holdfast::workload {
namespace {

constexpr const char* kOwnNetwork = "/proc/thread-self/ns/net";

/// They replace the table that an earlier gateway left.
std::string redirect_rules(std::string_view hook) {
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
    meta l4proto tcp redirect to :{}
    udp dport 53 redirect to :{}
    meta l4proto udp redirect to :{}
  }}
}}
)",
                     hook, kCatchAllPort, kResolverPort, kUdpSinkPort);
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

Result<SandboxNetwork> SandboxNetwork::create() {
  SandboxNetwork out;
  out.outside_ = Descriptor(open(kOwnNetwork, O_RDONLY | O_CLOEXEC));
  if (!out.outside_ || unshare(CLONE_NEWNET) != 0) return system_failure("create a network namespace");
  out.inside_ = Descriptor(open(kOwnNetwork, O_RDONLY | O_CLOEXEC));
  // Containers have no capability in this namespace, and many images listen on port 80.
  const Descriptor low_ports(open("/proc/sys/net/ipv4/ip_unprivileged_port_start", O_WRONLY | O_CLOEXEC));
  const bool is_ready = out.inside_ && low_ports && write_all(low_ports.get(), "0");
  out.has_ipv6_ = access("/proc/sys/net/ipv6/conf/lo", F_OK) == 0;
  out.leave();
  if (!is_ready) return system_failure("set up the network namespace");
  HF_CHECK(out.configure());
  return out;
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

Result<void> SandboxNetwork::configure() {
  HF_TRY(const std::string ip, find_program("ip", "iproute2"));
  const auto run_inside = [this](std::vector<std::string> words, const std::string& script) {
    return run_command({std::move(words), inside_.get()}, [&script](const ByteSink& sink) { return sink(script); });
  };
  // Every address is local, so that an attempt reaches the gateway and is counted instead of failing unseen.
  HF_CHECK(run_inside({ip, "-batch", "-"}, "link set lo up\nroute add local 0.0.0.0/0 dev lo src 127.0.0.1\n"));
  has_ipv6_ = has_ipv6_ && run_inside({ip, "-6", "-batch", "-"}, "route add local ::/0 dev lo src ::1\n");
  return install_rules(redirect_rules("output"));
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
