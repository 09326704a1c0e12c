#include "workload/client/compose/compose_override.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/ascii.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "workload/client/compose/compose_mounts.h"
#include "workload/client/compose/compose_port.h"

namespace holdfast::workload {
namespace {

bool is_socket_mount(const boost::json::value& mount) { return is_engine_socket(json_string(mount, "source")); }

/// YAML reads JSON, and Compose would interpolate a dollar sign.
std::string override_value(const boost::json::value& value) {
  return replace_every(boost::json::serialize(value), "$", "$$");
}

/// 10.0.0.1 does not occur in 10.0.0.12.
bool has_address(const std::string& text, const std::string& address) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  for (std::size_t at = text.find(address); at != std::string::npos; at = text.find(address, at + 1)) {
    if (!is_digit(text[at + address.size()]) && (at == 0 || !is_digit(text[at - 1]))) return true;
  }
  return false;
}

class OverrideDrafter {
 public:
  OverrideDrafter(const ComposeProject& project, const ComposeRelease& release)
      : project_(project), release_(release), services_(running_services(project)) {}

  ComposeOverride draft() {
    out_.text =
        "# Drafted by 'holdfast dev'. It changes what Holdfast cannot run, and Docker does not read it.\nservices:\n";
    for (const auto& [name, service] : services_) {
      name_ = name;
      lines_.clear();
      const bool has_socket = std::ranges::any_of(json_items(service, "volumes"), is_socket_mount);
      if (!has_socket || !leave_out_helper(service)) {
        if (has_socket) remove_socket(service);
        remove_udp(service);
        remove_addresses(service);
      }
      if (!lines_.empty()) out_.text += fmt::format("  {}:\n{}", override_value(boost::json::string(name)), lines_);
    }
    return out_;
  }

 private:
  void explain(bool is_safe, const std::string& text) {
    out_.is_safe = out_.is_safe && is_safe;
    out_.changes.push_back(to_plain(name_ + ": " + text));
    lines_ += fmt::format("    # {}.\n", to_plain(text));
  }

  std::string other_users(const std::function<bool(const boost::json::value&)>& uses) const {
    std::vector<std::string> out;
    for (const auto& [name, service] : services_) {
      if (name != name_ && uses(service)) out.push_back(name);
    }
    return fmt::format("{}", fmt::join(out, ", "));
  }

  /// False if the service may have a purpose without Docker.
  bool leave_out_helper(const boost::json::value& service) {
    const std::string image = repository_and_tag(json_string(service, "image")).first;
    if (mentions(image, {"watchtower", "ouroboros", "diun", "whats-up-docker", "getwud/"})) {
      explain(true, "left out, because an image changes only with a signed release");
    } else if (mentions(image, {"portainer", "dozzle", "dockge", "cadvisor", "logspout"})) {
      explain(true, "left out, because there is no Docker engine to show; use 'holdfast workload status' and 'logs'");
    } else if (mentions(image, {"autoheal"})) {
      explain(true, "left out, so an unhealthy container is reported, but not restarted");
    } else if (mentions(image, {"acme-companion", "letsencrypt-nginx-proxy-companion"})) {
      explain(true, "left out, because the gateway has the certificate");
    } else if (mentions(image, {"traefik", "nginx-proxy", "caddy-docker-proxy", "docker-gen"}) ||
               (image.empty() && mentions(name_, {"proxy", "traefik"}))) {
      explain_proxy(service);
    } else if (mentions(image, {"ofelia", "socket-proxy", "volume-backup", "crontab", "chadburn"})) {
      explain(false, "left out, because it needs Docker's socket. Its jobs do not run, and nothing can use it");
    } else {
      return false;
    }
    lines_ += "    scale: 0\n";
    if (json_object(service, "deploy").contains("replicas")) lines_ += "    deploy: {replicas: 0}\n";
    return true;
  }

  /// The gateway can replace a proxy that passes every request to one service, and checks none.
  void explain_proxy(const boost::json::value& proxy) {
    const std::string routed = other_users(is_routed_service);
    std::string settings = json_display(proxy, "command") + json_display(proxy, "environment");
    for (const auto& each : services_) settings += json_display(each.second, "labels");
    settings = replace_every(settings, "PathPrefix(`/`)", "");
    const auto is_configuration = [](const boost::json::value& mount) {
      return json_string(mount, "type") == "bind" && !is_socket_mount(mount) &&
             !mentions(json_string(mount, "target"), {"acme", "letsencrypt", "cert", "/etc/localtime"});
    };
    const auto has_rules = [](const boost::json::value& service) {
      const boost::json::object& variables = json_object(service, "environment");
      return variables.contains("VIRTUAL_PATH") || variables.contains("NETWORK_ACCESS") ||
             std::ranges::any_of(json_object(service, "labels"), [](const auto& label) {
               return label.key().starts_with("caddy") && mentions(label.key(), {"."}) &&
                      !label.key().ends_with(".reverse_proxy") && !label.key().ends_with(".tls");
             });
    };
    const bool is_plain =
        !routed.empty() && !mentions(routed, {","}) && other_users(has_rules).empty() &&
        !proxy.get_object().contains("build") && json_items(proxy, "configs").empty() &&
        std::ranges::none_of(json_items(proxy, "volumes"), is_configuration) &&
        !mentions(ascii_lower(settings), {"middleware", "auth", "whitelist", "path(", "pathprefix", "pathregexp",
                                          "clientip", "&&", "tls.options", "providers.file", "providers_file"});
    if (is_plain) return explain(true, fmt::format("left out, because the gateway ends TLS and leads to {}", routed));
    explain(
        false,
        fmt::format("left out, because it finds its routes through Docker's socket. The gateway leads to one service "
                    "for each port, without this proxy's paths, logins and allow lists. To keep those, give a proxy "
                    "a configuration file{}{}",
                    routed.empty() ? "" : " for ", routed));
  }

  void remove_socket(const boost::json::value& service) {
    explain(false,
            "it runs without Docker's socket, so whatever it does with containers fails. 'scale: 0' leaves it out");
    lines_ += "    # This list replaces the project's, so repeat later changes here.\n";
    std::string kept;
    for (boost::json::value mount : json_items(service, "volumes")) {
      if (is_socket_mount(mount)) continue;
      if (json_string(mount, "type") == "bind")
        mount.get_object()["source"] = shown_host_path(json_string(mount, "source"), project_);
      kept += "\n      - " + override_value(mount);
    }
    lines_ += fmt::format("    volumes: !override{}\n", kept.empty() ? " []" : kept);
  }

  void remove_udp(const boost::json::value& service) {
    std::set<std::uint64_t> tcp, others;
    for (const auto& port : json_items(service, "ports"))
      (is_among(json_string(port, "protocol"), {"", "tcp"}) ? tcp : others).insert(json_number(port, "target"));
    if (others.empty()) return;
    const std::string ports = others.size() > 4 ? fmt::format("{} to {}", *others.begin(), *others.rbegin())
                                                : fmt::format("{}", fmt::join(others, ", "));
    const bool is_http3 = std::ranges::all_of(
        others, [&tcp](std::uint64_t port) { return tcp.contains(port) && (port == 443 || port == 8443); });
    explain(is_http3,
            fmt::format("UDP at port {} is left out, {}", ports,
                        is_http3 ? "and browsers use TCP in place of HTTP/3. Calls through it do not work"
                                 : "because only TCP can be published. What needs it, such as calls, does not work"));
    out_.drops_udp = true;
    lines_ += fmt::format("    ports: !override [{}]\n", fmt::join(tcp, ", "));
  }

  /// The settings and mounted files that have the address.
  std::set<std::string> uses_of(const std::string& address) const {
    std::set<std::string> out;
    for (const auto& each : services_) {
      for (const auto& setting : json_object(json_member(project_.model, "services"), each.first)) {
        if (setting.key() != "networks" && has_address(boost::json::serialize(setting.value()), address))
          out.insert(fmt::format("'{}' of {}", std::string(setting.key()), each.first));
      }
    }
    for (const sealed::ContainerSpec& each : release_.spec.containers) {
      for (const auto& [path, file] : each.files) {
        const auto secret = release_.secret_values.find(file.kind == sealed::FileSpec::Kind::secret ? file.data : "");
        if (has_address(secret == release_.secret_values.end() ? file.data : secret->second, address))
          out.insert(fmt::format("{} of {}", path, each.name));
      }
    }
    return out;
  }

  void remove_addresses(const boost::json::value& service) {
    std::string networks;
    for (const auto& network : json_object(service, "networks")) {
      std::string resets;
      for (const char* key : {"ipv4_address", "ipv6_address"}) {
        const std::string address = json_string(network.value(), key);
        if (address.empty()) continue;
        const std::set<std::string> uses = uses_of(address);
        explain(uses.empty(), uses.empty()
                                  ? fmt::format("the fixed address {} is left out, because no setting uses it", address)
                                  : fmt::format("the fixed address {} is left out. Write '{}' in its place in {}",
                                                address, name_, fmt::join(uses, ", ")));
        resets += fmt::format("        {}: !reset null\n", key);
      }
      if (!resets.empty())
        networks += fmt::format("      {}:\n{}", override_value(boost::json::string(network.key())), resets);
    }
    if (!networks.empty()) lines_ += "    networks:\n" + networks;
  }

  const ComposeProject& project_;
  const ComposeRelease& release_;
  const std::map<std::string, boost::json::value> services_;
  std::string name_, lines_;  ///< of the service that is being drafted
  ComposeOverride out_;
};

}  // namespace

ComposeOverride draft_override(const ComposeProject& project, const ComposeRelease& release) {
  return OverrideDrafter(project, release).draft();
}

}  // namespace holdfast::workload
