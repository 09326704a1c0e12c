#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "server/files/transfers.h"
#include "server/http/problem.h"
#include "server/http/query.h"
#include "server/routes/batch.h"
#include "server/routes/receipt.h"
#include "server/routes/routes.h"
#include "trustee/errors.h"
#include "trustee/read/reads.h"
#include "trustee/read/store_readers.h"

namespace holdfast::server {
namespace {

/// Appends the member "links", unless there are none. All links of a release expire together.
void append_links(std::string& out, std::string_view origin, std::span<const trustee::LinkedFile> links) {
  if (links.empty()) return;
  const std::string expires = to_rfc3339(links.front().expires);
  out += R"("links":{)";
  for (const trustee::LinkedFile& link : links) {
    out.append("\"").append(to_hex(link.id.view())).append(R"(":{"url":)").append(origin).append(kFileLinkPrefix);
    out.append(link.path).append(R"(","path":")").append(kFileLinkPrefix).append(link.path);
    out.append(R"(","expires":")").append(expires).append(&link == &links.back() ? R"("}},)" : R"("},)");
  }
}

/// Ends a JSON object with the members of a release. The data stands last, where clients cut it out byte for byte.
void append_disclosure(std::string& out, const trustee::Disclosure& disclosure) {
  if (disclosure.pseudonym) out += fmt::format(R"("pseudonym":"{}",)", to_base64url(disclosure.pseudonym->view()));
  for (const Pseudonym& each : disclosure.referenced) {
    out += &each == &disclosure.referenced.front() ? R"("referenced":[")" : R"(,")";
    out += to_base64url(each.view()) + (&each == &disclosure.referenced.back() ? R"("],)" : R"(")");
  }
  out.append(R"("receipt":)").append(fmt::format_int(disclosure.receipt).c_str()).append(R"(,"salt":")");
  out.append(to_hex(disclosure.salt)).append(R"(","data":)").append(disclosure.payload).push_back('}');
}

/// Calls `copy` and returns true, unless it copies too many bytes for the event loop.
template <class Copy>
bool try_copying(std::size_t bytes, const Copy& copy) {
  constexpr std::size_t kBytesOnLoopMax = 1u << 20;
  if (bytes <= kBytesOnLoopMax) copy();
  return bytes <= kBytesOnLoopMax;
}

using std::chrono::steady_clock;

constexpr std::size_t kBatchSubjects = 1000;

std::chrono::microseconds since(steady_clock::time_point start) {
  return std::chrono::duration_cast<std::chrono::microseconds>(steady_clock::now() - start);
}

Task<void> release(Service& service, Exchange& exchange, std::optional<trustee::RecordsWanted> wanted) {
  const auto start = steady_clock::now();
  const std::string& flow = exchange.parameter(0);
  std::string subject = exchange.parameter(1);
  // Most reads name the id exactly, and then need no coroutine frame to resolve it.
  if (ids_as_written(exchange) != false) {
    HF_CO_TRY(subject, co_await subject_of(service, exchange, exchange.parameter(1)));
  }
  HF_CO_TRY(const auto ticket, ticket_of(exchange));
  auto disclosed =
      co_await service.trustee.reads().disclose(exchange.caller(), flow, std::move(subject), std::move(wanted), ticket);
  if (!disclosed) co_return std::unexpected<Error>(std::move(disclosed).error());
  service.metrics.observe_flow(flow, since(start));
  set_receipt_fields(exchange, *disclosed);
  exchange.set_field("Cache-Control", "no-store");
  if (disclosed->version) exchange.set_field("ETag", to_etag({*disclosed->version, disclosed->view}));
  exchange.answer(200, kJson, std::move(disclosed->payload));
  co_return Result<void>{};
}

Task<void> disclose(Service& service, Exchange& exchange) { return release(service, exchange, std::nullopt); }

Result<trustee::RecordsWanted> records_wanted(const Exchange& exchange) {
  static constexpr std::string_view kKnown[] = {"newest", "after", "before", "since", "until", "cursor"};
  HF_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  trustee::RecordsWanted out{exchange.parameter(2)};
  HF_TRY(out.newest, query.count("newest", trustee::kPageUsual, trustee::kPageMax));
  out.after = query.text("after");
  out.before = query.text("before");
  HF_TRY(out.since, query.time("since"));
  HF_TRY(out.until, query.time("until"));
  out.cursor = query.text("cursor").value_or("");
  return out;
}

Task<void> disclose_records(Service& service, Exchange& exchange) {
  HF_CO_TRY(trustee::RecordsWanted wanted, records_wanted(exchange));
  std::optional<trustee::RecordsWanted> some = std::move(wanted);
  co_return co_await release(service, exchange, std::move(some));
}

Task<void> disclose_by_key(Service& service, Exchange& exchange) {
  std::optional<trustee::RecordsWanted> one =
      trustee::RecordsWanted{.collection = exchange.parameter(2), .key = exchange.parameter(3)};
  return release(service, exchange, std::move(one));
}

void append_result(std::string& out, std::string_view origin, const trustee::QueryResult& result) {
  const auto member = [&out](std::string_view name, std::string_view text) {
    out.append("\"").append(name).append("\":").append(json_string(text)).push_back(',');
  };
  out += out.back() == '[' ? "{" : ",{";
  if (result.subject) member("subject", *result.subject);
  if (result.key) member("key", *result.key);
  if (result.deposited) member("deposited", to_rfc3339(*result.deposited));
  if (result.erased_subject) member("erased_subject", *result.erased_subject);
  if (result.held_until) member("held_until", to_rfc3339(*result.held_until));
  if (result.disclosure.version) member("etag", to_etag({*result.disclosure.version, result.disclosure.view}));
  append_links(out, origin, result.disclosure.links);
  append_disclosure(out, result.disclosure);
}

Task<void> query_index(Service& service, Exchange& exchange) {
  const auto start = steady_clock::now();
  HF_CO_CHECK(exchange.require_media(kJson));
  const std::string& flow = exchange.parameter(0);
  HF_CO_TRY(std::string request, co_await exchange.body());
  HF_CO_TRY(const auto ticket, ticket_of(exchange));
  HF_CO_TRY(const trustee::QueryResults page,
            co_await service.trustee.reads().query(exchange.caller(), flow, std::move(request), ticket));
  service.metrics.observe_flow(flow, since(start));
  std::string body = R"({"records":[)";
  body.reserve(512 * page.records.size());
  const std::string origin = link_origin(service, exchange);
  const auto append = [&] {
    for (const trustee::QueryResult& result : page.records) append_result(body, origin, result);
    body += page.next ? R"(],"next":")" + *page.next + "\"}" : "]}";
  };
  std::size_t data_bytes = 0;
  for (const trustee::QueryResult& result : page.records) data_bytes += result.disclosure.payload.size();
  if (!try_copying(data_bytes, append)) co_await service.trustee.readers().run_off_loop(append);
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(body));
  co_return Result<void>{};
}

Task<void> count_index(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(std::string request, co_await exchange.body());
  HF_CO_TRY(const auto ticket, ticket_of(exchange));
  HF_CO_TRY(trustee::Disclosure counted, co_await service.trustee.reads().count(
                                             exchange.caller(), exchange.parameter(0), std::move(request), ticket));
  set_receipt_fields(exchange, counted);
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(counted.payload));
  co_return Result<void>{};
}

/// The value that somebody is found by comes in the body, since paths are written to logs; the answer is that of a
/// batch's line.
Task<void> find(Service& service, Exchange& exchange) {
  const auto start = steady_clock::now();
  HF_CO_CHECK(exchange.require_media(kJson));
  const std::string& flow = exchange.parameter(0);
  HF_CO_TRY(std::string wanted, co_await exchange.body());
  HF_CO_TRY(const auto ticket, ticket_of(exchange));
  auto found = co_await service.trustee.reads().find(exchange.caller(), flow, std::move(wanted), ticket);
  if (!found) co_return std::unexpected<Error>(std::move(found).error());
  service.metrics.observe_flow(flow, since(start));
  const trustee::Disclosure& disclosure = found->disclosure;
  exchange.set_field("Holdfast-Receipt", std::to_string(disclosure.receipt));
  exchange.set_field("Cache-Control", "no-store");
  std::string body = found->id ? fmt::format(R"({{"subject":{},)", json_string(*found->id)) : "{";
  const auto append = [&] { append_disclosure(body, disclosure); };
  if (!try_copying(disclosure.payload.size(), append)) co_await service.trustee.readers().run_off_loop(append);
  exchange.answer(200, kJson, std::move(body));
  co_return Result<void>{};
}

Task<void> aggregate(Service& service, Exchange& exchange) {
  auto disclosed = co_await service.trustee.reads().aggregate(exchange.caller(), exchange.parameter(0));
  if (!disclosed) co_return std::unexpected<Error>(std::move(disclosed).error());
  set_receipt_fields(exchange, *disclosed);
  if (disclosed->renews_at) exchange.set_field("Holdfast-Renews-At", to_rfc3339(*disclosed->renews_at));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(disclosed->payload));
  co_return Result<void>{};
}

Result<trustee::LinksWanted> links_wanted(const Exchange& exchange) {
  static constexpr std::string_view kKnown[] = {"links"};
  HF_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  const std::string names = query.text("links").value_or("false");
  trustee::LinksWanted out{names == "true", {}};
  if (out.all || names == "false") return out;
  for (std::size_t begin = 0, end = 0; begin <= names.size(); begin = end + 1) {
    end = std::min(names.find(',', begin), names.size());
    if (out.fields.insert(names.substr(begin, end - begin)).first->find('.') == std::string::npos)
      return fail(Code::invalid, "request.query", "links", "expected true, or file fields such as posts.video,posts.poster");
  }
  return out;
}

void append_item(std::string& out, std::string_view origin, const trustee::BatchItem& item) {
  out.append(R"({"subject":)").append(json_string(item.subject)).push_back(',');
  if (!item.disclosure) return append_error(out, item.disclosure.error());
  append_links(out, origin, item.disclosure->links);
  append_disclosure(out, *item.disclosure);
  out.push_back('\n');
}

/// When nothing of the flow is open to this caller, the request as a whole is refused.
const Error* common_refusal(const std::vector<trustee::BatchItem>& items) {
  if (items.empty()) return nullptr;
  for (const auto& item : items) {
    if (item.disclosure) return nullptr;
    const Error& error = item.disclosure.error();
    if (!trustee::is_of_flow(error) || error.slug != items.front().disclosure.error().slug) return nullptr;
  }
  return &items.front().disclosure.error();
}

/// Up to kBatchSubjects of a batch: asked for under one sync, answered in the order in which they came.
Task<void> answer_lines(Service& service, Exchange& exchange, std::vector<BatchRequest> requests) {
  HF_CO_TRY(const trustee::LinksWanted links, links_wanted(exchange));
  const std::string origin = link_origin(service, exchange);
  std::vector<std::string> subjects;
  for (const BatchRequest& request : requests) {
    if (!request.subject) continue;
    const Result<std::string> subject = co_await subject_of(service, exchange, *request.subject);
    subjects.push_back(subject.value_or(*request.subject));
  }
  std::vector<trustee::BatchItem> items;
  if (!subjects.empty()) {
    HF_CO_TRY(const auto ticket, ticket_of(exchange));
    items = co_await service.trustee.reads().disclose_batch(exchange.caller(), exchange.parameter(0),
                                                            std::move(subjects), ticket, &links);
  }
  if (exchange.state() == Exchange::State::open) {
    if (const Error* refusal = common_refusal(items)) co_return std::unexpected<Error>(*refusal);
    exchange.set_field("Cache-Control", "no-store");
    HF_CO_CHECK(co_await exchange.begin_stream(kNdjson));
  }
  std::string out;
  auto item = items.begin();
  for (const BatchRequest& request : requests) {
    if (request.subject) {
      HF_ASSERT(item != items.end());
      item->subject = *request.subject;  // as it was asked for
      const auto append = [&] { append_item(out, origin, *item); };
      if (!try_copying(item->disclosure ? item->disclosure->payload.size() : 0, append))
        co_await service.trustee.readers().run_off_loop(append);
      ++item;
    } else {
      fmt::format_to(std::back_inserter(out), R"({{"line":{},)", request.line);
      append_error(out, request.subject.error());
    }
    if (out.size() < kPieceBytes) continue;
    HF_CO_CHECK(co_await exchange.send(out));
    out.clear();
  }
  co_return co_await exchange.send(out);
}

Task<void> batch(Service& service, Exchange& exchange) {
  return answer_batch(service, exchange, {answer_lines, kBatchSubjects, BatchTerms::When::as_they_come});
}

}  // namespace

std::vector<Operation> flow_routes() {
  return {
      {.route = {"GET", "/v1/flows/{flow}/subjects/{subject}"},
       .discloses = Discloses::by(Via::fields, Via::module_output, Via::record_keys, Via::record_ids, Via::references, Via::parent_status,
                                  Via::flow_errors),
       .handler = disclose,
       .on_followers = true},
      {.route = {"GET", "/v1/flows/{flow}/subjects/{subject}/records/{collection}", false, true},
       .discloses = Discloses::by(Via::fields, Via::record_keys, Via::deposit_times, Via::record_ids, Via::references, Via::parent_status,
                                  Via::flow_errors),
       .handler = disclose_records,
       .on_followers = true},
      {.route = {"GET", "/v1/flows/{flow}/subjects/{subject}/records/{collection}/{key}"},
       .discloses = Discloses::by(Via::fields, Via::record_keys, Via::deposit_times, Via::record_ids, Via::references, Via::parent_status,
                                  Via::flow_errors),
       .handler = disclose_by_key,
       .on_followers = true},
      {.route = {"POST", "/v1/flows/{flow}/query"},
       .discloses = Discloses::by(Via::query, Via::fields, Via::file_link,
                                  Via::record_keys, Via::deposit_times, Via::record_ids,
                                  Via::references, Via::parent_status),
       .handler = query_index,
       .guards = Guards::none},
      {.route = {"POST", "/v1/flows/{flow}/count"},
       .discloses = Discloses::by(Via::count, Via::references, Via::parent_status),
       .handler = count_index,
       .guards = Guards::none},
      with_guards(Guards::none, {{"POST", "/v1/flows/{flow}/batch", false, true},
                                 Discloses::by(Via::fields, Via::file_link, Via::module_output, Via::record_keys, Via::record_ids,
                                               Via::references, Via::parent_status, Via::flow_errors),
                                 Audience::certificate,
                                 batch}),
      {.route = {"POST", "/v1/flows/{flow}/find"},
       .discloses = Discloses::by(Via::lookup, Via::fields, Via::subject_ids, Via::record_keys, Via::record_ids,
                                  Via::references, Via::parent_status, Via::flow_errors),
       .handler = find,
       .on_followers = true,
       .guards = Guards::none},
      {{"GET", "/v1/flows/{flow}/aggregate"}, Discloses::by(Via::aggregate), Audience::certificate, aggregate},
  };
}

}  // namespace holdfast::server
