// Notices, by which recipients learn of erasures.
#include "server/http/fields.h"
#include "server/http/query.h"
#include "server/routes/routes.h"
#include "trustee/rights/rights.h"

namespace holdfast::server {
namespace {

Task<void> list_notices(Service& service, Exchange& exchange) {
  static constexpr std::string_view kKnown[] = {"after"};
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  const auto after = parse_number(query.text("after").value_or("0"));
  if (!after)
    co_return fail(Code::invalid, "request.index", "after", "expected the number of a notice, a whole number");
  HF_CO_TRY(std::string notices, co_await service.trustee.rights().notices(exchange.caller(), *after));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(notices));
  co_return Result<void>{};
}

Task<void> acknowledge_notices(Service& service, Exchange& exchange) {
  const auto notice = parse_number(exchange.parameter(0));
  if (!notice) {
    co_return fail(Code::invalid, "request.index", "notice", "expected the number of a notice, a whole number");
  }
  HF_CO_TRY(std::string done, co_await service.trustee.rights().acknowledge_notices(exchange.caller(), *notice));
  exchange.answer(200, kJson, std::move(done));
  co_return Result<void>{};
}

}  // namespace

std::vector<Operation> notice_routes() {
  return {
      {{"GET", "/v1/notices", false, true}, Discloses::by(Via::notices), Audience::certificate, list_notices},
      {{"POST", "/v1/notices/{notice}/acknowledgement"},
       Discloses::by(Via::notices),
       Audience::certificate,
       acknowledge_notices},
  };
}

}  // namespace holdfast::server
