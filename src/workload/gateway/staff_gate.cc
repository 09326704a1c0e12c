// Answers a staff port's nginx, which asks about each request's cookie and passes on each link. Only the policy says
// what is valid, so all gateways of a workload admit the same cookies, and none admits any without a current policy.
#include <fmt/format.h>

#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>

#include "base/hash.h"
#include "base/secret.h"
#include "workload/gateway/gateway.h"
#include "workload/gateway/https_port.h"
#include "workload/https/staff_config.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kStaffRequestBytesMax = 1024;
/// The server sends a changed policy at once, so only an unknown link waits this long.
constexpr std::chrono::seconds kPassArrivesWithin{2}, kStaffRequestWithin{10};
constexpr std::chrono::milliseconds kPassCheckEvery{20};

std::string pass_digest(std::string_view secret) { return to_hex(sha256(secret).view()); }

std::string gate_response(std::string_view status, std::string_view fields = {}, std::string_view text = {}) {
  return fmt::format(
      "HTTP/1.1 {}\r\n{}Cache-Control: no-store\r\nContent-Type: text/plain\r\nContent-Length: {}\r\n\r\n{}", status,
      fields, text.size(), text);
}

std::string gate_refusal(std::string_view text = {}) {
  return gate_response("401 Unauthorized", fmt::format("WWW-Authenticate: {}\r\n", agreement::kStaffAuthScheme), text);
}

/// What follows `target` in the request's path; nothing if the request has another target.
std::optional<std::string> secret_after(std::string_view request, std::string_view target) {
  request.remove_prefix(std::min(request.find('/'), request.size()));
  if (!request.starts_with(target)) return std::nullopt;
  request.remove_prefix(target.size());
  return std::string(request.substr(0, request.find(' ')));
}

bool has_pass(const Endpoint& endpoint, std::set<std::string> StaffPasses::*kind, const std::string& digest) {
  return endpoint.staff && ((*endpoint.staff).*kind).contains(digest);
}

Async<bool> await_pass(const Endpoint& endpoint, std::set<std::string> StaffPasses::*kind, std::string digest) {
  const Moment until = steady_now() + kPassArrivesWithin;
  while (!has_pass(endpoint, kind, digest) && steady_now() < until) co_await pause_for(kPassCheckEvery);
  co_return has_pass(endpoint, kind, digest);
}

}  // namespace

/// The gateway cannot see which cookie a TLS connection has carried, so the end of one session resets all of them.
void Gateway::apply_staff(Endpoint& endpoint, const Policy::Entry& entry) const {
  if (endpoint.staff && !std::ranges::includes(entry.staff.sessions, endpoint.staff->sessions)) {
    options_.notify(fmt::format("port '{}': a staff session has ended, so its connections are reset", entry.rule.name));
    endpoint.abort_connections();
  }
  endpoint.staff = entry.browser.is_staff ? std::optional(entry.staff) : std::nullopt;
}

Async<void> Gateway::answer_staff_request(std::shared_ptr<Endpoint> endpoint, Tcp::socket nginx) {
  const Deadline deadline(nginx, kStaffRequestWithin);
  std::string request, response = gate_refusal();
  const auto [failed, size] =
      co_await asio::async_read_until(nginx, asio::dynamic_buffer(request, kStaffRequestBytesMax), "\r\n\r\n", kTuple);
  if (failed) co_return;
  if (const auto link = secret_after(request, kRedeemLinkTarget)) {
    Async<std::string> redeemed = redeem_link(*endpoint, *link);
    response = co_await std::move(redeemed);
  } else if (const auto cookie = secret_after(request, kCheckCookieTarget);
             cookie && is_open(*endpoint) && has_pass(*endpoint, &StaffPasses::sessions, pass_digest(*cookie))) {
    response = gate_response("200 OK");
  }
  co_await asio::async_write(nginx, asio::buffer(response), kTuple);
}

Async<std::string> Gateway::redeem_link(const Endpoint& endpoint, std::string link) {
  constexpr std::string_view kUnusable =
      "This link was used, or has expired, or its ticket has ended. Get another with: holdfast ticket open NUMBER\n";
  if (link.empty() || !control_ || !server_) co_return gate_refusal(kUnusable);
  // Anybody can send a link, so only one that the policy lists leads to a call of the server.
  Async<bool> listed = await_pass(endpoint, &StaffPasses::links, pass_digest(link));
  const bool is_listed = co_await std::move(listed);
  if (!is_listed) co_return gate_refusal(kUnusable);
  const std::string cookie = to_hex(random_bytes(agreement::kStaffSecretBytes));
  const protocol::SignIn call{std::move(link), pass_digest(cookie)};
  const Result<void> logged = co_await control_->sign_in(*server_, call);
  if (!logged && logged.error().code != Code::unavailable) co_return gate_refusal(kUnusable);
  if (!logged) {
    co_return gate_response("503 Service Unavailable", {},
                            "The sign-in could not be logged. Try again, or get another link.\n");
  }
  // The browser follows the redirect at once.
  Async<bool> arrived = await_pass(endpoint, &StaffPasses::sessions, call.session);
  co_await std::move(arrived);
  // A strict cookie would be withheld after the redirect, if the link was on another site such as the console.
  co_return gate_response("303 See Other",
                          fmt::format("Location: /\r\nSet-Cookie: {}={}; Path=/; Secure; HttpOnly; SameSite=Lax\r\n",
                                      kStaffCookie, cookie));
}

std::map<std::string, std::uint16_t> Gateway::staff_port_numbers() const {
  std::map<std::string, std::uint16_t> out;
  for (const auto& [name, endpoint] : endpoints_) {
    if (!endpoint->staff || !endpoint->https || !endpoint->https->failure().empty()) continue;
    boost::system::error_code unpublished;
    const std::uint16_t number = endpoint->listener.local_endpoint(unpublished).port();
    if (!unpublished) out[name] = number;
  }
  return out;
}

}  // namespace holdfast::workload
