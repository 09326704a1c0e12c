#include "server/routes/receipt.h"
#include "server/routes/routes.h"
#include "trustee/jobs/modules.h"

namespace holdfast::server {
namespace {

Task<void> module_log(Service& service, Exchange& exchange) {
  HF_CO_TRY(auto log, co_await service.trustee.modules().module_log(exchange.caller(), exchange.parameter(0)));
  set_receipt_fields(exchange, log);
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kText, std::move(log.payload));
  co_return Result<void>{};
}

}  // namespace

std::vector<Operation> module_log_routes() {
  return {{{"GET", "/v1/modules/{name}/log"}, Discloses::by(Via::module_log), Audience::certificate, module_log}};
}

}  // namespace holdfast::server
