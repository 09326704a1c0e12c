#include "trustee/jobs/modules.h"

#include <fmt/format.h>

#include "server/http/query.h"
#include "server/routes/routes.h"
#include "trustee/modules/submission.h"

namespace holdfast::server {
namespace {

/// Envelopes have a bound of their own in the room that reads them; this one is of what is taken in at all.
constexpr std::size_t kEnvelopeBodyBytesMax = 2u << 20;

Task<void> list_modules(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string body, service.trustee.modules().modules(exchange.caller()));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(body));
  co_return Result<void>{};
}

Task<void> show_module(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string body, co_await service.trustee.modules().show_module(exchange.caller(), exchange.parameter(0)));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(body));
  co_return Result<void>{};
}

void answer_receipt(Exchange& exchange, unsigned status, std::uint64_t index) {
  exchange.set_field("Holdfast-Receipt", std::to_string(index));
  exchange.answer(status, kJson, fmt::format("{{\"receipt\":{}}}\n", index));
}

Task<void> submit(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  if (exchange.caller().kind != Caller::Kind::party) {
    co_return fail(Code::refused, "caller.party", "", "only a party can submit a module, not a subject");
  }
  HF_CO_TRY(std::string body, co_await exchange.body(trustee::kSubmissionBytesMax));
  HF_CO_TRY(const std::uint64_t index,
            co_await service.trustee.modules().submit_module(exchange.caller(), std::move(body)));
  answer_receipt(exchange, 201, index);
  co_return Result<void>{};
}

Task<void> release(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(std::string envelope, co_await exchange.body(kEnvelopeBodyBytesMax));
  HF_CO_TRY(const std::uint64_t index, co_await service.trustee.modules().release_module(
                                           exchange.caller(), exchange.parameter(0), std::move(envelope)));
  answer_receipt(exchange, 201, index);
  co_return Result<void>{};
}

Task<void> withdraw(Service& service, Exchange& exchange) {
  static constexpr std::string_view kKnown[] = {"keep"};
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  const bool keeps_in_force = query.text("keep") == "in-force";
  if (!keeps_in_force && !exchange.match().query.empty())
    co_return fail(Code::invalid, "request.query", "keep", "expected 'in-force'");
  HF_CO_TRY(const std::uint64_t index, co_await service.trustee.modules().withdraw_module(
                                           exchange.caller(), exchange.parameter(0), keeps_in_force));
  answer_receipt(exchange, 200, index);
  co_return Result<void>{};
}

}  // namespace

std::vector<Operation> module_routes() {
  return {
      {{"GET", "/v1/modules"}, Discloses::nothing(), Audience::certificate, list_modules},
      {{"POST", "/v1/modules"}, Discloses::nothing(), Audience::certificate, submit},
      {{"GET", "/v1/modules/{hash}"}, Discloses::nothing(), Audience::certificate, show_module},
      {{"DELETE", "/v1/modules/{hash}", false, true}, Discloses::nothing(), Audience::certificate, withdraw},
      {{"POST", "/v1/modules/{hash}/release"}, Discloses::nothing(), Audience::certificate, release},
  };
}

}  // namespace holdfast::server
