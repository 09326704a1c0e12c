#include "server/routes/gateway_access.h"

#include <algorithm>
#include <array>

#include "base/gateway_proof.h"
#include "base/protocol.h"
#include "base/secret.h"
#include "server/http/fields.h"
#include "trustee/workloads/workloads.h"

namespace holdfast::server {
namespace {

constexpr std::array<std::string_view, 12> kBackendPaths{
    "/v1/uploads/", "/v1/flows/",    "/v1/collections/", "/v1/subjects/", "/v1/erasures",       "/v1/objections/",
    "/v1/notices",  "/v1/receipts/", "/v1/entries/",     "/v1/writes",    "/v1/mirror/reports", "/v1/mirror/rights"};

bool is_for_backends(const Operation& operation) {
  const Route& route = operation.route;
  const bool is_public = operation.audience == Audience::anyone || operation.audience == Audience::anyone_plain;
  if (route.method == "GET" && (is_public || route.path == "/v1/agreement")) return true;
  return std::ranges::any_of(kBackendPaths, [&](std::string_view path) { return route.path.starts_with(path); });
}

bool has_proof(const Exchange& exchange, const Peer& peer) {
  const std::string_view proof = exchange.field(kGatewayProofField);
  if (proof.empty()) return false;
  if (equal_in_constant_time(proof, peer.gateway_proof)) return true;
  if (!is_gateway_proof(proof, peer.certificate)) return false;
  peer.gateway_proof = proof;
  return true;
}

}  // namespace

Result<void> check_client_protocol(std::string_view target, const Exchange& exchange) {
  const bool is_mirror = target == "/v1/mirror/reports" || target == "/v1/mirror/rights";
  const bool is_gateway = target.starts_with("/v1/workloads") && !exchange.field(kGatewayProofField).empty();
  if (exchange.caller().kind != Caller::Kind::party || !(is_mirror || is_gateway)) return {};
  return check_protocol(kProtocol, parse_number(exchange.field(kProtocolField)).value_or(0),
                        is_mirror ? "mirror" : "gateway");
}

Result<void> check_gateway_access(Service& service, const Operation& operation, const Exchange& exchange,
                                  const Peer& peer) {
  if (is_for_backends(operation)) return {};
  const std::string_view path = operation.route.path;
  if ((path.starts_with("/v1/workloads") || path == "/v1/certificate/renewal") && has_proof(exchange, peer)) return {};
  Error error{Code::refused, "caller.workload", "",
              "a confined workload can use only flows, collections, subject requests, notices and receipts"};
  service.trustee.workloads().record_refusal(exchange.caller(), error);
  return std::unexpected<Error>(std::move(error));
}

}  // namespace holdfast::server
