#include "workload/client/compose/compose_keys.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/address.h"
#include "base/ascii.h"
#include "base/json_access.h"
#include "workload/manifests/fields.h"

namespace holdfast::workload {
namespace {

struct ComposeKeyRule {
  std::string_view keys, text;
};

constexpr std::string_view kKeysWithSecrets = "command entrypoint environment healthcheck";
constexpr std::string_view kHarmlessKeys =
    "annotations attach build develop env_file expose extends isolation label_file labels profiles";
constexpr std::string_view kHandledKeys =
    "cap_add configs container_name cpu_period cpu_quota cpus depends_on deploy hostname image init links logging "
    "mem_limit networks pids_limit "
    "platform ports pull_policy read_only restart scale secrets security_opt shm_size stop_grace_period stop_signal "
    "sysctls tmpfs user volumes "
    "volumes_from working_dir";
constexpr std::string_view kDefaultSettings =
    "cgroup=private ipc=private ipc=shareable network_mode=bridge network_mode=default runtime=runc";

constexpr ComposeKeyRule kIgnoredKeys[] = {
    {"blkio_config cgroup_parent cpu_count cpu_percent cpu_shares cpuset mem_reservation mem_swappiness memswap_limit "
     "oom_kill_disable "
     "oom_score_adj storage_opt",
     "the limits are 'cpus', 'mem_limit' and 'pids_limit', and there is no swap"},
    {"ulimits", "a container can open up to 65,536 files, and 'pids_limit' limits its processes"},
    {"cap_drop", "root keeps seven capabilities in its user namespace; set 'user' to have none"},
    {"dns dns_opt dns_search", "the gateway answers all DNS queries"},
    {"domainname", "put the full name into 'hostname'"},
    {"pull_refresh_after", "'submit --pull' pulls again"},
    {"stdin_open tty", "a container has no terminal or input, so an interactive shell exits at once"}};

constexpr ComposeKeyRule kRefusedKeys[] = {
    {"privileged cgroup ipc pid userns_mode uts runtime cpu_rt_period cpu_rt_runtime credential_spec",
     "each container has the same isolation"},
    {"devices device_cgroup_rules gpus", "a container gets no devices, so configure the app to work without them"},
    {"use_api_socket", "there is no Docker engine"},
    {"network_mode mac_address", "each container gets its own address, and reaches the others by their names"},
    {"extra_hosts external_links",
     "agree on an outside host as a destination ('run --resolve' fixes its address), or give a service a network "
     "alias"},
    {"group_add", "use 'user: USER:GROUP', or add the group in the image"},
    {"pre_start post_start",
     "move the command to a service of its own with 'depends_on', or use 'holdfast workload exec'"},
    {"pre_stop", "have the entry point handle the stop signal"},
    {"models provider", "run it as a service with an image, or agree on it as a destination"}};

class ServiceKeyChecker {
 public:
  ServiceKeyChecker(const std::string& name, const boost::json::value& service, ComposeRelease& release)
      : name_(name), service_(service), out_(release) {}

  void check() {
    if (!service_.is_object()) return;
    for (const auto& each : service_.get_object()) check_key(std::string(each.key()), each.value());
    if (mentions(boost::json::serialize(json_member(service_, "labels")), {"\"traefik.", "\"caddy", "\"ofelia."}))
      ignore("labels",
             "no proxy or scheduler reads them, so their routes, logins, allow lists and jobs are gone. Move those "
             "into a configuration file");
    check_privileges();
    check_deployment();
    for (const auto& port : json_items(service_, "ports")) {
      if (is_among(json_string(port, "protocol"), {"", "tcp"})) continue;
      out_.problems.add(name_,
                        "'ports': only TCP can be published, and not UDP. List the TCP ports after 'ports: !override'");
    }
    if (!is_among(json_string(json_member(service_, "logging"), "driver"), {"", "json-file", "local"}))
      ignore("logging", "'holdfast workload logs' has the output");
    if (!is_among(json_string(service_, "pull_policy"), {"", "missing", "if_not_present", "never", "build"}))
      ignore("pull_policy", "'submit --pull' pulls again");
  }

 private:
  void ignore(std::string_view key, std::string_view why) {
    out_.notes.add(name_, fmt::format("'{}' is not applied: {}", key, why));
  }
  void refuse(std::string_view key, std::string_view why) {
    out_.problems.add(name_, fmt::format("'{0}': {1}. Remove it with '{0}: !reset null'", key, why));
  }

  void check_key(const std::string& key, const boost::json::value& value) {
    const std::string text = boost::json::serialize(value);
    if (is_among(text, {"null", "false", "[]", "{}"}) || key.starts_with("x-") || is_among(key, kHarmlessKeys) ||
        is_among(key, kKeysWithSecrets))
      return;
    if (is_among(key + "=" + json_string(value), kDefaultSettings)) return;
    if (is_among(key, kHandledKeys)) {
      if (key != "logging" && mentions(text, {kMarkerStart}))
        out_.problems.add(
            name_,
            fmt::format(
                "'{}' is public, and cannot use a variable that is listed under 'secrets'. Give it another variable",
                key));
      return;
    }
    for (const ComposeKeyRule& rule : kIgnoredKeys) {
      if (is_among(key, rule.keys)) return ignore(key, rule.text);
    }
    for (const ComposeKeyRule& rule : kRefusedKeys) {
      if (is_among(key, rule.keys)) return refuse(key, rule.text);
    }
    refuse(key, "this version of Holdfast does not know the key");
  }

  void check_privileges() {
    for (const auto& each : json_items(service_, "cap_add")) {
      const std::string capability = replace_every(ascii_lower(json_string(each)), "cap_", "");
      if (is_among(capability, "chown dac_override fowner kill net_bind_service setgid setpcap setuid")) continue;
      if (is_among(capability, "audit_write dac_read_search ipc_lock sys_nice")) {
        ignore("cap_add", "a container cannot get " + json_string(each));
      } else {
        refuse("cap_add", "a container cannot get " + json_string(each));
      }
    }
    for (const auto& each : json_items(service_, "security_opt")) {
      const std::string option = json_string(each);
      if (!option.starts_with("label") && (!option.starts_with("no-new-privileges") || option.ends_with("false")))
        refuse("security_opt", "each container has the same isolation");
    }
    for (const auto& each : json_object(service_, "sysctls")) {
      const std::string setting(each.key());
      if (mentions(setting, {"somaxconn", ".tcp_", "disable_ipv6"})) {
        ignore("sysctls", setting + " keeps its default");
      } else if (setting != "net.ipv4.ip_unprivileged_port_start") {
        refuse("sysctls", "a container cannot set " + setting);
      }
    }
  }

  void check_deployment() {
    const boost::json::object& deploy = json_object(service_, "deploy");
    if (json_number(service_, "scale") > 1)
      out_.problems.add(name_,
                        "'scale': a service has one container. Set it to 1, and copy the service with 'extends'");
    if (json_number(deploy, "replicas") > 1)
      out_.problems.add(
          name_, "'deploy.replicas': a service has one container. Set it to 1, and copy the service with 'extends'");
    for (const auto& each : json_object(json_member(deploy, "resources"), "reservations")) {
      if (is_among(each.key(), {"cpus", "memory"})) {
        ignore("deploy.resources.reservations", "only limits apply");
      } else {
        refuse("deploy", "a container gets no devices, so configure the app to work without them");
      }
    }
    for (const auto& each : deploy) {
      if (is_among(each.key(), "replicas resources restart_policy labels") ||
          is_among(boost::json::serialize(each.value()), {"{}", "\"replicated\""}))
        continue;
      ignore("deploy." + std::string(each.key()), "it is for Docker Swarm");
    }
  }

  const std::string& name_;
  const boost::json::value& service_;
  ComposeRelease& out_;
};

/// True if the text has an address of the subnet, also with a port or as the start of a range.
bool has_address_in(const std::string& text, const AddressRange& subnet) {
  const char* const alphabet = subnet.first.is_v4() ? "0123456789." : "0123456789abcdefABCDEF:";
  for (std::size_t at = text.find_first_of(alphabet); at != std::string::npos;) {
    const std::size_t end = text.find_first_not_of(alphabet, at);
    const std::optional<IpAddress> address = IpAddress::parse(text.substr(at, end - at));
    if (address && subnet.contains(*address)) return true;
    at = text.find_first_of(alphabet, end);
  }
  return false;
}

/// Such a variable often lists the trusted proxies or the allowed clients, and then fails without a message.
void note_replaced_subnets(const ComposeProject& project, const boost::json::value& network, ComposeRelease& release) {
  for (const boost::json::value& pool : json_items(json_member(network, "ipam"), "config")) {
    const std::string written = json_string(pool, "subnet");
    const std::optional<AddressRange> subnet = AddressRange::parse(written, true);
    if (!subnet) continue;
    for (const auto& each : running_services(project)) {
      const boost::json::value& service = json_member(json_member(project.model, "services"), each.first);
      for (const auto& variable : json_object(service, "environment")) {
        if (!has_address_in(json_string(variable.value()), *subnet)) continue;
        release.notes.add(each.first,
                          fmt::format("{} still has an address of the subnet {}, which 172.30.254.0/24 replaces",
                                      std::string(variable.key()), written));
      }
    }
  }
}

}  // namespace

void check_service_keys(const std::string& name, const boost::json::value& service, ComposeRelease& release) {
  ServiceKeyChecker(name, service, release).check();
}

void check_compose_networks(const ComposeProject& project, ComposeRelease& release) {
  std::set<std::string> joined;
  for (const auto& [name, service] : running_services(project)) {
    for (const auto& each : json_object(service, "networks")) {
      const std::string key(each.key());
      joined.insert(key);
      for (const auto& setting : json_object(json_member(service, "networks"), key)) {
        if (is_among(setting.key(), "aliases priority gw_priority")) continue;
        release.problems.add(name, fmt::format("'networks' has '{}', but Holdfast sets up addresses and interfaces. "
                                               "Use the service's name, and write 'networks: !override [{}]'",
                                               std::string(setting.key()), key));
      }
      const boost::json::value& network = json_member(json_member(project.model, "networks"), key);
      if (json_member(network, "external") == true || !is_among(json_string(network, "driver"), {"", "bridge"}))
        release.notes.add(
            "", fmt::format("network '{}' reaches only this project's services; agree on others as destinations", key));
      if (!json_object(network, "ipam").empty() || !json_object(network, "driver_opts").empty() ||
          json_member(network, "enable_ipv6") == true)
        release.notes.add(
            "", fmt::format("the settings of network '{}' are not applied: all addresses are in 172.30.254.0/24", key));
      note_replaced_subnets(project, network, release);
      if (json_member(network, "internal") == true)
        release.notes.add(
            "", fmt::format("network '{}' is not internal: every service can reach the agreed destinations", key));
    }
  }
  if (joined.size() > 1)
    release.notes.add("", fmt::format("the networks {} become one, so they do not isolate services from each other",
                                      fmt::join(joined, ", ")));
}

}  // namespace holdfast::workload
