#include <fmt/format.h>

#include <boost/json/parse.hpp>

#include "base/clock.h"
#include "base/json.h"
#include "server/http/problem.h"
#include "server/http/tls.h"
#include "server/routes/enrolment.h"
#include "server/routes/routes.h"
#include "server/routes/store_read.h"
#include "trustee/governance/governance.h"
#include "trustee/read/evidence.h"
#include "trustee/upkeep/upkeep.h"

namespace holdfast::server {
namespace {

Task<void> show_agreement(Service& service, Exchange& exchange) {
  const auto read = [&] { return service.trustee.evidence().agreement_note(); };
  HF_CO_TRY(std::string note, co_await read_store(service, read));
  exchange.answer(200, kText, std::move(note));
  co_return Result<void>{};
}

Task<void> adopt(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media("text/plain"));
  HF_CO_TRY(std::string note, co_await exchange.body());
  HF_CO_CHECK(check_first_agreement(service, note));
  const bool confirmed = exchange.field("Holdfast-Confirm") == "data-loss";
  HF_CO_TRY(const trustee::Adoption adopted,
            co_await service.trustee.governance().adopt(exchange.caller(), std::move(note), confirmed));
  exchange.set_field("Holdfast-Receipt", std::to_string(adopted.receipt));
  exchange.answer(201, kJson, fmt::format("{{\"receipt\":{},{}}}\n", adopted.receipt, adopted.consequences));
  co_return Result<void>{};
}

/// What the trustee says of itself, and until when the server and its callers have certificates.
Task<void> status(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string body, service.trustee.status(exchange.caller()));
  const std::time_t server = service.metrics.certificate_end, authority = service.metrics.authority_end;
  const auto until = [](std::time_t end) { return to_rfc3339(UnixMillis{end} * 1000); };
  const std::vector<findings::Expiry> due = service.metrics.certificates_due(service.trustee);
  HF_CO_TRY(const std::string attention, co_await service.trustee.governance().attention(exchange.caller(), due));
  HF_ASSERT(body.ends_with('}'));
  body.pop_back();
  body.append(",").append(attention, 1, attention.size() - 2);
  body +=
      fmt::format(R"(,"certificates":{{"server-until":"{}","authority-until":"{}"}})", until(server), until(authority));
  std::string warnings;
  for (const std::string& warning :
       ending_soon(server, authority, std::time(nullptr), service.metrics.renews_certificate)) {
    warnings += (warnings.empty() ? "" : ",") + json_string(warning);
  }
  if (!warnings.empty()) body += R"(,"warnings":[)" + warnings + "]";
  body += '}';
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(body));
  co_return Result<void>{};
}

Task<void> acknowledge_finding(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(const std::string request, co_await exchange.body());
  const std::vector<findings::Expiry> due = service.metrics.certificates_due(service.trustee);
  HF_CO_TRY(std::string body, co_await service.trustee.governance().acknowledge(exchange.caller(), due, request));
  exchange.answer(200, kJson, std::move(body));
  co_return Result<void>{};
}

Task<void> rotate_root_key(Service& service, Exchange& exchange) {
  const bool discards_old = exchange.field("Holdfast-Confirm") == "data-loss";
  HF_CO_TRY(const std::uint64_t count,
            co_await service.trustee.upkeep().rotate_root_key(exchange.caller(), discards_old));
  exchange.answer(200, kJson, fmt::format("{{\"subjects\":{}}}\n", count));
  co_return Result<void>{};
}

Task<void> confirm_clock(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(const std::string body, co_await exchange.body());
  boost::json::error_code error;
  const boost::json::value value = boost::json::parse(body, error);
  const auto* object = error ? nullptr : value.if_object();
  const auto* said = object && object->size() == 1 && json_members(body) == 1 ? object->if_contains("time") : nullptr;
  const auto time = said && said->is_string() ? from_rfc3339(said->get_string()) : from_rfc3339("");
  if (!time) {
    co_return fail(Code::invalid, "request.json", "time",
                   "expected {\"time\": \"…\"}: the exact value of clock.machine in /v1/status");
  }
  HF_CO_TRY(const std::uint64_t index, co_await service.trustee.upkeep().confirm_clock(exchange.caller(), *time));
  exchange.set_field("Holdfast-Receipt", std::to_string(index));
  exchange.answer(200, kJson, fmt::format("{{\"receipt\":{}}}\n", index));
  co_return Result<void>{};
}

Task<void> settle_recovery(Service& service, Exchange& exchange) {
  HF_CO_TRY(const auto index, co_await service.trustee.upkeep().settle_recovery(exchange.caller()));
  exchange.answer(200, kJson,
                  index ? fmt::format("{{\"settled\":true,\"receipt\":{}}}\n", *index) : "{\"settled\":false}\n");
  co_return Result<void>{};
}

struct BackupPlaces {
  std::string directory, keys_directory;
};

Result<BackupPlaces> parse_places(std::string_view body) {
  const auto wrong = [] {
    return fail(Code::invalid, "request.json", "",
                "expected {\"directory\": \"…\", \"keys_directory\": \"…\"}, absolute paths on the server; or only "
                "\"rotate\", with \"always\", \"if-due\" or \"place\"");
  };
  boost::json::error_code error;
  const boost::json::value value = boost::json::parse(body, error);
  const auto* object = error ? nullptr : value.if_object();
  if (!object || object->size() != 2 || json_members(body) != 2) return wrong();
  const auto* directory = object->if_contains("directory");
  const auto* keys = object->if_contains("keys_directory");
  if (!directory || !keys || !directory->is_string() || !keys->is_string()) return wrong();
  BackupPlaces places{std::string(directory->get_string()), std::string(keys->get_string())};
  if (!places.directory.starts_with('/') || !places.keys_directory.starts_with('/')) return wrong();
  return places;
}

/// Empty unless "rotate" is the only member.
std::string rotation_in(std::string_view body) {
  boost::json::error_code error;
  const boost::json::value value = boost::json::parse(body, error);
  const auto* when = value.is_object() && json_members(body) == 1 ? value.get_object().if_contains("rotate") : nullptr;
  return when && when->is_string() ? std::string(when->get_string()) : "";
}

Task<void> backup(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(const std::string body, co_await exchange.body());
  if (const std::string when = rotation_in(body); when == "always" || when == "if-due" || when == "place") {
    trustee::Upkeep& upkeep = service.trustee.upkeep();
    auto taking = when == "place" ? upkeep.back_up_to_place(exchange.caller(), service.stopping)
                                  : upkeep.rotate_backups(exchange.caller(), when == "if-due", service.stopping);
    HF_CO_TRY(std::string report, co_await std::move(taking));
    exchange.answer(200, kJson, std::move(report));
    co_return Result<void>{};
  }
  HF_CO_TRY(BackupPlaces places, parse_places(body));
  HF_CO_CHECK(co_await service.trustee.upkeep().backup(exchange.caller(), std::move(places.directory),
                                                       std::move(places.keys_directory)));
  exchange.answer(204, "", "");
  co_return Result<void>{};
}

Result<std::uint64_t> index_of(const Exchange& exchange) {
  const auto index = parse_number(exchange.parameter(0));
  if (!index) return fail(Code::invalid, "request.index", "index", "expected the index of an entry, a whole number");
  return *index;
}

Task<void> receipt(Service& service, Exchange& exchange) {
  HF_CO_TRY(const std::uint64_t index, index_of(exchange));
  HF_CO_TRY(const evidence::TlogProof proof, co_await service.trustee.evidence().proof(index));
  exchange.answer(200, kText, proof.encode());
  co_return Result<void>{};
}

Task<void> entry(Service& service, Exchange& exchange) {
  HF_CO_TRY(const std::uint64_t index, index_of(exchange));
  const auto read = [&] { return service.trustee.log().entry(index); };
  HF_CO_TRY(Bytes bytes, co_await read_store(service, read));
  exchange.answer(200, kJson, std::move(bytes));
  co_return Result<void>{};
}

Task<void> private_part(Service& service, Exchange& exchange) {
  HF_CO_TRY(const std::uint64_t index, index_of(exchange));
  HF_CO_TRY(Bytes bytes, co_await service.trustee.evidence().private_part(exchange.caller(), index));
  exchange.answer(200, kJson, std::move(bytes));
  co_return Result<void>{};
}

}  // namespace

std::vector<Operation> governing_routes() {
  return {
      {{"GET", "/v1/agreement"}, Discloses::nothing(), Audience::certificate, show_agreement},
      {{"POST", "/v1/agreement"}, Discloses::nothing(), Audience::certificate, adopt},
      {{"GET", "/v1/status"}, Discloses::nothing(), Audience::certificate, status},
      {{"POST", "/v1/status"}, Discloses::nothing(), Audience::certificate, acknowledge_finding},
      {{"POST", "/v1/root-key/rotation"}, Discloses::nothing(), Audience::certificate, rotate_root_key},
      {{"POST", "/v1/clock"}, Discloses::nothing(), Audience::certificate, confirm_clock},
      {{"POST", "/v1/recovery/settlement"}, Discloses::nothing(), Audience::certificate, settle_recovery},
      {{"POST", "/v1/backup"}, Discloses::by(Via::custody), Audience::certificate, backup},
      {{"GET", "/v1/receipts/{index}"}, Discloses::by(Via::log), Audience::certificate, receipt},
      {{"GET", "/v1/entries/{index}"}, Discloses::by(Via::log), Audience::certificate, entry},
      {{"GET", "/v1/entries/{index}/private"},
       Discloses::by(Via::receipts, Via::audit),
       Audience::certificate,
       private_part},
  };
}

}  // namespace holdfast::server
