// What brings a release to production: the keys for its agreement, its signatures, and its uploads.
#include <boost/json.hpp>
#include <filesystem>

#include "base/file.h"
#include "evidence/log.h"
#include "protocol/uploads.h"
#include "server/files/upload_shelf.h"
#include "server/http/query.h"
#include "server/routes/routes.h"
#include "trustee/governance/governance.h"

namespace holdfast::server {
namespace {

using UploadUse = trustee::Governance::UploadUse;

/// An envelope of 1 MiB, and manifests of 4 MiB as a JSON string.
constexpr std::size_t kOfferBytesMax = 10U << 20;

Result<void> answer_uncached(Exchange& exchange, Result<std::string> body, std::string_view type = kJson) {
  HF_CHECK(body);
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, type, *std::move(body));
  return {};
}

/// Creates the key when it is first needed. The trustee may move the private one to the gateway's machine.
Result<std::string> gateway_key(const Config& config) {
  static std::mutex creating;
  const std::scoped_lock lock(creating);
  const std::string stem = config.folder + std::string(protocol::kGatewayKeyStem);
  if (access((stem + ".vkey").c_str(), F_OK) != 0) {
    const bool exists = access((stem + ".key").c_str(), F_OK) == 0;
    HF_TRY(const SigningKey key, exists ? SigningKey::load(stem + ".key") : SigningKey::generate("gateway"));
    std::error_code ignored;
    std::filesystem::create_directory(config.folder + "/clients", ignored);
    if (!exists) HF_CHECK(key.save(stem + ".key"));
    HF_CHECK(write_file(stem + ".vkey", key.verifier().text() + "\n"));
  }
  return read_file(stem + ".vkey", 4096);
}

Result<std::string> describe_keys(Service& service) {
  const auto text_of = [](const Result<std::string>& file) -> Result<std::string> {
    HF_CHECK(file);
    HF_TRY(const VerifierKey key, VerifierKey::parse(*file));
    return key.text();
  };
  boost::json::object parties;
  std::error_code absent;
  for (const auto& file : std::filesystem::directory_iterator(service.config.folder + "/parties", absent)) {
    if (file.path().extension() != ".vkey") continue;
    if (const auto key = text_of(read_file(file.path(), 4096))) parties[file.path().stem().string()] = *key;
  }
  HF_TRY(const std::string gateway, text_of(gateway_key(service.config)));
  return boost::json::serialize(
      boost::json::object{{"parties", parties}, {"log", service.trustee.log().key().text()}, {"gateway", gateway}});
}

Task<void> show_keys(Service& service, Exchange& exchange) {
  const std::function<Result<std::string>()> work = [&service] { return describe_keys(service); };
  auto keys = co_await service.trustee.governance().use_uploads(exchange.caller(), "", UploadUse::prepare, work);
  co_return answer_uncached(exchange, std::move(keys));
}

Task<void> list_offers(Service& service, Exchange& exchange) {
  auto listed = co_await service.trustee.governance().offers(exchange.caller());
  co_return answer_uncached(exchange, std::move(listed));
}

Task<void> show_offer(Service& service, Exchange& exchange) {
  auto shown = co_await service.trustee.governance().show_offer(exchange.caller(), exchange.parameter(0));
  co_return answer_uncached(exchange, std::move(shown));
}

template <bool kIsNew>
Task<void> put_offer(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(std::string body, co_await exchange.body(kOfferBytesMax));
  auto state = co_await service.trustee.governance().put_offer(exchange.caller(), exchange.parameter(0),
                                                               std::move(body), kIsNew, service.trustee.modules());
  co_return answer_uncached(exchange, std::move(state));
}

Task<void> list_workload_uploads(Service& service, Exchange& exchange) {
  const std::function<Result<std::string>()> work = [&] { return service.uploads->list(exchange.parameter(0)); };
  auto listed = co_await service.trustee.governance().use_uploads(exchange.caller(), exchange.parameter(0),
                                                                  UploadUse::list, work);
  co_return answer_uncached(exchange, std::move(listed));
}

template <UploadUse kUse>
Task<void> use_upload(Service& service, Exchange& exchange) {
  static constexpr std::string_view kKnown[] = {"tag", "offset", "last"};
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  const UploadShelf::Key key{exchange.parameter(0), exchange.parameter(1), query.text("tag").value_or("")};
  const auto offset = parse_number(query.text("offset").value_or("0"));
  if (!offset) co_return fail(Code::invalid, "request.query", "offset", "expected a number");
  std::string bytes;
  if (kUse == UploadUse::write) {
    HF_CO_CHECK(exchange.require_media("application/octet-stream"));
    HF_CO_TRY(bytes, co_await exchange.body(protocol::kUploadPieceBytes));
  }
  const std::function<Result<std::string>()> work = [&, at = *offset]() -> Result<std::string> {
    if (kUse == UploadUse::read) return service.uploads->read(key, at);
    HF_CHECK(kUse == UploadUse::write ? service.uploads->write(key, at, bytes, query.text("last") == "true")
                                      : service.uploads->remove(key.workload, key.name));
    return "{}\n";
  };
  auto done = co_await service.trustee.governance().use_uploads(exchange.caller(), key.workload, kUse, work,
                                                                protocol::is_of_pack(key.name));
  co_return answer_uncached(exchange, std::move(done), kUse == UploadUse::read ? "application/octet-stream" : kJson);
}

}  // namespace

std::vector<Operation> release_routes() {
  const auto route = [](Route path, Handler handler) {
    return Operation{path, Discloses::nothing(), Audience::certificate, handler};
  };
  constexpr std::string_view kUpload = "/v1/workloads/{workload}/uploads/{upload}";
  return {
      route({"GET", "/v1/keys"}, show_keys),
      route({"GET", "/v1/releases"}, list_offers),
      route({"GET", "/v1/releases/{workload}"}, show_offer),
      route({"PUT", "/v1/releases/{workload}"}, put_offer<true>),
      route({"POST", "/v1/releases/{workload}/signatures"}, put_offer<false>),
      route({"GET", "/v1/workloads/{workload}/uploads"}, list_workload_uploads),
      // Only the gateway reads an upload, and the operator has sent it.
      route({"GET", kUpload, false, true}, use_upload<UploadUse::read>),
      route({"PUT", kUpload, false, true}, use_upload<UploadUse::write>),
      route({"DELETE", kUpload}, use_upload<UploadUse::remove>),
  };
}

}  // namespace holdfast::server
