#include "server/routes/guards.h"

#include <algorithm>
#include <array>
#include <boost/beast/http/field.hpp>

#include "base/hash.h"
#include "evidence/log.h"
#include "trustee/write/writes.h"

namespace holdfast::server {
namespace {

using HttpField = boost::beast::http::field;

/// Nothing here has a modification date. RFC 9110, 13.1.4 would have the field ignored then, but a caller who sends it
/// relies on it. Beside If-Match it has no meaning.
Result<void> refuse_dates(const Exchange& exchange) {
  if (!exchange.has_field(HttpField::if_unmodified_since) || exchange.has_field(HttpField::if_match)) return {};
  return fail(Code::invalid, "request.precondition", "If-Unmodified-Since",
              "nothing was changed: this server does not support date conditions; use If-Match with an ETag");
}

/// For a target without an ETag. "If-Match: *" holds, because each such route fails by itself if its target is missing.
Result<void> refuse_entity_tags(const Exchange& exchange) {
  const bool has_tags = exchange.has_field(HttpField::if_match) && exchange.list(HttpField::if_match) != "*";
  if (!has_tags && !exchange.has_field(HttpField::if_none_match)) return {};
  return fail(Code::invalid, "request.precondition", has_tags ? "If-Match" : "If-None-Match",
              "nothing was changed: this target has no ETag, so the condition cannot be evaluated; send the request "
              "without it");
}

/// A successful response, with the request body that a retry has to repeat.
struct StoredResponse {
  std::optional<Exchange::BodyDigest> request;  ///< nothing: the handler did not read a body
  unsigned status = 0;
  std::string fields, body;

  Bytes encode() const {
    Bytes out;
    put_sized(out, request ? request->digest.view() : ByteView());
    put_varint(out, request ? request->size_bytes : 0);
    put_varint(out, status);
    put_sized(out, fields);
    put_sized(out, body);
    return out;
  }

  /// `bytes` are authenticated, so they are what encode() wrote.
  static StoredResponse decode(ByteView bytes) {
    ByteReader in(bytes);
    StoredResponse out;
    const auto digest = Hash::from(in.sized());
    const std::uint64_t size_bytes = in.varint();
    if (digest) out.request = {*digest, size_bytes};
    out.status = static_cast<unsigned>(in.varint());
    out.fields = in.sized();
    out.body = in.sized();
    return out;
  }
};

Task<void> replay(Exchange& exchange, StoredResponse stored) {
  if (stored.request) {
    const Result<std::string> body = co_await exchange.body(stored.request->size_bytes);
    if (!body && !is_body_too_large(body.error())) co_return std::unexpected<Error>(body.error());
    if (!body || sha256(*body) != stored.request->digest) {
      co_return fail(Code::conflict, "idempotency.reused", "Idempotency-Key",
                     "this idempotency key was already used for a different request; use a new one");
    }
  }
  exchange.restore_fields(std::move(stored.fields));
  exchange.set_field("Idempotency-Replayed", "true");
  const std::string_view type = stored.body.empty() ? "" : kJson;
  exchange.answer(stored.status, type, std::move(stored.body));
  co_return Result<void>{};
}

/// Only successes are stored: a request that failed changed nothing, so its retry runs again.
Task<void> call_once(Service& service, const Operation& operation, Exchange& exchange, trustee::RequestKey request) {
  if (operation.route.path.starts_with("/v1/subjects/{subject}")) {
    HF_CO_TRY(request.subject, co_await subject_of(service, exchange, exchange.parameter(0)));
  }
  HF_CO_TRY(const trustee::RequestClaim claim, co_await service.trustee.writes().claim_request(request));
  if (claim.response) {
    StoredResponse stored = StoredResponse::decode(*claim.response);
    co_return co_await replay(exchange, std::move(stored));
  }
  exchange.digest_body();
  HF_CO_CHECK(co_await operation.handler(service, exchange));
  HF_ASSERT(exchange.state() == Exchange::State::answered);
  Bytes response =
      StoredResponse{exchange.body_digest(), exchange.status(), exchange.answer_fields(), exchange.answer_body()}
          .encode();
  // The change is made, so the caller gets its response even if that cannot be stored.
  const Result<void> stored = co_await service.trustee.writes().store_response(request, std::move(response));
  if (!stored) service.log.event(LogLevel::warn, "idempotency.unstored", stored.error().text());
  co_return Result<void>{};
}

Task<void> call_changing(Service& service, const Operation& operation, Exchange& exchange) {
  HF_CO_CHECK(refuse_dates(exchange));
  if (operation.guards != Guards::own) HF_CO_CHECK(refuse_entity_tags(exchange));
  // The console's sign-in routes have no caller whose keys could be told apart, and their tokens work only once.
  if (operation.guards == Guards::central && operation.audience != Audience::console) {
    const std::string target = std::string(operation.route.method).append(" ").append(operation.route.path);
    HF_CO_TRY(auto request, request_key(exchange, target));
    if (request) co_return co_await call_once(service, operation, exchange, *request);
  }
  co_return co_await operation.handler(service, exchange);
}

/// These show the ledger without an entry of their own. The status is not among them, because it explains a failure.
bool shows_ledger(const Route& route) {
  constexpr std::array<std::string_view, 7> kPaths{"/v1/orders", "/v1/workloads", "/v1/modules", "/v1/tickets",
      "/v1/notices", "/v1/erasures/{token}", "/v1/subjects/{subject}/choices"};
  return route.method == "GET" && std::ranges::count(kPaths, route.path) > 0;
}

/// The ledger also has the entries that a failed log could not store, and loses them when the server resumes.
Task<void> call_unless_log_failed(Service& service, const Operation& operation, Exchange& exchange) {
  if (Result<void> ready = service.trustee.ready(); !ready && evidence::is_closed_for_good(ready.error()))
    co_return ready;
  co_return co_await operation.handler(service, exchange);
}

}  // namespace

Task<void> call_guarded(Service& service, const Operation& operation, Exchange& exchange) {
  if (shows_ledger(operation.route)) return call_unless_log_failed(service, operation, exchange);
  const bool only_reads = operation.route.method == "GET" || operation.guards == Guards::none;
  return only_reads ? operation.handler(service, exchange) : call_changing(service, operation, exchange);
}

Result<bool> wants_recreation(const Exchange& exchange) {
  const std::string_view given = exchange.field("Holdfast-Recreate");
  if (given.empty() || given == "true") return !given.empty();
  return fail(Code::invalid, "request.malformed", "Holdfast-Recreate", "expected true; otherwise omit this header");
}

trustee::Whom whom_of(const Exchange& exchange) {
  return exchange.is_conditional() ? trustee::Whom::held : trustee::Whom::anybody;
}

Result<std::optional<std::string>> idempotency_key(const Exchange& exchange) {
  const std::string_view given = exchange.field("Idempotency-Key");
  if (given.data() == nullptr) return std::optional<std::string>();
  HF_TRY(std::string key, parse_idempotency_key(given));
  return std::optional<std::string>(std::move(key));
}

Result<std::optional<trustee::RequestKey>> request_key(const Exchange& exchange, std::string_view target) {
  HF_TRY(auto key, idempotency_key(exchange));
  if (!key) return std::optional<trustee::RequestKey>();
  trustee::RequestKey out{exchange.caller(), std::string(target), *std::move(key)};
  // Stored keys are scoped by three parameters, and no route that takes a key has more.
  for (std::size_t i = 0; i < 3; ++i) put_sized(out.target, exchange.parameter(i));
  return std::optional(std::move(out));
}

}  // namespace holdfast::server
