#include "workload/client/server_control.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/plain.h"
#include "workload/gateway/server_link.h"

namespace holdfast::workload {
namespace {

/// The gateway's lease is shorter, so a server that hangs opens nothing meanwhile.
constexpr std::chrono::seconds kControlTimeout{10}, kControlConnectTimeout{2};

template <class Texts>
Texts parse_texts(const boost::json::value& object, std::string_view name) {
  Texts out;
  for (const boost::json::value& each : json_items(object, name)) {
    if (each.is_string()) out.insert(out.end(), std::string(each.get_string()));
  }
  return out;
}

/// The server hides a port's state from earlier gateways, one level deeper for each group of terms that they lack.
const boost::json::value& innermost_state(const boost::json::value& endpoint) {
  const boost::json::value* out = &endpoint;
  for (const char* inner : {"https", "state", "staff"}) {
    if (!json_member(*out, inner).is_object()) break;
    out = &json_member(*out, inner);
  }
  return *out;
}

Policy::Entry parse_endpoint(const boost::json::value& endpoint) {
  using Protocol = agreement::Destination::Protocol;
  Policy::Entry out;
  EndpointRule& rule = out.rule;
  rule.name = json_text(endpoint, "name");
  rule.host = json_text(endpoint, "host");
  rule.port = static_cast<std::uint16_t>(json_number(endpoint, "port"));
  rule.party = json_text(endpoint, rule.host.empty() ? "to" : "party");
  rule.limit = json_text(endpoint, "limit");
  rule.limit_bytes = json_number(endpoint, "limit_bytes");
  rule.proxy_protocol = json_member(endpoint, "proxy_protocol") == true;
  for (const boost::json::value& range : json_items(endpoint, "from")) {
    rule.from.emplace_back(range.is_string() ? std::string_view(range.get_string()) : "");
  }
  const std::string protocol = json_text(endpoint, "protocol");
  rule.protocol = protocol == "tls" ? Protocol::tls : protocol == "smtp" ? Protocol::smtp : Protocol::tcp;
  if (!rule.host.empty() && protocol != to_string(rule.protocol))
    out.closed = "this gateway does not know its protocol";
  const boost::json::value& https = json_member(endpoint, "https");
  rule.is_https = https.is_object();
  if (rule.is_https) out.browser = parse_browser_policy(https);
  const boost::json::value& state = innermost_state(endpoint);
  out.staff = {parse_texts<std::set<std::string>>(endpoint, "links"),
               parse_texts<std::set<std::string>>(endpoint, "sessions")};
  if (json_member(state, "open") != true) out.closed = json_text(state, "closed") + ".";
  return out;
}

OutputRequest parse_read(const boost::json::value& read) {
  OutputRequest out{json_text(read, "id"), json_text(read, "pod"), json_text(read, "container"),
                    json_number(read, "lines"), json_member(read, "previous") == true};
  if (const boost::json::value& canary = json_member(read, "canary"); canary.is_object()) {
    out.canary = {json_text(canary, "address"), json_text(canary, "token"),
                  static_cast<std::uint16_t>(json_number(canary, "port"))};
  }
  return out;
}

SnapshotDemand parse_snapshot_demand(std::string_view word) {
  using enum SnapshotDemand;
  if (word == "final" || word == "frozen") return word == "final" ? final : frozen;
  if (word == "due" || word == "none") return word == "due" ? due : none;
  return word == "test" ? test : off;
}

Result<boost::json::value> parse_body_or_problem(const Result<fetch::Response>& response) {
  if (response && !response->ok()) return tl::unexpected<Error>(error_of(*response));
  return parse_response(response);
}

}  // namespace

agreement::BrowserPolicy parse_browser_policy(const boost::json::value& https) {
  agreement::BrowserPolicy out;
  out.hosts = parse_texts<std::vector<std::string>>(https, "hosts");
  for (const boost::json::value& each : json_items(https, "origins")) {
    if (json_member(each, "open") == true) out.origins.push_back(json_text(each, "origin"));
  }
  out.app_redirects = parse_texts<std::vector<std::string>>(https, "app_redirects");
  out.staff_paths = parse_texts<std::vector<std::string>>(https, "staff_paths");
  out.is_staff = json_member(https, "staff") == true;
  out.has_external_links = json_member(https, "external_links") == true;
  out.is_isolated = json_member(https, "isolated") == true;
  out.is_report_only = json_member(https, "report_only") == true;
  return out;
}

ServerControl::ServerControl(Settings settings)
    : settings_(std::move(settings)),
      snapshots_(settings_.http, settings_.server + "/v1/workloads/" + settings_.workload, instance_) {
  settings_.http.timeout = kControlTimeout;
  settings_.http.connect_timeout = kControlConnectTimeout;
}

Result<fetch::Response> ServerControl::exchange(const char* method, const std::string& path,
                                                const boost::json::object& body) {
  std::unique_lock lock(mutex_);
  if (idle_.empty()) idle_.emplace_back(settings_.http);
  fetch::HttpClient client = std::move(idle_.back());
  idle_.pop_back();
  lock.unlock();
  fetch::Request request{method, settings_.server + path, {}, {}};
  if (!body.empty()) {
    request.headers.push_back(json_body_headers().front());
    request.body = boost::json::serialize(body);
  }
  Result<fetch::Response> response = client.send(request);
  lock.lock();
  idle_.push_back(std::move(client));
  return response;
}

Result<boost::json::value> ServerControl::send(const char* method, const std::string& path,
                                               const boost::json::object& body) {
  return parse_body_or_problem(exchange(method, path, body));
}

Result<void> ServerControl::check_runs_on(const boost::json::value& described) const {
  if ((json_string(described, "runs_on") == "kubernetes") == settings_.is_cluster) return {};
  return fail(Code::refused, "workload.runtime", settings_.workload,
              settings_.is_cluster
                  ? "the agreement lacks 'runs-on: kubernetes' for this workload, so run it without --kubeconfig"
                  : "the agreement runs this workload on Kubernetes; pass --kubeconfig, --network and --registry");
}

Result<std::string> ServerControl::fetch_manifests(const std::string& hash) {
  HF_TRY(fetch::Response response,
         exchange("GET", fmt::format("/v1/workloads/{}/manifests/{}", settings_.workload, hash), {}));
  if (!response.ok()) return tl::unexpected<Error>(error_of(response));
  return std::move(response.body);
}

Result<void> ServerControl::deliver(const std::string& read, const Result<std::string>& output) {
  std::string text = output ? *output : output.error().what;
  if (text.size() > kOutputBytesMax) text.replace(0, text.size() - kOutputBytesMax, "[only the last 1 MiB follows]\n");
  HF_CHECK(send("PUT", fmt::format("/v1/workloads/{}/output/{}", settings_.workload, read),
                {{"output", to_plain(text, "\n\t")}, {"failed", !output}}));
  return {};
}

std::string ServerControl::instance_path() const {
  return fmt::format("/v1/workloads/{}/instances/{}", settings_.workload, instance_.load());
}

Result<sealed::ModuleStatement> ServerControl::fetch_statement(boost::json::value& listed) {
  HF_TRY(const auto all, list_workloads());
  HF_TRY(listed, find_listed_workload(all, settings_.workload));
  HF_CHECK(check_runs_on(listed));
  const boost::json::value& release = json_member(listed, "release");
  if (!release.is_object()) {
    return fail(Code::refused, "workload.release", settings_.workload,
                "no release of this workload is in force: none was released, or it was withdrawn. Next: 'holdfast "
                "workload submit', then 'show', 'sign' and 'release'; 'holdfast workload list' shows whether a release "
                "is waiting for signatures");
  }
  return fetch_statement_of(release);
}

Result<sealed::ModuleStatement> ServerControl::fetch_statement_of(const boost::json::value& release) {
  HF_TRY(const auto document, send("GET", "/log/statement/" + json_text(release, "statement")));
  HF_TRY(const auto envelope, sealed::Envelope::parse(boost::json::serialize(document)));
  HF_TRY(sealed::ModuleStatement out, sealed::parse_statement(envelope.payload));
  if (out.workload && out.workload->settings) {
    HF_TRY(const std::string settings, fetch_manifests(json_text(release, "hash")));
    HF_CHECK(sealed::reveal_settings(out, settings));
  }
  if (out.workload && to_hex(out.module.view()) == json_text(release, "hash")) return out;
  return fail(Code::refused, "workload.release", settings_.workload, "the release in force is not this workload's");
}

Result<sealed::ModuleStatement> ServerControl::fetch_release() {
  HF_TRY(release_, fetch_statement(listed_));
  return release_;
}

Result<void> ServerControl::start_early() {
  boost::json::value listed;
  HF_TRY(const sealed::ModuleStatement release, fetch_statement(listed));
  return log_start(release);
}

Result<void> ServerControl::log_start(const sealed::ModuleStatement& release) {
  boost::json::array images;
  for (const Hash& image : release.workload.value_or(sealed::WorkloadSpec{}).images()) {
    images.emplace_back(sealed::image_digest_text(image));
  }
  HF_TRY(const auto response, send("POST", "/v1/workloads/" + settings_.workload + "/instances",
                                   {{"version", release.version},
                                    {"hash", to_hex(release.module.view())},
                                    {"images", std::move(images)},
                                    {"machine", settings_.machine}}));
  instance_ = json_number(response, "receipt");
  return {};
}

Result<void> ServerControl::check_command_logged(std::uint64_t entry, const Hash& digest) {
  const auto logged = send("GET", fmt::format("/v1/entries/{}", entry));
  if (logged && json_text(*logged, "kind") == "workload.accessed" && json_text(*logged, "operation") == "exec" &&
      json_text(*logged, "workload") == settings_.workload && json_text(*logged, "machine") == settings_.machine &&
      json_text(*logged, "digest") == to_base64url(digest.view())) {
    return {};
  }
  return fail(Code::conflict, "workload.exec", "",
              "the gateway does not find the command in its server's log, so it was not run: " +
                  (logged ? "check --dir or --server" : logged.error().text()));
}

void ServerControl::set_prepared(std::string prepared) {
  const std::lock_guard lock(mutex_);
  prepared_ = std::move(prepared);
}

bool ServerControl::is_serving(const std::string& hash) {
  const std::lock_guard lock(mutex_);
  return !serving_.empty() && serving_ == hash;
}

std::string ServerControl::release_parameters(const InstanceState& state) {
  const std::string serving = to_hex(state.serving.view());
  std::string out = "&serving=" + serving;
  if (!state.outcome.empty()) out.append("&outcome=").append(state.outcome);
  if (state.unstartable) out += "&unstartable=" + to_hex(state.unstartable->view());
  const std::lock_guard lock(mutex_);
  serving_ = serving;
  return prepared_.empty() ? out : out + "&prepared=" + prepared_;
}

Result<Policy> ServerControl::policy(const std::string& seen, const InstanceState& state) {
  const std::string path = instance_path() + "?machine=" + settings_.machine + (seen.empty() ? "" : "&seen=" + seen);
  std::vector<std::string> states;
  states.reserve(state.containers.size());
  for (const auto& each : state.containers)
    states.push_back(fmt::format("{}:{}:{}", each.name, each.state, each.restarts));
  const std::string with_state = fmt::format("{}&grace=true&containers={}{}{}", path, fmt::join(states, ","),
                                             state.rollout.empty() ? "" : "&rollout=", state.rollout);
  const std::string with_release = with_state + release_parameters(state);
  const std::string of_ports = (state.certificates.empty() ? "" : "&certificates=") + state.certificates +
                               (state.staff_ports.empty() ? "" : "&staff_ports=") + state.staff_ports;
  auto sent = send("GET", with_release + of_ports);
  if (!sent && sent.error().slug == "request.query" && !of_ports.empty()) sent = send("GET", with_release);
  knows_serving_ = sent.has_value();
  // A server of an earlier release refuses the parameters that it does not know.
  for (const std::string& shorter : {with_state, path}) {
    if (!sent && sent.error().slug == "request.query") sent = send("GET", shorter);
  }
  HF_TRY(const auto response, std::move(sent));
  HF_CHECK(check_runs_on(response));
  Policy out{json_text(response, "tag"), json_number(response, "agreement"), {}};
  out.answers_all_names = json_text(response, "dns") == "answer-all";
  out.is_superseded = json_member(response, "superseded") == true;
  out.snapshot = parse_snapshot_demand(json_text(response, "snapshot"));
  for (const boost::json::value& each : json_items(response, "reads")) out.reads.push_back(parse_read(each));
  for (const char* kind : {"destinations", "ports"}) {
    for (const boost::json::value& each : json_items(response, kind)) out.endpoints.push_back(parse_endpoint(each));
  }
  return out;
}

Async<Result<Grant>> ServerControl::reserve(ServerLink& server, const ReserveCall& call) {
  const auto asked = std::chrono::steady_clock::now();
  const std::uint64_t instance = instance_;
  const std::string path = instance_path() + (call.connects ? "/connections" : "/reservations");
  const std::string body = boost::json::serialize(
      boost::json::object{{"destination", call.destination}, {"agreement", call.agreement}, {"bytes", call.bytes}});
  auto posted = co_await server.post(path, body);
  if (!posted) co_return tl::unexpected<Error>(std::move(posted).error());
  const auto parsed = parse_body_or_problem(fetch::Response{posted->status, {}, std::move(posted->body)});
  if (!parsed && parsed.error().slug == "workload.release") refused_instance_ = instance;
  if (!parsed) co_return tl::unexpected<Error>(parsed.error());
  const boost::json::value& response = *parsed;
  co_return Grant{json_number(response, "bytes"), static_cast<UnixMillis>(json_number(response, "window_end")),
                  asked + std::chrono::milliseconds(json_number(response, "valid_ms"))};
}

Async<Result<void>> ServerControl::sign_in(ServerLink& server, const SignInCall& call) {
  const std::string path = "/v1/workloads/" + settings_.workload + "/sign-ins";
  const std::string body = boost::json::serialize(boost::json::object{{"link", call.link}, {"session", call.session}});
  auto posted = co_await server.post(path, body);
  if (!posted) co_return tl::unexpected<Error>(std::move(posted).error());
  const auto parsed = parse_body_or_problem(fetch::Response{posted->status, {}, std::move(posted->body)});
  if (!parsed) co_return tl::unexpected<Error>(parsed.error());
  co_return Result<void>();
}

Result<void> ServerControl::report(const Report& report) {
  boost::json::array traffic, blocked;
  for (const auto& [name, totals] : report.traffic) {
    traffic.push_back(boost::json::object{{"name", name},
                                          {"connections", totals.connections},
                                          {"sent_bytes", totals.sent},
                                          {"received_bytes", totals.received},
                                          {"returned_bytes", totals.returned}});
  }
  for (const auto& [attempt, count] : report.blocked) {
    blocked.push_back(boost::json::object{{"attempt", attempt}, {"count", count}});
  }
  HF_CHECK(
      send("POST", instance_path() + "/reports", {{"traffic", std::move(traffic)}, {"blocked", std::move(blocked)}}));
  return {};
}

Result<void> ServerControl::stop() {
  HF_CHECK(send("DELETE", instance_path()));
  return {};
}

}  // namespace holdfast::workload
