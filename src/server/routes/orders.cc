// Orders come from anybody who carries them: their signatures are the authority, and whoever has to stop something may
// have no certificate at hand.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <mutex>

#include "server/http/problem.h"
#include "server/routes/routes.h"
#include "server/routes/store_read.h"
#include "trustee/governance/governance.h"

namespace holdfast::server {
namespace {

/// How many orders of callers without a certificate are looked at: some 5 ms of a core's second go into signatures
/// that hold for nothing, whoever sends them. Parties that come with their certificate do not wait behind these.
class Turns {
 public:
  bool take() {
    using std::chrono::steady_clock;
    const std::lock_guard lock(mutex_);
    const auto now = steady_clock::now();
    left_ = std::min(kAtOnce, left_ + std::chrono::duration<double>(now - at_).count() * kPerSecond);
    at_ = now;
    if (left_ < 1) return false;
    left_ -= 1;
    return true;
  }

 private:
  static constexpr double kAtOnce = 50, kPerSecond = 50;
  std::mutex mutex_;
  std::chrono::steady_clock::time_point at_ = std::chrono::steady_clock::now();
  double left_ = kAtOnce;
};

Task<void> give(Service& service, Exchange& exchange) {
  static Turns turns;
  const bool is_known = exchange.caller().kind != Caller::Kind::nobody;
  if (!is_known && !turns.take()) {
    co_return fail(
        Code::unavailable, "order.busy", "",
        "too many orders are arriving without a client certificate; try again, or send the order with a certificate",
        1);
  }
  HF_CO_CHECK(exchange.require_media("text/plain"));
  HF_CO_TRY(std::string text, co_await exchange.body(trustee::kOrderNoteBytesMax));
  std::string staff_name(exchange.field("Holdfast-Staff-Name"));
  HF_CO_TRY(const trustee::OrderTaken taken, co_await service.trustee.governance().give_order(
                                                 exchange.caller(), std::move(text), std::move(staff_name)));
  service.log.event(LogLevel::warn, "order.given",
                    fmt::format("{}, by order of {}", taken.says, fmt::join(taken.signed_by, ", ")));
  exchange.set_field("Holdfast-Receipt", std::to_string(taken.receipt));
  exchange.answer(201, kJson,
                  fmt::format(R"({{"order":"{}","says":{},"at":"{}","receipt":{}}})"
                              "\n",
                              taken.hash, json_string(taken.says), to_rfc3339(taken.at), taken.receipt));
  co_return Result<void>{};
}

Task<void> list(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string standing, service.trustee.governance().orders());
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(standing));
  co_return Result<void>{};
}

Task<void> show(Service& service, Exchange& exchange) {
  const auto read = [&] { return service.trustee.governance().order_note(exchange.parameter(0)); };
  HF_CO_TRY(std::string note, co_await read_store(service, read));
  exchange.set_field("Cache-Control", "public, max-age=31536000, immutable");
  exchange.set_field("Access-Control-Allow-Origin", "*");  // as of all evidence: pages from anywhere may read it
  exchange.answer(200, kText, std::move(note));
  co_return Result<void>{};
}

}  // namespace

std::vector<Operation> order_routes() {
  return {
      {{"POST", "/v1/orders"}, Discloses::nothing(), Audience::anyone_plain, give},
      {{"GET", "/v1/orders"}, Discloses::by(Via::log), Audience::anyone_plain, list},
      {{"GET", "/log/order/{hash}"}, Discloses::by(Via::log), Audience::anyone_plain, show},
  };
}

}  // namespace holdfast::server
