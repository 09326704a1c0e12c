#include "server/routes/routes.h"
#include "trustee/governance/governance.h"

namespace holdfast::server {
namespace {

void answer_json(Exchange& exchange, unsigned status, std::string body) {
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(status, kJson, std::move(body));
}

Task<void> list_proposals(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string body, co_await service.trustee.governance().proposals(exchange.caller()));
  answer_json(exchange, 200, std::move(body));
  co_return Result<void>{};
}

Task<void> propose(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media("text/plain"));
  const std::string& query = exchange.match().query;
  if (!query.empty() && query != "adopt=when-signed")
    co_return fail(Code::invalid, "request.query", "", "expected adopt=when-signed");
  HF_CO_TRY(std::string text, co_await exchange.body());
  HF_CO_TRY(std::string body,
            co_await service.trustee.governance().propose(exchange.caller(), std::move(text), !query.empty()));
  answer_json(exchange, 201, std::move(body));
  co_return Result<void>{};
}

Task<void> show_proposal(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string text,
            co_await service.trustee.governance().proposal_note(exchange.caller(), exchange.parameter(0)));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kText, std::move(text));
  co_return Result<void>{};
}

Task<void> sign_proposal(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media("text/plain"));
  HF_CO_TRY(std::string text, co_await exchange.body());
  HF_CO_TRY(std::string body, co_await service.trustee.governance().sign_proposal(
                                  exchange.caller(), exchange.parameter(0), std::move(text)));
  answer_json(exchange, 200, std::move(body));
  co_return Result<void>{};
}

Task<void> decline_proposal(Service& service, Exchange& exchange) {
  constexpr std::size_t kBodyBytesMax = 4096;  // The longest reason fits even if each byte is escaped.
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(std::string text, co_await exchange.body(kBodyBytesMax));
  HF_CO_TRY(std::string body, co_await service.trustee.governance().decline_proposal(
                                  exchange.caller(), exchange.parameter(0), std::move(text)));
  answer_json(exchange, 200, std::move(body));
  co_return Result<void>{};
}

Task<void> withdraw_proposal(Service& service, Exchange& exchange) {
  HF_CO_CHECK(co_await service.trustee.governance().withdraw_proposal(exchange.caller(), exchange.parameter(0)));
  exchange.answer(204, "", "");
  co_return Result<void>{};
}

Task<void> check_draft(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media("text/plain"));
  HF_CO_TRY(std::string text, co_await exchange.body());
  HF_CO_TRY(std::string body, co_await service.trustee.governance().check_draft(exchange.caller(), std::move(text)));
  answer_json(exchange, 200, std::move(body));
  co_return Result<void>{};
}

Task<void> ask_draft(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(std::string question, co_await exchange.body());
  HF_CO_TRY(std::string body, co_await service.trustee.governance().ask_draft(exchange.caller(), std::move(question)));
  answer_json(exchange, 200, std::move(body));
  co_return Result<void>{};
}

}  // namespace

std::vector<Operation> proposal_routes() {
  return {
      {{"GET", "/v1/proposals"}, Discloses::nothing(), Audience::certificate, list_proposals},
      {{"POST", "/v1/proposals", false, true}, Discloses::nothing(), Audience::certificate, propose},
      {{"GET", "/v1/proposals/{id}"}, Discloses::nothing(), Audience::certificate, show_proposal},
      {{"POST", "/v1/proposals/{id}/signatures"}, Discloses::nothing(), Audience::certificate, sign_proposal},
      {{"POST", "/v1/proposals/{id}/declines"}, Discloses::nothing(), Audience::certificate, decline_proposal},
      {{"DELETE", "/v1/proposals/{id}"}, Discloses::nothing(), Audience::certificate, withdraw_proposal},
      with_guards(Guards::none,
                  {{"POST", "/v1/drafts/check"}, Discloses::nothing(), Audience::certificate, check_draft}),
      with_guards(Guards::none, {{"POST", "/v1/drafts/ask"}, Discloses::nothing(), Audience::certificate, ask_draft}),
  };
}

}  // namespace holdfast::server
