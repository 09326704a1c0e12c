#include "workload/client/server_control.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/plain.h"
#include "base/protocol.h"
#include "workload/gateway/server_link.h"

namespace holdfast::workload {
namespace {

/// The gateway's lease is shorter, so a server that hangs opens nothing meanwhile.
constexpr std::chrono::seconds kControlTimeout{10}, kControlConnectTimeout{2};

template <class Message>
Result<Message> decode_posted(Result<ServerLink::Response> posted) {
  HF_CHECK(posted);
  return decode_response<Message>(fetch::Response{posted->status, {}, std::move(posted->body)});
}

}  // namespace

ServerControl::ServerControl(Settings settings)
    : settings_(std::move(settings)),
      snapshots_(settings_.http, settings_.server + "/v1/workloads/" + settings_.workload, instance_) {
  settings_.http.timeout = kControlTimeout;
  settings_.http.connect_timeout = kControlConnectTimeout;
}

Result<fetch::Response> ServerControl::exchange(const char* method, const std::string& path, std::string body) {
  std::unique_lock lock(mutex_);
  if (idle_.empty()) idle_.emplace_back(settings_.http);
  fetch::HttpClient client = std::move(idle_.back());
  idle_.pop_back();
  lock.unlock();
  const fetch::Headers headers = body.empty() ? fetch::Headers() : json_body_headers();
  Result<fetch::Response> response = client.send({method, settings_.server + path, headers, std::move(body)});
  lock.lock();
  idle_.push_back(std::move(client));
  if (response && !response->ok()) return std::unexpected<Error>(error_of(*response));
  return response;
}

Result<boost::json::value> ServerControl::list_workloads() {
  HF_TRY(boost::json::value out, parse_response(exchange("GET", "/v1/workloads")));
  HF_CHECK(check_protocol(json_number(out, "protocol"), kProtocol, "gateway"));
  return out;
}

Result<void> ServerControl::check_runs_on(bool is_cluster) const {
  if (is_cluster == settings_.is_cluster) return {};
  return fail(Code::refused, "workload.runtime", settings_.workload,
              settings_.is_cluster
                  ? "the agreement lacks 'runs-on: kubernetes' for this workload, so run it without --kubeconfig"
                  : "the agreement runs this workload on Kubernetes; pass --kubeconfig, --network and --registry");
}

Result<std::string> ServerControl::fetch_manifests(const std::string& hash) {
  HF_TRY(fetch::Response response,
         exchange("GET", fmt::format("/v1/workloads/{}/manifests/{}", settings_.workload, hash)));
  return std::move(response.body);
}

Result<void> ServerControl::deliver(const std::string& read, const Result<std::string>& output) {
  std::string text = output ? *output : output.error().what;
  if (text.size() > kOutputBytesMax) text.replace(0, text.size() - kOutputBytesMax, "[only the last 1 MiB follows]\n");
  HF_CHECK(exchange("PUT", fmt::format("/v1/workloads/{}/output/{}", settings_.workload, read),
                    protocol::encode(protocol::OutputDelivery{to_plain(text, "\n\t"), !output})));
  return {};
}

std::string ServerControl::instance_path() const {
  return fmt::format("/v1/workloads/{}/instances/{}", settings_.workload, instance_.load());
}

Result<sealed::ModuleStatement> ServerControl::fetch_statement(boost::json::value& listed) {
  HF_TRY(const auto all, list_workloads());
  HF_TRY(listed, find_listed_workload(all, settings_.workload));
  HF_CHECK(check_runs_on(json_string(listed, "runs_on") == "kubernetes"));
  const boost::json::value& release = json_member(listed, "serving");
  if (!release.is_object() && json_member(listed, "release").is_object()) {
    return fail(Code::refused, "workload.release", settings_.workload,
                fmt::format("the release that served is withdrawn, so nothing can take a snapshot and rehearse the new "
                            "one. The trustee can let it start: holdfast workload release {} --unrehearsed",
                            settings_.workload));
  }
  if (!release.is_object()) {
    return fail(Code::refused, "workload.release", settings_.workload,
                "no release of this workload is in force: none was released, or it was withdrawn. Next: 'holdfast "
                "workload submit', then 'show', 'sign' and 'release'; 'holdfast workload list' shows whether a release "
                "is waiting for signatures");
  }
  return fetch_statement_of(release);
}

Result<sealed::ModuleStatement> ServerControl::fetch_statement_of(const boost::json::value& release) {
  HF_TRY(const fetch::Response document, exchange("GET", "/log/statement/" + json_text(release, "statement")));
  HF_TRY(const auto envelope, sealed::Envelope::parse(document.body));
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

Result<sealed::ModuleStatement> ServerControl::fetch_held(std::uint32_t version) {
  HF_TRY(const auto all, list_workloads());
  HF_TRY(const auto listed, find_listed_workload(all, settings_.workload));
  const boost::json::value& release = json_member(listed, "release");
  if (json_number(release, "version") == version) return fetch_statement_of(release);
  return fail(Code::refused, "workload.release", settings_.workload, "another release of this workload is in force");
}

Result<void> ServerControl::start_early() {
  boost::json::value listed;
  HF_TRY(const sealed::ModuleStatement release, fetch_statement(listed));
  return log_start(release);
}

Result<void> ServerControl::log_start(const sealed::ModuleStatement& release) {
  const sealed::WorkloadSpec spec = release.workload.value_or(sealed::WorkloadSpec{});
  protocol::InstanceStart start{release.version, release.module, spec.signed_images(), settings_.machine};
  if (spec.has_mirror()) start.mirror = settings_.program;
  const std::string path = "/v1/workloads/" + settings_.workload + "/instances";
  HF_TRY(const auto logged, decode_response<protocol::Logged>(exchange("POST", path, protocol::encode(start))));
  instance_ = logged.receipt;
  return {};
}

Result<void> ServerControl::check_command_logged(std::uint64_t entry, const Hash& digest) {
  const auto logged = parse_response(exchange("GET", fmt::format("/v1/entries/{}", entry)));
  if (logged && json_text(*logged, "kind") == "workload.accessed" && json_text(*logged, "operation") == "exec" &&
      json_text(*logged, "workload") == settings_.workload && json_text(*logged, "machine") == settings_.machine &&
      json_text(*logged, "digest") == to_base64url(digest.view())) {
    return {};
  }
  return fail(Code::conflict, "workload.exec", "",
              "the gateway does not find the command in its server's log, so it was not run: " +
                  (logged ? "check --dir or --server" : logged.error().text()));
}

void ServerControl::set_prepared(std::map<std::string, protocol::Preparation> prepared) {
  const std::lock_guard lock(mutex_);
  prepared_ = std::move(prepared);
}

bool ServerControl::is_serving(const std::string& hash) {
  const std::lock_guard lock(mutex_);
  return !serving_.empty() && serving_ == hash;
}

Result<Policy> ServerControl::policy(protocol::InstanceState state) {
  state.machine = settings_.machine;
  std::unique_lock lock(mutex_);
  serving_ = to_hex(state.serving.view());
  state.prepared = prepared_;
  lock.unlock();
  HF_TRY(Policy out, decode_response<Policy>(exchange("POST", instance_path() + "/policy", protocol::encode(state))));
  HF_CHECK(check_runs_on(out.is_cluster));
  return out;
}

Async<Result<Grant>> ServerControl::reserve(ServerLink& server, const ReserveCall& call) {
  const auto asked = std::chrono::steady_clock::now();
  const std::uint64_t instance = instance_;
  const std::string path = instance_path() + (call.connects ? "/connections" : "/reservations");
  const std::string body = protocol::encode<protocol::ReserveRequest>(call);
  auto posted = co_await server.post(path, body);
  const auto granted = decode_posted<protocol::Reserved>(std::move(posted));
  if (!granted && granted.error().slug == "workload.release") refused_instance_ = instance;
  HF_CO_CHECK(granted);
  co_return Grant{granted->bytes, granted->window_end, asked + std::chrono::milliseconds(granted->valid_ms)};
}

Async<Result<void>> ServerControl::sign_in(ServerLink& server, const protocol::SignIn& call) {
  const std::string path = "/v1/workloads/" + settings_.workload + "/sign-ins", body = protocol::encode(call);
  auto posted = co_await server.post(path, body);
  HF_CO_CHECK(decode_posted<protocol::Logged>(std::move(posted)));
  co_return Result<void>();
}

Result<void> ServerControl::report(const Report& report) {
  HF_CHECK(exchange("POST", instance_path() + "/reports", protocol::encode(report)));
  return {};
}

Result<void> ServerControl::stop() {
  HF_CHECK(exchange("DELETE", instance_path()));
  return {};
}

}  // namespace holdfast::workload
