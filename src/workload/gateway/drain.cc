// Lets an app finish its work before an upgrade stops it. Many apps exit at once, or send a mail after their response.
#include "workload/gateway/gateway.h"
#include "workload/gateway/https_port.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::seconds kRequestsEndWithin{5}, kRequestsHeldMax{20};
constexpr std::chrono::milliseconds kRequestsQuietFor{250}, kRequestsCheckEvery{50};

}  // namespace

bool Gateway::has_open_requests(Moment drain_start) const {
  const Moment oldest = steady_now() - kRequestsEndWithin;
  for (const auto& [name, endpoint] : endpoints_) {
    // TLS and HTTP/2 send bytes of their own, so an HTTPS client's connection shows nothing.
    if (endpoint->https) {
      if (const auto nginx = endpoint->https->serving(); nginx && nginx->is_app_connected()) return true;
      continue;
    }
    for (const Connection& each : endpoint->connections) {
      const Moment since = each.unanswered_since.value_or(oldest);
      // A port's later requests are being held.
      if (!each.is_aborted && since > oldest && (endpoint->is_destination() || since <= drain_start)) return true;
    }
  }
  return false;
}

Async<void> Gateway::drain_requests() {
  const Moment start = steady_now();
  drain_end_ = start + kRequestsHeldMax;
  for (const auto& [name, endpoint] : endpoints_) {
    if (endpoint->https) endpoint->https->hold_requests(true);
  }
  for (Moment busy_at = start; steady_now() < std::min(start + kRequestsEndWithin, busy_at + kRequestsQuietFor);) {
    co_await pause_for(kRequestsCheckEvery);
    if (has_open_requests(start)) busy_at = steady_now();
  }
}

void Gateway::admit_requests() {
  drain_end_ = {};
  for (const auto& [name, endpoint] : endpoints_) {
    if (endpoint->https) endpoint->https->hold_requests(false);
  }
}

}  // namespace holdfast::workload
