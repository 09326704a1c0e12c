#include "workload/client/compose/compose_port.h"

#include <fmt/format.h>

#include "base/json_access.h"

namespace holdfast::workload {
namespace {

/// How much each way to name a port says about it.
constexpr int kPortInRoute = 100, kPortPublished = 80, kPortExposed = 25, kPortChecked = 24, kPortInVariable = 22,
              kPortInImage = 20;

using PortWeights = std::map<std::uint64_t, int>;

std::uint64_t leading_port(const std::string& text) {
  const std::uint64_t port = std::strtoul(text.c_str(), nullptr, 10);
  return port > 65535 || text.ends_with("udp") ? 0 : port;
}

bool is_other_protocol(std::uint64_t port) {
  static const std::set<std::uint64_t> not_http{0,    21,   22,   25,   53,   110,  143,  389,  443,   465,   587,
                                                636,  993,  995,  1025, 1433, 1935, 2222, 3306, 5432,  5672,  6379,
                                                6432, 7700, 8443, 9042, 9092, 9200, 9300, 9443, 11211, 15672, 27017};
  return not_http.contains(port);
}

/// The port at which the health check connects to its own container; 0 if it names none.
std::uint64_t checked_port(const sealed::ContainerSpec& container) {
  std::string text = fmt::format("{} ", fmt::join(container.health.command, " "));
  for (const auto& [name, value] : container.environment) {
    if (name.ends_with("PORT"))
      text = replace_every(replace_every(text, fmt::format("${{{}}}", name), value), fmt::format("${}", name), value);
  }
  for (const std::string& host : std::vector<std::string>{"localhost", "127.0.0.1", "0.0.0.0", "[::1]", "$(hostname)",
                                                          "$HOSTNAME", "://" + container.name}) {
    const std::size_t at = text.find(host);
    if (at == std::string::npos) continue;
    const std::string rest = text.substr(at + host.size());
    const bool is_url = text.substr(0, at + host.size()).ends_with("http://" + replace_every(host, "://", ""));
    if (is_url && rest.find_first_of("/ \"'") == 0) return 80;
    if (rest.find_first_of(":/ ") == 0) return leading_port(rest.substr(1));
  }
  return 0;
}

PortWeights routed_ports(const boost::json::value& service) {
  PortWeights out;
  if (!is_routed_service(service)) return out;
  for (const auto& label : json_object(service, "labels")) {
    const std::string key(label.key()), value = json_string(label.value());
    if (key.starts_with("traefik.") && key.ends_with(".port") &&
        !mentions(key, {"traefik.tcp.", "traefik.udp.", "healthcheck"}))
      out[leading_port(value)] = kPortInRoute;
    // Caddy's form is "{{upstreams http 8080}}".
    if (key.starts_with("caddy") && mentions(value, {"upstreams"}))
      out[leading_port(value.substr(std::min(value.find_first_of("0123456789"), value.size())))] = kPortInRoute;
  }
  out[leading_port(json_string(json_member(service, "environment"), "VIRTUAL_PORT"))] = kPortInRoute;
  std::erase_if(out, [](const auto& each) { return each.first == 0 || each.first == 443; });
  return out;
}

/// The score is the weight of the service's best port.
WebPortGuess best_port_of(const boost::json::value& service, const sealed::ContainerSpec& container,
                          const boost::json::value& image) {
  PortWeights weights = routed_ports(service);
  const auto add = [&weights](std::uint64_t port, int weight) {
    if (!is_other_protocol(port)) weights[port] = std::max(weights[port], weight);
  };
  for (const auto& port : json_items(service, "ports")) add(json_number(port, "target"), kPortPublished);
  for (const auto& port : json_items(service, "expose")) add(leading_port(json_string(port)), kPortExposed);
  for (const auto& port : json_object(image, "ExposedPorts")) add(leading_port(port.key()), kPortInImage);
  add(leading_port(json_string(json_member(service, "environment"), "PORT")), kPortInVariable);
  const std::uint64_t checked = checked_port(container);
  const bool is_confirmed = weights.contains(checked);
  add(checked, kPortChecked);
  WebPortGuess out{0, container.name};
  int best = 0;
  for (const auto& [port, weight] : weights) {
    const int score = weight + (port == 80 ? 3 : 0) + (port == 3000 || port == 8000 || port == 8080 ? 1 : 0);
    const int preference = score + (is_confirmed && port == checked ? 10 : 0);
    if (preference > best) out = {score, container.name, port};
    best = std::max(best, preference);
  }
  return out;
}

}  // namespace

bool is_routed_service(const boost::json::value& service) {
  const boost::json::object& labels = json_object(service, "labels");
  const auto is_route = [](const auto& label) {
    return label.key().starts_with("caddy") ||
           (label.key().starts_with("traefik.") && (label.key().ends_with(".rule") || label.key().ends_with(".port")));
  };
  return (json_string(labels, "traefik.enable") != "false" && std::ranges::any_of(labels, is_route)) ||
         json_object(service, "environment").contains("VIRTUAL_HOST");
}

WebPortGuess guess_web_port(const ComposeProject& project, const ComposeRelease& release) {
  WebPortGuess best;
  int best_rank = -1;
  for (const sealed::ContainerSpec& each : release.spec.containers) {
    const boost::json::value& service = json_member(json_member(project.model, "services"), each.name);
    const std::string names = each.name + " " + repository_and_tag(json_string(service, "image")).first;
    const bool is_tool = mentions(names, {"minio", "adminer", "pgadmin", "myadmin", "mailhog", "mailpit", "maildev",
                                          "clickhouse", "prometheus", "exporter", "postgres", "mysql", "redis"});
    const int rank = (mentions(names, {"nginx", "caddy", "proxy", "traefik"}) ? 8 : 0) +
                     (mentions(each.name, {"web", "app", "front"}) ? 2 : 0) +
                     (json_object(service, "depends_on").empty() ? 0 : 4);
    if (best.score == 0 && rank > best_rank) best.service = each.name;
    best_rank = std::max(best_rank, rank);
    WebPortGuess own = best_port_of(service, each, release.images.at(each.name).config);
    if (own.score == 0) continue;
    if (is_routed_service(service)) {
      // The route without a path leads to the front page.
      const bool has_path = mentions(replace_every(json_display(service, "labels"), "PathPrefix(`/`)", ""), {"Path"});
      own.score = kPortInRoute + (has_path ? 0 : 10);
    }
    own.score = is_tool ? 1 + (own.port == 80 ? 3 : 0) : own.score + rank;
    if (own.score > best.score) best = own;
  }
  return best;
}

}  // namespace holdfast::workload
