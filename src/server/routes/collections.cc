#include <fmt/format.h>

#include <boost/beast/http/field.hpp>

#include "server/http/problem.h"
#include "server/http/query.h"
#include "server/routes/deposits.h"
#include "server/routes/guards.h"
#include "server/routes/receipt.h"
#include "server/routes/routes.h"
#include "server/routes/store_read.h"
#include "server/routes/write_list.h"
#include "trustee/governance/unfit.h"
#include "trustee/read/reads.h"
#include "trustee/write/writes.h"

namespace holdfast::server {
namespace {

namespace http = boost::beast::http;

/// One write to the record that the path names. A row's key is its third parameter.
template <trustee::Write::Op kOp>
Task<void> write_record(Service& service, Exchange& exchange) {
  using Op = trustee::Write::Op;
  if (kOp != Op::remove)
    HF_CO_CHECK(kOp == Op::merge ? exchange.require_media(kMergePatch, kJson) : exchange.require_media(kJson));
  std::vector<trustee::Write> writes(1);
  trustee::Write& write = writes.front();
  write.op = kOp;
  write.collection = exchange.parameter(0);
  if (!exchange.parameter(2).empty()) write.key = exchange.parameter(2);
  HF_CO_TRY(write.precondition, precondition_of(exchange));
  HF_CO_TRY(write.recreates, wants_recreation(exchange));
  HF_CO_TRY(std::optional<std::string> key, idempotency_key(exchange));
  if (kOp != Op::remove) {
    HF_CO_TRY(write.json, co_await exchange.body());
  }
  HF_CO_TRY(const trustee::Deposit deposit,
            co_await service.trustee.writes().write(exchange.caller(), exchange.parameter(1), std::move(writes),
                                                    std::move(key)));
  answer_deposit(exchange, deposit);
  co_return Result<void>{};
}

Task<void> write_several(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_CHECK(refuse_request_condition(exchange));
  HF_CO_TRY(std::optional<std::string> key, idempotency_key(exchange));
  HF_CO_TRY(const std::string body, co_await exchange.body());
  HF_CO_TRY(std::vector<trustee::Write> writes, parse_writes(body));
  HF_CO_TRY(const bool recreates, wants_recreation(exchange));
  if (!writes.empty()) writes.front().recreates = recreates;
  HF_CO_TRY(trustee::Deposit deposit, co_await service.trustee.writes().write(exchange.caller(), exchange.parameter(0),
                                                                              std::move(writes), std::move(key)));
  deposit.further.emplace(deposit.further.begin(), deposit.outcome, deposit.version);
  std::string out = R"({"results":[)";
  for (const auto& [outcome, version] : deposit.further) {
    fmt::format_to(std::back_inserter(out), R"({}{{"outcome":"{}")", out.back() == '[' ? "" : ",", name_of(outcome));
    out += version == 0 ? "}" : R"(,"etag":)" + json_string(to_etag({version})) + "}";
  }
  exchange.set_field("Holdfast-Receipt", std::to_string(deposit.receipt));
  exchange.answer(200, kJson, out + fmt::format("],\"receipt\":{}}}\n", deposit.receipt));
  co_return Result<void>{};
}

/// On whom the collection holds something; `of`: of these those alone that a cursor of the trustee's says.
Task<void> list_subjects_of(Service& service, Exchange& exchange, std::string_view of) {
  static constexpr std::string_view kKnown[] = {"limit", "cursor", "with"};
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, std::span(kKnown).first(of.empty() ? 3 : 2)));
  trustee::SubjectsWanted wanted{exchange.parameter(0)};
  HF_CO_TRY(wanted.limit, query.count("limit", trustee::kPageUsual, trustee::kPageMax));
  const auto with = query.text("with");
  if (with && with != "records") co_return fail(Code::invalid, "request.query", "with", "expected with=records");
  wanted.has_records = with.has_value();
  wanted.cursor = std::string(of) + query.text("cursor").value_or("");
  HF_CO_TRY(trustee::Disclosure listed,
            co_await service.trustee.reads().list_subjects(exchange.caller(), std::move(wanted)));
  set_receipt_fields(exchange, listed);
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(listed.payload));
  co_return Result<void>{};
}

Task<void> list_subjects(Service& service, Exchange& exchange) { return list_subjects_of(service, exchange, {}); }
Task<void> list_unfit(Service& service, Exchange& exchange) {
  return list_subjects_of(service, exchange, trustee::kUnfitCursor);
}

std::string to_json(const trustee::ImportSummary& summary, trustee::Sync sync) {
  std::string out = fmt::format(R"({{"rows":{},"accepted":{},"unchanged":{},"rejected":{})", summary.rows,
                                summary.accepted, summary.unchanged, summary.rejected);
  if (summary.last_receipt > 0) {  // entry 0 is the first adoption
    fmt::format_to(std::back_inserter(out), R"(,"first_receipt":{},"last_receipt":{})", summary.first_receipt,
                   summary.last_receipt);
  }
  fmt::format_to(std::back_inserter(out),
                 R"(,"created":{},"changed":{},"replaced":{},"emptied":{},"without_values":{})", summary.created,
                 summary.changed, summary.replaced, summary.emptied, summary.without_values);
  if (sync != trustee::Sync::off) {
    fmt::format_to(std::back_inserter(out), R"(,"rejected_lines":[{}],"absent_lines":[{}])",
                   fmt::join(summary.rejected_lines, ","), fmt::join(summary.absent_lines, ","));
  }
  if (summary.deferred) out.append(R"(,"deferred":)").append(*summary.deferred);
  out += R"(,"errors":[)";
  for (const auto& problem : summary.problems) {
    if (out.back() != '[') out.push_back(',');
    fmt::format_to(std::back_inserter(out), R"({{"line":{},"field":{},"code":{},"detail":{}}})", problem.line,
                   json_string(problem.field), json_string(problem.code), json_string(problem.detail));
  }
  return out + "]}\n";
}

Result<trustee::Sync> sync_of(const Exchange& exchange) {
  constexpr std::string_view kField = "Holdfast-Sync";
  const std::string_view given = exchange.field(kField);
  if (given.data() == nullptr) return trustee::Sync::off;
  if (given == "skip-erased") return trustee::Sync::skip_erased;
  if (given == "all") return trustee::Sync::all;
  if (given == "mirror") return trustee::Sync::mirror;
  return fail(Code::invalid, "request.sync", std::string(kField),
              "expected skip-erased, all or mirror, or no such header");
}

Result<trustee::ReferenceStep> reference_step_of(const Exchange& exchange) {
  constexpr std::string_view kField = "Holdfast-References";
  const std::string_view given = exchange.field(kField);
  if (given.data() == nullptr) return trustee::ReferenceStep::none;
  if (given == "defer") return trustee::ReferenceStep::defer;
  if (given == "check") return trustee::ReferenceStep::check;
  if (given == "declare") return trustee::ReferenceStep::declare;
  return fail(Code::invalid, "request.references", std::string(kField),
              "expected defer, check or declare, or no such header");
}

Task<void> get_sync_basis(Service& service, Exchange& exchange) {
  HF_CO_TRY(const trustee::SyncBasis basis,
            service.trustee.writes().sync_basis(exchange.caller(), exchange.parameter(0)));
  const std::string restored = basis.restored_at ? json_string(to_rfc3339(*basis.restored_at)) : "null";
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson,
                  fmt::format(R"({{"key":"{}","erasures":{},"time":"{}","remembered_since":"{}","restored_at":{},)"
                              "\"agreement\":{},\"acknowledged\":{}}}\n",
                              to_base64(basis.key.view()), basis.erasures, to_rfc3339(basis.now),
                              to_rfc3339(basis.remembered_since), restored, basis.agreement, basis.acknowledged));
  co_return Result<void>{};
}

Task<void> register_subjects(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_CHECK(refuse_request_condition(exchange));
  HF_CO_CHECK(idempotency_key(exchange));  // A repeat changes nothing, so no response is stored.
  HF_CO_TRY(std::string body, co_await exchange.body());
  HF_CO_TRY(std::string pseudonyms, co_await service.trustee.writes().register_subjects(
                                        exchange.caller(), exchange.parameter(0), std::move(body)));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(pseudonyms));
  co_return Result<void>{};
}

Task<void> import_body(Service& service, Exchange& exchange, bool merge) {
  HF_CO_CHECK(exchange.require_media(kNdjson, kCsv));
  const bool csv = media_type(exchange.field(http::field::content_type)) == kCsv;
  HF_CO_TRY(std::optional<std::string> key, idempotency_key(exchange));
  const auto format = csv ? trustee::ImportFormat::csv : trustee::ImportFormat::ndjson;
  HF_CO_TRY(const bool as_written, ids_as_written(exchange));
  const trustee::Whom whom = whom_of(exchange);
  HF_CO_TRY(const trustee::Sync sync, sync_of(exchange));
  HF_CO_TRY(const trustee::ReferenceStep references, reference_step_of(exchange));
  const std::string_view erased = exchange.field("Holdfast-Erased-References");
  if (!erased.empty() && (erased != "blank" || sync == trustee::Sync::off))
    co_return fail(Code::invalid, "request.references", "Holdfast-Erased-References",
                   "expected blank, together with Holdfast-Sync");
  HF_CO_TRY(const bool recreates, wants_recreation(exchange));
  const trustee::ImportTerms terms{merge, as_written, whom, sync, references, !erased.empty(), recreates};
  HF_CO_TRY(std::unique_ptr<trustee::Import> import,
            service.trustee.writes().import(exchange.caller(), exchange.parameter(0), format, std::move(key), terms));
  while (true) {
    HF_CO_TRY(std::string piece, co_await exchange.piece());
    if (piece.empty()) break;
    HF_CO_CHECK(co_await import->write(std::move(piece)));  // waits while the vault is behind, and so does the caller
  }
  HF_CO_TRY(const trustee::ImportSummary summary, co_await import->finish());
  exchange.answer(200, kJson, to_json(summary, sync));
  co_return Result<void>{};
}

Task<void> import_records(Service& service, Exchange& exchange) { return import_body(service, exchange, false); }
Task<void> merge_records(Service& service, Exchange& exchange) { return import_body(service, exchange, true); }

}  // namespace

Result<bool> ids_as_written(const Exchange& exchange) {
  constexpr std::string_view kField = "Holdfast-Subject-Ids";
  const std::string_view given = exchange.field(kField);
  if (given.data() == nullptr) return false;
  if (given == "as-written") return true;
  return fail(Code::invalid, "request.ids", std::string(kField), "expected as-written, or no such field");
}

Task<std::string> subject_of(const Service& service, const Exchange& exchange, const std::string& id) {
  HF_CO_TRY(const bool as_written, ids_as_written(exchange));
  if (!as_written) co_return id;
  const auto read = [&] { return service.trustee.writes().find_spelling(id); };
  co_return co_await read_store(service, read);
}

std::vector<Operation> collection_routes() {
  using Op = trustee::Write::Op;
  std::vector<Operation> routes{
      {{"PUT", "/v1/collections/{collection}/subjects/{subject}"},
       Discloses::by(Via::deposit_results, Via::missing_parent),
       Audience::certificate,
       write_record<Op::put>},
      {{"PATCH", "/v1/collections/{collection}/subjects/{subject}"},
       Discloses::by(Via::deposit_results, Via::missing_parent),
       Audience::certificate,
       write_record<Op::merge>},
      {{"POST", "/v1/collections/{collection}/subjects/{subject}/records/{key}"},
       Discloses::by(Via::deposit_results, Via::missing_parent),
       Audience::certificate,
       write_record<Op::create>},
      {{"PUT", "/v1/collections/{collection}/subjects/{subject}/records/{key}"},
       Discloses::by(Via::deposit_results, Via::missing_parent),
       Audience::certificate,
       write_record<Op::put>},
      {{"POST", "/v1/subjects/{subject}/writes"},
       Discloses::by(Via::deposit_results, Via::missing_parent),
       Audience::certificate,
       write_several},
      {{"POST", "/v1/writes"},
       Discloses::by(Via::deposit_results, Via::missing_parent, Via::request_results),
       Audience::certificate,
       write_stream},
      {{"PATCH", "/v1/collections/{collection}/subjects/{subject}/records/{key}"},
       Discloses::by(Via::deposit_results, Via::missing_parent),
       Audience::certificate,
       write_record<Op::merge>},
      {{"DELETE", "/v1/collections/{collection}/subjects/{subject}/records/{key}"},
       Discloses::by(Via::deposit_results, Via::missing_parent),
       Audience::certificate,
       write_record<Op::remove>},
      {{"GET", "/v1/collections/{collection}/subjects", false, true},
       Discloses::by(Via::listing, Via::mirror),
       Audience::certificate,
       list_subjects},
      {{"GET", "/v1/collections/{collection}/unfit", false, true},
       Discloses::by(Via::listing),
       Audience::certificate,
       list_unfit},
      {{"GET", "/v1/collections/{collection}/sync"},
       Discloses::by(Via::deposit_results, Via::missing_parent),
       Audience::certificate,
       get_sync_basis},
      {{"POST", "/v1/collections/{collection}/sync"},
       Discloses::by(Via::mirror),
       Audience::certificate,
       register_subjects},
      {{"POST", "/v1/collections/{collection}/import"},
       Discloses::by(Via::deposit_results, Via::missing_parent),
       Audience::certificate,
       import_records},
      {{"PATCH", "/v1/collections/{collection}/import"},
       Discloses::by(Via::deposit_results, Via::missing_parent),
       Audience::certificate,
       merge_records},
  };
  for (Operation& route : routes) {
    const bool has_etag = route.route.method != "POST" && route.route.path.ends_with("}");
    route.guards = has_etag ? Guards::own : Guards::own_idempotency;
  }
  return routes;
}

}  // namespace holdfast::server
