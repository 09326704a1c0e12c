#include "workload/manifests/ingress.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/address.h"
#include "base/ascii.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/services.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

/// The routes must fit into the deployer's record, which is a ConfigMap.
constexpr std::size_t kIngressRoutesMax = 500, kIngressPathBytesMax = 255;

/// Empty for a valid path. Paths become part of nginx's configuration, so none of its special characters is allowed.
std::string_view path_problem(const std::string& path) {
  if (path.find_first_of("()[]{}|*?^$\\") != std::string::npos)
    return "regular expressions are not supported; list each path with the type Prefix or Exact";
  if (!path.starts_with('/') || path.size() > kIngressPathBytesMax ||
      path.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/._~-@:+,=!&") !=
          std::string::npos)
    return "expected '/' and then at most 254 letters, digits and characters of /._~-@:+,=!&";
  const std::string closed = path.ends_with('/') ? path : path + "/";
  for (const char* segment : {"//", "/./", "/../"}) {
    if (closed.find(segment) != std::string::npos) return "a segment must not be empty, '.' or '..'";
  }
  return "";
}

/// The prefix that a regular expression such as "/api(/|$)(.*)" stands for. Any other path is unchanged.
std::string without_catch_all(const std::string& path) {
  if (path == "/?(.*)") return "/";
  for (const std::string_view end : {"(/|$)(.*)", "(/|$)", "/(.*)", "/.*"}) {
    if (path.ends_with(end)) return path.substr(0, path.size() - end.size()) + "/";
  }
  return path;
}

/// A controller's snippet has the word in its value.
bool has_rewrite(const json::value& ingress) {
  return json::serialize(field_at(ingress, "metadata.annotations")).find("rewrite") != std::string::npos;
}

/// True for an annotation with which a controller limits who reaches a route: by a password, a client certificate, an
/// address list or a firewall. A snippet of its configuration has the directive in its value.
bool is_access_control(const std::string& key, const std::string& value) {
  const auto has_any = [](const std::string& text, std::initializer_list<std::string_view> words) {
    return std::ranges::any_of(words, [&text](std::string_view word) { return text.find(word) != std::string::npos; });
  };
  const std::string name = ascii_lower(key.substr(key.rfind('/') + 1));
  if (has_any(name, {"snippet"}))
    return has_any(value, {"auth_", "deny", "allow ", "satisfy", "return 40", "internal"});
  if (name == "scheme") return value == "internal";
  if (name.find("author") != std::string::npos && name.find("authoriz") == std::string::npos) return false;
  return has_any(name, {"auth", "whitelist", "allowlist", "allow-list", "denylist", "deny-list", "blacklist",
                        "source-range", "inbound-cidrs", "security-groups", "satisfy", "jwt", "oidc", "middlewares",
                        "plugins", "waf", "modsecurity", "private-ip"});
}

class IngressReader {
 public:
  explicit IngressReader(const json::array& objects) : objects_(objects) {}

  void read(const json::value& ingress) {
    name_ = kind_and_name(ingress);
    has_rewrite_ = has_rewrite(ingress);
    const json::value& spec = json_member(ingress, "spec");
    std::optional<IngressRoute> fallback;
    if (const json::value& backend = json_member(spec, "defaultBackend"); !backend.is_null()) {
      fallback = resolve({name_}, "spec.defaultBackend", backend);
    }
    if (fallback && json_items(spec, "rules").empty()) add(*fallback, "spec.defaultBackend");
    if (fallback) fallbacks_.push_back(*fallback);
    visit_fields(ingress, "spec.rules.*", [&](const std::string& field, const json::value& rule) {
      const std::string host = json_string(rule, "host");
      if (!host.empty() && !is_host_name(host.substr(host.starts_with("*.") ? 2 : 0)))
        return refuse(field + ".host", "expected a DNS name in lower case without a port; it may begin with '*.'");
      if (fallback && has_room(field))
        fallbacks_.push_back({name_, host, "", false, fallback->service, fallback->port});
      visit_fields(
          rule, "http.paths.*", [&](const std::string& at, const json::value& path) { read_path(host, at, path); },
          field);
    });
    note_ignored(ingress);
  }

  /// A default backend serves what no rule matches, so it is added after the rules of all Ingresses.
  Ingresses finish() {
    for (const IngressRoute& each : fallbacks_) {
      if (!find(each)) out_.routes.push_back(each);
    }
    return std::move(out_);
  }

 private:
  void refuse(const std::string& field, std::string_view why) {
    out_.problems[name_].push_back({field, std::string(why)});
  }

  bool has_room(const std::string& field) {
    if (++count_ == kIngressRoutesMax + 1) refuse(field, "a release can have at most 500 paths");
    return count_ <= kIngressRoutesMax;
  }

  const IngressRoute* find(const IngressRoute& route) const {
    const auto found = std::ranges::find_if(out_.routes, [&route](const IngressRoute& each) {
      return each.host == route.host && each.path == route.path && each.is_exact == route.is_exact;
    });
    return found == out_.routes.end() ? nullptr : &*found;
  }

  void add(const IngressRoute& route, const std::string& field) {
    const IngressRoute* const same = find(route);
    if (!same) return out_.routes.push_back(route);
    if (same->service == route.service && same->port == route.port) return;
    refuse(field, fmt::format("{} sends the same requests to {}:{}; remove one of the two", same->ingress,
                              same->service, same->port));
  }

  std::optional<IngressRoute> resolve(IngressRoute route, const std::string& field, const json::value& backend) {
    if (!has_room(field)) return std::nullopt;
    route.service = json_string(field_at(backend, "service.name"));
    const json::value& name = field_at(backend, "service.port.name");
    const json::value& number = field_at(backend, "service.port.number");
    if (route.service.empty() || json_string(name).empty() != number.is_number()) {
      refuse(field, "expected 'service' with a 'name', and with a 'port' that has either a 'number' or a 'name'");
      return std::nullopt;
    }
    const json::value& port = number.is_number() ? number : name;
    route.port = find_service_port(find_object(objects_, "Service/" + route.service), port);
    if (route.port != 0) return route;
    refuse(field, fmt::format("the release has no Service/{} with the TCP port {}; it has [{}]", route.service,
                              json::serialize(port), list_service_ports(objects_)));
    return std::nullopt;
  }

  void read_path(const std::string& host, const std::string& field, const json::value& entry) {
    const std::string type = json_string(entry, "pathType");
    std::string path = json_string(entry, "path");
    if (const std::string prefix = without_catch_all(path); type != "Exact" && prefix != path) {
      if (has_rewrite_) {
        return refuse(
            field + ".path",
            "rewrites are not supported; have the app serve the whole path, and remove the rewrite annotation");
      }
      path = prefix;
    }
    if (!is_among(type, "Exact Prefix")) {
      // Cloud load balancers write a prefix as "/static/*".
      if (path.ends_with("/*")) path.pop_back();
      if (path.empty()) path = "/";
    }
    if (const std::string_view why = path_problem(path); !why.empty()) return refuse(field + ".path", why);
    if (type != "Exact" && path.size() > 1 && path.ends_with('/')) path.pop_back();
    const auto route = resolve({name_, host, path, type == "Exact"}, field + ".backend", json_member(entry, "backend"));
    if (route) add(*route, field);
  }

  void note_ignored(const json::value& ingress) {
    std::vector<std::string> annotations;
    for (const auto& each : json_object(json_member(ingress, "metadata"), "annotations")) {
      annotations.push_back(to_plain(each.key()));
      if (is_access_control(annotations.back(), json_string(each.value())))
        out_.access_controls.push_back(fmt::format("{}: {}", name_, annotations.back()));
    }
    if (!annotations.empty()) {
      out_.warnings.push_back(
          fmt::format("{}: these annotations have no effect, so the app itself must do any rewriting: {}", name_,
                      fmt::join(annotations, ", ")));
    }
    if (!json_items(json_member(ingress, "spec"), "tls").empty())
      out_.warnings.push_back(name_ + ": spec.tls has no effect, because the trustee provides the certificate");
    if (!json_string(field_at(ingress, "spec.ingressClassName")).empty())
      out_.warnings.push_back(name_ + ": spec.ingressClassName has no effect, because HTTPS ports serve every class");
  }

  const json::array& objects_;
  std::string name_;
  bool has_rewrite_ = false;
  std::vector<IngressRoute> fallbacks_;
  std::size_t count_ = 0;
  Ingresses out_;
};

}  // namespace

bool IngressRoute::matches(const std::string& name) const {
  const std::size_t dot = name.find('.');
  return host.empty() || host == name || (dot != std::string::npos && host == fmt::format("*{}", name.substr(dot)));
}

Ingresses read_ingresses(const json::array& objects) {
  IngressReader reader(objects);
  for (const json::value& each : objects) {
    if (json_string(each, "kind") == "Ingress") reader.read(each);
  }
  return reader.finish();
}

}  // namespace holdfast::workload
