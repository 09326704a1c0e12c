#include "trustee/read/evidence.h"

#include <boost/beast/http/field.hpp>

#include "evidence/formats/private_bundle.h"
#include "server/http/coding.h"
#include "server/routes/routes.h"
#include "server/routes/store_read.h"
#include "trustee/custody/succession.h"
#include "trustee/jobs/modules.h"

namespace holdfast::server {
namespace {

constexpr std::string_view kImmutable = "public, max-age=31536000, immutable";

/// The evidence is public, so a page from anywhere may read it: an overseer's own copy of the console does, from its
/// disk.
void share(Exchange& exchange) { exchange.set_field("Access-Control-Allow-Origin", "*"); }

Task<void> checkpoint(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string note, co_await service.trustee.evidence().checkpoint());
  exchange.set_field("Cache-Control", "no-cache");
  share(exchange);
  exchange.answer(200, kText, std::move(note));
  co_return Result<void>{};
}

/// A server that cannot append does not know whether another one has continued the log.
Task<void> dated_checkpoint(Service& service, Exchange& exchange) {
  HF_CO_CHECK(service.trustee.ready());
  HF_CO_TRY(std::string note, co_await service.trustee.evidence().dated_checkpoint());
  exchange.set_field("Cache-Control", "no-cache");
  share(exchange);
  exchange.answer(200, kText, std::move(note));
  co_return Result<void>{};
}

/// C2SP tlog-tiles, "Log entries": bundles should be compressed at the HTTP layer.
Bytes coded(Bytes bundle, Exchange& exchange) {
  exchange.set_field("Vary", "Accept-Encoding");
  const Coding coding = accepted_coding(exchange.field(boost::beast::http::field::accept_encoding));
  if (coding != Coding::none) exchange.set_field("Content-Encoding", to_string(coding));
  return encode(std::move(bundle), coding);
}

Task<void> tile(Service& service, Exchange& exchange) {
  const auto id = evidence::TileId::parse("tile/" + exchange.parameter(0));
  if (!id) co_return fail(Code::not_found, "evidence.tile.path", "", "no tile has this path");
  const auto read = [&] { return service.trustee.log().tile(*id); };
  HF_CO_TRY(Bytes bytes, co_await read_store(service, read));
  exchange.set_field("Cache-Control", kImmutable);
  if (id->entries) bytes = coded(std::move(bytes), exchange);
  share(exchange);
  exchange.answer(200, "application/octet-stream", std::move(bytes));
  co_return Result<void>{};
}

Task<void> private_bundle(Service& service, Exchange& exchange) {
  const auto id = evidence::parse_private_path(std::string(evidence::kPrivateFolder) + exchange.parameter(0));
  if (!id) co_return fail(Code::not_found, "evidence.tile.path", "", "no tile has this path");
  HF_CO_TRY(Bytes bytes, co_await service.trustee.evidence().private_bundle(exchange.caller(), *id));
  exchange.answer(200, "application/octet-stream", coded(std::move(bytes), exchange));
  co_return Result<void>{};
}

Task<void> agreement(Service& service, Exchange& exchange) {
  const auto read = [&] { return service.trustee.evidence().agreement_note(exchange.parameter(0)); };
  HF_CO_TRY(std::string note, co_await read_store(service, read));
  exchange.set_field("Cache-Control", kImmutable);
  share(exchange);
  exchange.answer(200, kText, std::move(note));
  co_return Result<void>{};
}

Task<void> statement(Service& service, Exchange& exchange) {
  const auto read = [&] { return service.trustee.modules().module_statement(exchange.parameter(0)); };
  HF_CO_TRY(std::string envelope, co_await read_store(service, read));
  exchange.set_field("Cache-Control", kImmutable);
  share(exchange);
  exchange.answer(200, kJson, std::move(envelope));
  co_return Result<void>{};
}

Task<void> lineage(Service& service, Exchange& exchange) {
  exchange.set_standing_fields("Access-Control-Allow-Origin: *\r\n");  // A page must see the 404 too.
  HF_CO_TRY(std::string paths, service.trustee.succession().lineage());
  exchange.set_field("Cache-Control", "no-cache");
  exchange.answer(200, kText, std::move(paths));
  co_return Result<void>{};
}

Task<void> verifier_key(Service& service, Exchange& exchange) {
  share(exchange);
  exchange.answer(200, kText, service.trustee.log().key().text() + "\n");
  co_return Result<void>{};
}

}  // namespace

std::vector<Operation> evidence_routes() {
  return {
      {{"GET", "/log/checkpoint"}, Discloses::nothing(), Audience::anyone_plain, checkpoint},
      {{"GET", "/log/dated-checkpoint"}, Discloses::nothing(), Audience::anyone_plain, dated_checkpoint},
      {{"GET", "/log/tile/{path...}"}, Discloses::by(Via::log), Audience::anyone_plain, tile},
      {{"GET", "/log/private/{path...}"}, Discloses::by(Via::audit), Audience::certificate, private_bundle},
      {{"GET", "/log/agreement/{hash}"}, Discloses::nothing(), Audience::anyone_plain, agreement},
      {{"GET", "/log/statement/{hash}"}, Discloses::nothing(), Audience::anyone_plain, statement},
      {{"GET", "/log/lineage"}, Discloses::nothing(), Audience::anyone_plain, lineage},
      {{"GET", "/log/log.vkey"}, Discloses::nothing(), Audience::anyone_plain, verifier_key},
  };
}

}  // namespace holdfast::server
