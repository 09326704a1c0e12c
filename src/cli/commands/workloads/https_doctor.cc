#include "cli/commands/workloads/https_doctor.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <set>

#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/workloads/workload.h"
#include "workdir/config/config.h"
#include "workload/client/server_control.h"

namespace holdfast::cli {
namespace {

boost::json::object https_row(const char* check, const char* grade, const std::string& found,
                              std::string_view fix = {}) {
  boost::json::object out{{"check", check}, {"grade", grade}, {"found", to_plain(found)}};
  if (!fix.empty()) out["mend"] = fix;
  return out;
}

boost::json::object grade_https_host(const https_check::HostResult& result) {
  using https_check::Outcome;
  switch (result.outcome) {
    case Outcome::enforced:
      if (result.is_app_down) {
        return https_row("https headers", "warn", result.text + " The app behind it is unavailable.",
                         "check 'holdfast workload list', and run this again when the app responds");
      }
      return https_row("https headers", "ok", result.text);
    case Outcome::report_only:
      return https_row("https headers", "warn", result.text, "adopt a version of the agreement without 'report-only'");
    case Outcome::closed:
      return https_row("https headers", "warn", result.text, "run this again when the port is open");
    case Outcome::unknown:
      return https_row(
          "https headers", "BAD", result.text,
          "check that the workload runs; for another address than the host's port 443, add --connect ADDRESS:PORT");
    case Outcome::bad_certificate:
      return https_row("https certificate", "BAD", result.text,
                       "give the gateway a current certificate for this host, with its chain; for a private authority, "
                       "add --https-ca FILE");
    case Outcome::bad_headers:
      break;
  }
  return https_row("https headers", "BAD", result.text,
                   "make sure that this host leads to the gateway, and that no proxy in front of it changes headers");
}

}  // namespace

CLI::Option* add_https_check_flags(CLI::App& command, HttpsCheckFlags& flags) {
  CLI::Option* const https = command.add_flag("--https", flags.is_wanted,
                                              "Check the headers and certificates of HTTPS ports from this machine");
  command
      .add_option("--connect", flags.connect,
                  "Reach a host or port at [NAME=]ADDRESS:PORT instead of the host's port 443; repeatable")
      ->allow_extra_args(false)
      ->needs(https);
  command
      .add_option("--https-ca", flags.ca_file, "CA certificate of the HTTPS ports (default: the system trust store)")
      ->needs(https);
  return https;
}

Result<https_check::Access> https_access(const HttpsCheckFlags& flags) {
  HF_CHECK(fetch::require_authority(flags.ca_file));
  https_check::Access out{flags.ca_file, {}};
  for (const std::string& each : flags.connect) {
    const std::size_t equals = each.find('=');
    const std::string name = equals == std::string::npos ? "" : each.substr(0, equals),
                      address = each.substr(equals + 1);
    const auto endpoint = server::Endpoint::parse(address);
    if (!endpoint || endpoint->port == 0 || !out.addresses.emplace(name, address).second)
      return fail(Code::invalid, "cli.usage", "--connect",
                  "expected one [NAME=]ADDRESS:PORT for each name, such as git.example=192.0.2.7:8443");
  }
  return out;
}

/// Reads a listed port's `https`, and leaves out the origins that are closed.
static agreement::BrowserPolicy listed_browser_policy(const boost::json::value& https) {
  const auto texts = [&https](std::string_view name) {
    std::vector<std::string> out;
    for (const boost::json::value& each : json_items(https, name)) out.push_back(json_string(each));
    return out;
  };
  const auto is_set = [&https](std::string_view name) { return json_member(https, name) == true; };
  agreement::BrowserPolicy out{texts("hosts"),         {},
                               is_set("report_only"),  is_set("isolated"),
                               texts("app_redirects"), texts("staff_paths"),
                               is_set("staff"),        is_set("external_links")};
  for (const boost::json::value& each : json_items(https, "origins")) {
    if (json_member(each, "open") == true) out.origins.push_back(json_text(each, "origin"));
  }
  return out;
}

Result<boost::json::array> examine_https_ports(const ClientOptions& options, const std::string& name,
                                               const HttpsCheckFlags& flags) {
  HF_TRY(const https_check::Access access, https_access(flags));
  HF_TRY(Client client, Client::create(options));
  HF_TRY(const auto all, workload::parse_response(client.call("GET", "/v1/workloads")));
  HF_TRY(const auto listed, workload::find_listed_workload(all, name));
  std::vector<https_check::Port> ports;
  std::set<std::string> names{""};
  for (const boost::json::value& each : json_items(listed, "ports")) {
    const boost::json::value& https = json_member(each, "https");
    if (!https.is_object()) continue;
    ports.push_back({name, json_text(each, "name"), listed_browser_policy(https), json_member(each, "open") == true});
    names.insert(ports.back().name);
    names.insert(ports.back().policy.hosts.begin(), ports.back().policy.hosts.end());
  }
  if (ports.empty())
    return fail(Code::invalid, "cli.usage", "--https", "the agreement in force gives this workload no HTTPS port");
  for (const auto& each : access.addresses) {
    if (!names.contains(each.first))
      return fail(Code::invalid, "cli.usage", "--connect",
                  fmt::format("this workload has no HTTPS port or host '{}'", to_plain(each.first)));
  }
  boost::json::array out;
  for (const https_check::HostResult& result : https_check::check_ports(ports, access)) {
    out.push_back(grade_https_host(result));
    if (result.certificate_expiry == 0) continue;
    const bool is_due = SystemClock().now() >= result.renewal_due;
    out.push_back(https_row("https certificate", is_due ? "warn" : "ok",
                            fmt::format("{} is certified until {}.", result.id.substr(result.id.rfind('/') + 1),
                                        to_rfc3339(result.certificate_expiry).substr(0, 10)),
                            is_due ? "check that its renewal works" : ""));
  }
  return out;
}

}  // namespace holdfast::cli
