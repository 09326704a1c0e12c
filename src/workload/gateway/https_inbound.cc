// Connects an HTTPS port's clients to its nginx. The relay only reads and writes, so Unix sockets serve as Tcp::socket.
#include <fmt/format.h>

#include <boost/asio/write.hpp>
#include <set>

#include "workload/gateway/gateway.h"
#include "workload/gateway/https_port.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kFallbackBufferBytes = 32U << 10;

/// Both ends are inside the sandbox. The bytes are charged when nginx sends them to the client.
Async<void> copy_uncharged(std::shared_ptr<Connection> connection, Tcp::socket& from, Tcp::socket& to) {
  Bytes buffer(kFallbackBufferBytes, '\0');
  while (true) {
    const auto [ended, size] = co_await from.async_read_some(asio::buffer(buffer), kTuple);
    if (ended) break;
    const auto [failed, sent] = co_await asio::async_write(to, asio::buffer(buffer.data(), size), kTuple);
    if (failed) co_return;
  }
  // Neither nginx nor the app expects more after it has closed.
  connection->abort();
}

}  // namespace

Result<void> Gateway::start_https(const std::shared_ptr<Endpoint>& endpoint) {
  if (!nginx_files_) {
    HF_TRY(nginx_files_, PrivateTmpfs::create(options_.nginx_folder, "mode=700,size=64m"));
  }
  HF_TRY(NginxHome home, NginxHome::create(options_.nginx_folder, network_.descriptor()));
  // The endpoint owns the port, and stops it before it leaves `endpoints_`.
  Endpoint& port = *endpoint;
  HttpsPort::Callbacks callbacks;
  callbacks.fill_targets = [this, &port](HttpsSite& site) {
    site.routes = routes_();
    site.port = port.rule.port;
    site.reports_origins = static_cast<bool>(options_.dev.on_blocked);
    if (const std::vector<IpAddress> addresses = targets_(port.rule.name); !addresses.empty())
      site.address = addresses.front();
  };
  callbacks.notify = [this, &port](const std::string& message) {
    options_.notify(fmt::format("port '{}': {}", port.rule.name, message));
  };
  callbacks.on_failure = [this, &port] {
    if (port.closed.empty()) set_closed(port, port.https->failure());
  };
  callbacks.on_refusal = [this, &port](NginxRefusal refusal) {
    count_blocked(refusal == NginxRefusal::redirect ? "redirect " + port.rule.name : "too many connections");
  };
  callbacks.on_origin = [this, &port](std::string_view line) {
    if (options_.dev.on_blocked) options_.dev.on_blocked(fmt::format("{} at {}", line, port.rule.name));
  };
  callbacks.on_fallback = [this, &port](Descriptor socket) {
    if (!has_room(true)) return count_blocked("too many connections");
    auto connection = std::make_shared<Connection>(loop_, endpoints_.at(port.rule.name));
    connection->outside = Tcp::socket(loop_, Tcp::v4(), socket.release());
    start_task(loop_, serve_fallback(std::move(connection)));
  };
  callbacks.on_staff_request = [this, &port](Descriptor socket) {
    if (!has_room(true)) return count_blocked("too many connections");
    start_task(loop_,
               answer_staff_request(endpoints_.at(port.rule.name), Tcp::socket(loop_, Tcp::v4(), socket.release())));
  };
  port.https = std::make_shared<HttpsPort>(loop_, std::move(home), std::move(callbacks));
  port.https->start(options_.certificates, pools_.certificates);
  return {};
}

std::string Gateway::apply_https(const std::shared_ptr<Endpoint>& endpoint, const agreement::BrowserPolicy& policy) {
  if (!endpoint->https) {
    if (const Result<void> started = start_https(endpoint); !started) return started.error().text();
  }
  if (endpoint->https->set_policy(policy)) {
    options_.notify(fmt::format("port '{}' allows fewer sites{} now, so its connections are reset", endpoint->rule.name,
                                policy.staff_paths.empty() ? "" : " or paths"));
    endpoint->abort_connections();
  }
  return endpoint->https->failure();
}

Async<bool> Gateway::connect_nginx(Connection& connection) {
  connection.nginx = connection.endpoint->https->serving();
  Descriptor socket = connection.nginx ? connection.nginx->connect() : Descriptor();
  if (!socket) co_return false;
  connection.inside = Tcp::socket(loop_, Tcp::v4(), socket.release());
  co_return co_await send_proxy_header(connection);
}

/// During an upgrade a request waits here, also one on a connection that was already open.
Async<void> Gateway::serve_fallback(ConnectionPtr connection) {
  const bool is_connected = co_await await_inside(*connection, InsidePeer::app);
  if (!is_connected) co_return;
  boost::system::error_code ignored;
  connection->inside.set_option(Tcp::no_delay(true), ignored);  // NOLINT(bugprone-unused-return-value)
  start_task(loop_, copy_uncharged(connection, connection->inside, connection->outside));
  start_task(loop_, copy_uncharged(connection, connection->outside, connection->inside));
}

Async<void> Gateway::check_sites(std::function<bool(const Policy::Entry&)> is_front_page_broken) {
  // A policy may replace the endpoints during a request.
  for (const auto& [name, port] : std::map(endpoints_)) {
    const std::shared_ptr<HttpsPort> https = port->https;
    if (!https) continue;
    const SiteHealth::Verdict verdict = https->health().verdict(steady_now());
    bool is_failing = verdict == SiteHealth::Verdict::failing;
    if (verdict == SiteHealth::Verdict::suspect) {
      const Policy::Entry entry{port->rule, "", https->policy()};
      const auto request = [&] { return is_front_page_broken(entry); };
      is_failing = co_await run_blocking(pools_.output, request);
      if (!is_failing) https->health().acquit();
    }
    if (is_failing == port->failing_since.has_value()) continue;
    port->failing_since = is_failing ? std::optional(SystemClock().now()) : std::nullopt;
    options_.notify(fmt::format(
        "port '{}' {}", name,
        is_failing ? "answers mostly with errors; 'holdfast workload logs' may show why" : "answers normally again"));
  }
}

void Gateway::forget_site_health() {
  for (const auto& each : endpoints_) {
    if (each.second->https) each.second->https->health().restart();
  }
}

std::map<std::string, UnixMillis> Gateway::failing_ports() const {
  std::map<std::string, UnixMillis> out;
  for (const auto& [name, endpoint] : endpoints_) {
    if (const auto since = endpoint->failing_since) out[name] = *since;
  }
  return out;
}

std::set<protocol::Validity> Gateway::certificate_validities() const {
  const auto seconds = [](UnixMillis at) {
    return static_cast<std::uint32_t>(std::clamp<UnixMillis>(at / 1000, 0, std::numeric_limits<std::uint32_t>::max()));
  };
  std::set<protocol::Validity> out;
  for (const auto& [name, endpoint] : endpoints_) {
    if (!endpoint->https) continue;
    for (const auto& [host, each] : endpoint->https->certificates())
      out.insert({seconds(each.not_before), seconds(each.not_after)});
  }
  return out;
}

}  // namespace holdfast::workload
