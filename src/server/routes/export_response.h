// Sends a person's export, which may have any size.
#pragma once

#include "server/routes/receipt.h"
#include "trustee/rights/export.h"

namespace holdfast::server {

/// The response announces its length, so a client notices if it breaks off.
inline Task<void> send_export(Exchange& exchange, std::string_view content_type, trustee::Export& exported) {
  set_receipt_fields(exchange, exported);
  if (exported.payload.size() == exported.rest->size_bytes()) {
    exchange.answer(200, content_type, std::move(exported.payload));
    co_return Result<void>{};
  }
  exchange.watch(exported.check);
  HF_CO_CHECK(co_await exchange.begin_body(200, content_type, exported.rest->size_bytes()));
  for (std::string piece = std::move(exported.payload); !piece.empty();) {
    HF_CO_CHECK(exported.check());
    HF_CO_CHECK(co_await exchange.send(piece));
    HF_CO_TRY(piece, co_await exported.rest->next_piece());
  }
  co_return Result<void>{};
}

}  // namespace holdfast::server
