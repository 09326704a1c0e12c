#include "server/console/code_mailer.h"
#include "server/routes/routes.h"
#include "trustee/rights/console_sessions.h"
#include "trustee/trustee.h"
#include "trustee/upkeep/upkeep.h"

namespace holdfast::server {
namespace {

Task<void> alive(Service&, Exchange& exchange) {
  exchange.answer(200, kText, "alive\n");
  co_return Result<void>{};
}

/// Without an agreement nothing but an adoption can be done, with a failed log nothing at all.
Task<void> ready(Service& service, Exchange& exchange) {
  HF_CO_CHECK(service.trustee.ready());
  exchange.answer(200, kText, "ready\n");
  co_return Result<void>{};
}

Task<void> metrics(Service& service, Exchange& exchange) {
  exchange.set_field("Cache-Control", "no-store");
  std::string text = service.metrics.text(service.trustee);
  if (const std::string party = service.trustee.upkeep().trustee_name(); !party.empty()) {
    text += "# HELP holdfast_trustee_info The trustee's name in the agreement.\n# TYPE holdfast_trustee_info gauge\n";
    text += "holdfast_trustee_info{party=\"" + party + "\"} 1\n";
  }
  if (service.console && service.console->mailer && exchange.caller().kind == Caller::Kind::party &&
      exchange.caller().staff_key.empty()) {
    const auto standing = service.trustee.console_sessions().standing(exchange.caller().name);
    if (standing && standing->role == "trustee") text += service.console->mailer->metrics();
  }
  exchange.answer(200, "text/plain; version=0.0.4; charset=utf-8", std::move(text));
  co_return Result<void>{};
}

Task<void> openapi(Service&, Exchange& exchange) {
  exchange.answer(200, "application/yaml", std::string(openapi_document()));
  co_return Result<void>{};
}

}  // namespace

std::vector<Operation> health_routes() {
  return {
      {{"GET", "/healthz"}, Discloses::nothing(), Audience::anyone, alive},
      {{"GET", "/readyz"}, Discloses::nothing(), Audience::anyone, ready},
      {{"GET", "/metrics"}, Discloses::nothing(), Audience::anyone, metrics},
      {{"GET", "/openapi.yaml"}, Discloses::nothing(), Audience::anyone, openapi},
  };
}

}  // namespace holdfast::server
