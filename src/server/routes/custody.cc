// Backups for keyholders, and the steps of a handover.
#include <boost/json.hpp>
#include <filesystem>

#include "base/file.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "evidence/formats/private_bundle.h"
#include "server/http/fields.h"
#include "server/routes/guards.h"
#include "server/routes/routes.h"
#include "trustee/custody/succession.h"

namespace holdfast::server {
namespace {

using TransferTo = trustee::Succession::Recipient;

constexpr std::string_view kTransferType = "application/octet-stream";
/// The ids of 64 million units.
constexpr std::size_t kKnownIdsBytesMax = std::size_t{1} << 30;

/// It is a file, because the store is gone after the confirmation.
std::string successor_console_file(const Config& config) {
  return std::filesystem::path(config.tls.client_ca).replace_filename("successor-console.url");
}

Task<void> send_store(Service& service, Exchange& exchange, TransferTo recipient) {
  trustee::Succession& succession = service.trustee.succession();
  HF_CO_CHECK(succession.authorise(exchange.caller(), recipient));
  HF_CO_CHECK(exchange.require_media(kTransferType));
  HF_CO_TRY(Bytes known_ids, co_await exchange.body(kKnownIdsBytesMax));
  HF_CO_TRY(const auto stream, co_await succession.send_store(exchange.caller(), recipient, std::move(known_ids)));
  HF_CO_TRY(Bytes piece, co_await stream->read());
  HF_CO_CHECK(co_await exchange.begin_stream(kTransferType));
  while (!piece.empty()) {
    // An order may have suspended the caller, or a new version may have ended its right.
    HF_CO_CHECK(succession.authorise(exchange.caller(), recipient));
    if (service.stopping) co_return fail(Code::unavailable, "server.stopping", "", "the server is stopping; try again");
    HF_CO_CHECK(co_await exchange.send(piece));
    HF_CO_TRY(piece, co_await stream->read());
  }
  co_return Result<void>{};
}

Task<void> send_backup(Service& service, Exchange& exchange) {
  return send_store(service, exchange, TransferTo::keyholder);
}

Task<void> send_copy(Service& service, Exchange& exchange) {
  return send_store(service, exchange, TransferTo::successor);
}

Task<void> note_backup_stored(Service& service, Exchange& exchange) {
  const auto backup = parse_number(exchange.parameter(0));
  if (!backup) co_return fail(Code::invalid, "request.index", "backup", "expected the number of a backup");
  HF_CO_CHECK(co_await service.trustee.succession().note_stored(exchange.caller(), *backup));
  exchange.answer(204, "", "");
  co_return Result<void>{};
}

Task<void> note_rehearsal(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(const std::string body, co_await exchange.body());
  boost::system::error_code ignored;
  const boost::json::value members = boost::json::parse(body, ignored);
  const auto order = Hash::from(from_hex(holdfast::json_string(members, "order")).value_or(""));
  const std::uint64_t backup = holdfast::json_count(members, "backup");
  std::string result = holdfast::json_string(members, "result");
  if (!order || backup == 0 || (result != "passed" && result != "failed")) {
    co_return fail(Code::invalid, "request.json", "",
                   "expected an object with the hash of the 'order', the number of the 'backup', and 'passed' or "
                   "'failed' as the 'result'");
  }
  HF_CO_CHECK(
      co_await service.trustee.succession().note_rehearsed(exchange.caller(), *order, backup, std::move(result)));
  exchange.answer(204, "", "");
  co_return Result<void>{};
}

Task<void> sealed_private_bundle(Service& service, Exchange& exchange) {
  const auto id = evidence::parse_private_path(std::string(evidence::kPrivateFolder) + exchange.parameter(0));
  if (!id) co_return fail(Code::not_found, "evidence.tile.path", "", "no tile has this path");
  HF_CO_TRY(Bytes sealed, co_await service.trustee.succession().sealed_private_bundle(exchange.caller(), *id));
  exchange.answer(200, kTransferType, std::move(sealed));
  co_return Result<void>{};
}

Task<void> start_handover(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(const std::string body, co_await exchange.body(kNoteBytesMax));
  boost::system::error_code ignored;
  const boost::json::value members = boost::json::parse(body, ignored);
  std::string version = holdfast::json_string(members, "agreement"), url = holdfast::json_string(members, "url");
  if (version.empty() || url.empty()) {
    co_return fail(Code::invalid, "request.json", "",
                   "expected an object with the signed version as 'agreement', and the successor's address as 'url'");
  }
  HF_CO_TRY(const Bytes key, co_await service.trustee.succession().start_handover(exchange.caller(), std::move(version),
                                                                                  std::move(url)));
  const std::string console = holdfast::json_string(members, "console");
  const bool is_address = console.starts_with("https://") && is_plain_line(console);
  if (const auto saved = write_file(successor_console_file(service.config), is_address ? console : ""); !saved)
    service.log.event(LogLevel::warn, "handover.console",
                      "people's receipts will not lead to the successor: " + saved.error().text());
  exchange.answer(200, kJson, R"({"key":")" + to_base64(key) + "\"}\n");
  co_return Result<void>{};
}

Task<void> stop_for_handover(Service& service, Exchange& exchange) {
  HF_CO_TRY(const auto state, co_await service.trustee.succession().stop_for_handover(exchange.caller()));
  boost::json::object out{{"frozen", state.is_frozen}};
  if (!state.saving.empty()) out["saving"] = boost::json::value_from(state.saving);
  exchange.answer(200, kJson, boost::json::serialize(out) + "\n");
  co_return Result<void>{};
}

Task<void> confirm_handover(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media("text/plain"));
  HF_CO_TRY(std::string checkpoint, co_await exchange.body());
  HF_CO_CHECK(co_await service.trustee.succession().confirm_handover(exchange.caller(), std::move(checkpoint)));
  exchange.answer(204, "", "");
  co_return Result<void>{};
}

template <Handler handler>
Task<void> with_valid_key(Service& service, Exchange& exchange) {
  HF_CO_CHECK(idempotency_key(exchange));
  co_return co_await handler(service, exchange);
}

/// Each of these can be repeated, and a stopped trustee could not store a response.
template <Handler handler>
Operation repeatable(std::string_view path, Discloses discloses) {
  return with_guards(Guards::own_idempotency,
                     {{"POST", path}, discloses, Audience::certificate, with_valid_key<handler>});
}

}  // namespace

Result<void> check_handover(Service& service, const Route& route, Door door) {
  const trustee::Succession& succession = service.trustee.succession();
  if (succession.may_serve()) return {};
  const std::string_view path = route.path;
  // The console's static files hold no data, and they show a browser where the service has moved.
  if (path == "/" || path == "/log" || path == "/log/" || path.starts_with("/console/")) return {};
  if (path.ends_with("/snapshots/{snapshot}/deletion")) return {};
  const bool reads_log = route.method == "GET" && (path.starts_with("/log/") || path.starts_with("/v1/escrow/"));
  Result<void> served = succession.may_serve(reads_log || path.starts_with("/v1/handover") || path == "/healthz");
  if (served || door != Door::console || !path.starts_with("/v1/erasures/")) return served;
  // A person's receipt continues at the successor's console. A browser could not use the address of its API.
  const std::string console = read_file(successor_console_file(service.config)).value_or("");
  served.error().where = console.substr(0, console.find_first_of("\r\n"));
  return served;
}

std::vector<Operation> custody_routes() {
  return {
      repeatable<send_backup>("/v1/escrow/backups", Discloses::by(Via::escrow)),
      {{"POST", "/v1/escrow/backups/{backup}/stored"}, Discloses::nothing(), Audience::certificate, note_backup_stored},
      {{"POST", "/v1/escrow/rehearsals"}, Discloses::nothing(), Audience::certificate, note_rehearsal},
      {{"GET", "/v1/escrow/private/{path...}"},
       Discloses::by(Via::escrow),
       Audience::certificate,
       sealed_private_bundle},
      repeatable<start_handover>("/v1/handover", Discloses::nothing()),
      repeatable<send_copy>("/v1/handover/copy", Discloses::by(Via::custody)),
      repeatable<stop_for_handover>("/v1/handover/stop", Discloses::nothing()),
      repeatable<confirm_handover>("/v1/handover/confirmation", Discloses::nothing()),
  };
}

}  // namespace holdfast::server
