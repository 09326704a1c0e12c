#include "server/doctor/host.h"

#include <fmt/format.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

#include "base/file.h"
#include "base/process.h"

namespace holdfast::doctor {
namespace {

constexpr const char* kWorkloadOptionsFolder = "/etc/holdfast/workloads";
constexpr const char* kWorkloadStateFolder = "/var/lib/holdfast-workloads";
constexpr const char* kRestrictedByAppArmor = "kernel.apparmor_restrict_unprivileged_userns";
constexpr const char* kUnprivilegedClone = "kernel.unprivileged_userns_clone";
constexpr std::array<const char*, 7> kNamespaceLimits{
    "user.max_user_namespaces", "user.max_mnt_namespaces", "user.max_net_namespaces",   "user.max_pid_namespaces",
    "user.max_ipc_namespaces",  "user.max_uts_namespaces", "user.max_cgroup_namespaces"};

std::vector<std::string> split_words(std::string text, std::string_view separators = "") {
  std::ranges::replace_if(
      text, [&](char each) { return separators.find(each) != std::string_view::npos; }, ' ');
  std::istringstream stream(text);
  return {std::istream_iterator<std::string>(stream), {}};
}

/// Files below /proc and /sys have no size, so they are read as streams.
std::optional<std::string> read_stream(const std::string& path) {
  std::ifstream file(path);
  return file ? std::optional(std::string(std::istreambuf_iterator<char>(file), {})) : std::nullopt;
}

std::vector<std::string> option_words(std::string_view options) {
  std::string uncommented;
  std::istringstream lines{std::string(options)};
  for (std::string line; std::getline(lines, line);) uncommented += line.substr(0, line.find('#')) + ' ';
  return split_words(uncommented, "\"'\\");
}

std::optional<std::uint16_t> parse_port(std::string_view text) {
  std::uint16_t out = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(out) : std::nullopt;
}

/// `words` follow "dport". A named set, a map or a negation may cover any port.
bool may_cover_port(std::span<const std::string> words, std::uint16_t port) {
  const bool is_set = !words.empty() && words.front() == "{";
  for (const std::string& word : words.subspan(is_set ? 1 : 0)) {
    if (word == "}") return false;
    const std::size_t dash = word.find('-');
    const auto low = parse_port(word.substr(0, dash)), high = parse_port(word.substr(dash + 1));
    if (!low || !high || (*low <= port && port <= *high)) return true;
    if (!is_set) return false;
  }
  return false;
}

bool may_accept_port(const std::vector<std::string>& rule, std::uint16_t port) {
  const auto has = [&rule](const char* word) { return std::ranges::count(rule, word) > 0; };
  const auto dport = std::ranges::find(rule, "dport");
  if (dport == rule.end() || has("udp") || has("drop") || has("reject")) return false;
  return may_cover_port({dport + 1, rule.end()}, port);
}

void read_workload_facts(HostFacts& out) {
  std::error_code absent;
  for (const auto& file : std::filesystem::directory_iterator(kWorkloadOptionsFolder, absent)) {
    if (file.path().extension() != ".conf") continue;
    out.runs_workloads = true;
    const std::string name = file.path().stem(), options = read_file(file.path()).value_or("");
    for (const std::uint16_t port : published_ports(options))
      out.ports.emplace(port, fmt::format("workload '{}'", name));
    out.disks[fmt::format("the volumes of '{}'", name)] =
        describe_disk_of(fmt::format("{}/workloads/{}/volumes", state_folder(options), name));
  }
  if (!out.runs_workloads) return;
  for (const auto& [program, package] :
       {std::pair{"runc", "runc"}, {"umoci", "umoci"}, {"nft", "nftables"}, {"ip", "iproute2"}}) {
    if (!workload::find_program(program, package)) out.missing_packages.emplace_back(package);
  }
  const auto unified = read_stream("/sys/fs/cgroup/cgroup.controllers");
  const auto names = split_words(unified.value_or(read_stream("/proc/self/cgroup").value_or("")), ":,");
  if (unified || !names.empty()) out.controllers.emplace(names.begin(), names.end());
  struct statvfs mount {};
  if (statvfs(kWorkloadStateFolder, &mount) == 0 && (mount.f_flag & ST_NOEXEC) != 0)
    out.noexec_folder = kWorkloadStateFolder;
}

void check_namespaces(const HostFacts& host, std::vector<Check>& out) {
  const auto is = [&host](const char* name, std::string_view value) {
    const auto found = host.sysctls.find(name);
    return found != host.sysctls.end() && found->second == value;
  };
  const auto set = [](const char* name, const char* value) {
    return fmt::format("run 'sysctl -w {}={}', and correct the file in /etc/sysctl.d that sets it", name, value);
  };
  for (const char* const name : kNamespaceLimits) {
    if (!is(name, "0")) continue;
    out.push_back({"namespaces", Grade::warning,
                   fmt::format("{} is 0, which weakens or stops the sandboxes of workloads and sealed modules", name),
                   set(name, "10000")});
  }
  if (is(kUnprivilegedClone, "0")) {
    out.push_back({"namespaces", Grade::warning,
                   fmt::format("{} is 0, so sealed modules get no namespaces", kUnprivilegedClone),
                   set(kUnprivilegedClone, "1")});
  }
  if (is(kRestrictedByAppArmor, "1") && !host.has_worker_profile) {
    out.push_back(
        {"namespaces", Grade::warning,
         fmt::format("{} is 1, so sealed modules get no namespaces", kRestrictedByAppArmor),
         "install the AppArmor profile of the sealed worker; see 'Other distributions' in operate/install.md"});
  }
}

void check_workload_host(const HostFacts& host, std::vector<Check>& out) {
  if (!host.missing_packages.empty()) {
    out.push_back({"workload tools", Grade::warning, "a workload under runc needs programs that this machine lacks",
                   fmt::format("apt install {}", fmt::join(host.missing_packages, " "))});
  }
  for (const char* const name : {"memory", "pids"}) {
    if (!host.controllers || host.controllers->contains(name)) continue;
    out.push_back({"control groups", Grade::warning,
                   fmt::format("the controller '{}' is off, so runc cannot apply a container's limits", name),
                   fmt::format("add cgroup_enable={} to the kernel's command line, and reboot", name)});
  }
  if (!host.noexec_folder.empty()) {
    out.push_back({"workload state", Grade::warning,
                   fmt::format("{} is mounted with noexec, so no image's program can run from it", host.noexec_folder),
                   "mount it without that option, or give 'workload run' another folder with --state"});
  }
}

void check_firewall(const HostFacts& host, std::vector<Check>& out) {
  if (!host.ruleset && host.has_ufw && !host.ports.empty()) {
    out.push_back({"firewall", Grade::warning, "ufw is on, and its rules cannot be read",
                   "run this as root, with the package nftables installed"});
  }
  for (const auto& [port, purpose] : host.ports) {
    if (!host.ruleset || !is_port_closed(*host.ruleset, port)) continue;
    out.push_back({"firewall", Grade::warning,
                   fmt::format("it drops connections by default, and no rule names port {} of {}", port, purpose),
                   host.has_ufw ? fmt::format("ufw allow {}/tcp", port)
                                : fmt::format("accept TCP port {} in the rules that 'nft list ruleset' shows", port)});
  }
}

}  // namespace

bool is_public(const server::Endpoint& endpoint) {
  const std::string& host = endpoint.host;
  return endpoint.port != 0 && !host.starts_with("127.") && host != "::1" && host != "localhost";
}

std::set<std::uint16_t> published_ports(std::string_view options) {
  std::set<std::uint16_t> out;
  bool is_value = false;
  for (const std::string& word : option_words(options)) {
    const bool is_option = word.find("--publish") != std::string::npos;
    const auto address = server::Endpoint::parse(word.substr(word.rfind('=') + 1));
    if ((is_value || is_option) && address && is_public(*address)) out.insert(address->port);
    is_value = word.ends_with("--publish");
  }
  return out;
}

std::string state_folder(std::string_view options) {
  std::string out = kWorkloadStateFolder;
  bool is_value = false;
  for (const std::string& word : option_words(options)) {
    if (is_value || word.starts_with("--state=")) out = is_value ? word : word.substr(word.find('=') + 1);
    is_value = word == "--state";
  }
  return out;
}

bool is_port_closed(std::string_view ruleset, std::uint16_t port) {
  bool drops = false, may_accept = false, is_input = false, is_ipv6 = false;
  std::istringstream lines(std::string(ruleset) + "\ntable");
  for (std::string line; std::getline(lines, line);) {
    const std::vector<std::string> words = split_words(line, ",;");
    if (words.empty()) continue;
    if (words.front() == "table") {
      // A machine that serves only IPv4 may well drop all of IPv6.
      if (drops && !may_accept && !is_ipv6) return true;
      drops = may_accept = false;
      is_ipv6 = line.starts_with("table ip6 ");
    }
    if (words.front() == "chain") is_input = false;
    is_input = is_input || line.find("hook input") != std::string::npos;
    // firewalld's policy is to accept, and its last rule rejects.
    const bool is_last_word = words.front() == "drop" || words.front() == "reject";
    drops = drops || (is_input && (is_last_word || line.find("policy drop") != std::string::npos));
    may_accept = may_accept || may_accept_port(words, port);
  }
  return false;
}

HostFacts read_host_facts() {
  HostFacts out;
  std::vector<std::string> names(kNamespaceLimits.begin(), kNamespaceLimits.end());
  names.insert(names.end(), {kRestrictedByAppArmor, kUnprivilegedClone});
  for (const std::string& name : names) {
    const auto words =
        split_words(read_stream("/proc/sys/" + std::string(name).replace(name.find('.'), 1, "/")).value_or(""));
    if (!words.empty()) out.sysctls[name] = words.front();
  }
  std::error_code absent;
  out.has_worker_profile = std::filesystem::exists("/etc/apparmor.d/holdfast-sealed-worker", absent);
  read_workload_facts(out);
  out.has_ufw = read_stream("/etc/ufw/ufw.conf").value_or("").find("\nENABLED=yes") != std::string::npos;
  if (const auto nft = workload::find_program("nft", "nftables")) {
    if (auto listed = workload::read_output({{*nft, "--numeric", "list", "ruleset"}}, ""))
      out.ruleset = *std::move(listed);
  }
  return out;
}

std::vector<Check> check_host(const HostFacts& host) {
  std::vector<Check> out;
  check_namespaces(host, out);
  check_workload_host(host, out);
  check_firewall(host, out);
  for (const auto& [contents, disk] : host.disks)
    std::ranges::move(check_disk(contents, disk), std::back_inserter(out));
  return out;
}

}  // namespace holdfast::doctor
