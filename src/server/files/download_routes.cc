// Downloads of files, by a flow and by a link.
#include <fmt/format.h>

#include <boost/asio/post.hpp>
#include <boost/beast/http/field.hpp>

#include "server/files/file_fields.h"
#include "server/files/transfers.h"
#include "server/http/problem.h"
#include "server/http/query.h"
#include "server/routes/receipt.h"
#include "server/routes/subject_limits.h"

namespace holdfast::server {
namespace {

/// The token is the only credential, so any page may use a link.
const std::string& linked_file_fields() {
  static const std::string fields =
      std::string(kFileFields) +
      "Access-Control-Allow-Origin: *\r\nCross-Origin-Resource-Policy: cross-origin\r\n"
      "Access-Control-Expose-Headers: Accept-Ranges, Content-Disposition, Content-Range, ETag, Repr-Digest\r\n";
  return fields;
}

/// Only a response with the file may be cached, and only by the browser (RFC 9111, 5.2.2.7).
void allow_caching(Exchange& exchange, std::chrono::seconds time) {
  if (time.count() <= 0) return;
  constexpr std::string_view kNoStore = "Cache-Control: no-store\r\n";
  static const std::string fields =
      std::string(linked_file_fields()).erase(kFileFields.find(kNoStore), kNoStore.size());
  exchange.set_standing_fields(fields);
  exchange.set_field("Cache-Control", fmt::format("private, max-age={}, must-revalidate", time.count()));
}

/// The flow is the first parameter. The field is the last, and a row's key stands before it.
Task<trustee::FilePlace> place_in_flow(const Service& service, const Exchange& exchange) {
  trustee::FilePlace out{{}, exchange.parameter(2), exchange.parameter(3), {}};
  if (!exchange.parameter(4).empty()) out.key = std::exchange(out.field, exchange.parameter(4));
  HF_CO_TRY(out.subject, co_await subject_of(service, exchange, exchange.parameter(1)));
  co_return out;
}

/// A range that depends on a date could join two files, because no date can be checked. The whole file is sent then, as
/// RFC 9110, 14.2 allows.
bool may_send_range(const Exchange& exchange, std::string_view etag) {
  using HttpField = boost::beast::http::field;
  if (exchange.is_head()) return false;
  if (exchange.has_field(HttpField::if_range)) return exchange.field(HttpField::if_range) == etag;
  return exchange.has_field(HttpField::if_match) || !exchange.has_field(HttpField::if_unmodified_since);
}

Task<void> send_file(Service& service, Exchange& exchange, trustee::Download& download,
                     std::chrono::seconds cache_for = {}) {
  using HttpField = boost::beast::http::field;
  const StoredFile& file = download.file();
  const std::string etag = '"' + to_hex(file.id.view()) + '"';
  // A 304 renews the cached response (RFC 9110, 15.4.5).
  if (!exchange.has_field(HttpField::if_match) &&
      matches_etag(exchange.list(HttpField::if_none_match), etag, Comparison::weak))
    allow_caching(exchange, cache_for);
  if (answer_failed_precondition(exchange, etag)) co_return Result<void>{};
  const auto asked =
      parse_range(may_send_range(exchange, etag) ? exchange.field(HttpField::range) : "", file.size_bytes);
  if (!asked) {
    exchange.set_field("Content-Range", fmt::format("bytes */{}", file.size_bytes));
    exchange.answer(416, "application/problem+json", problem_json(asked.error(), 416));
    co_return Result<void>{};
  }
  const auto [begin, end] = asked->value_or(ByteRange{0, file.size_bytes});
  // The first segments are read before the header is sent, so that a missing file gets a proper error.
  std::span<const Bytes> parts;
  if (begin < end && !exchange.is_head()) {
    HF_CO_TRY(parts, co_await read_logged(service, download, begin, end));
  }
  const Presentation presentation = presentation_of(file.media_type);
  exchange.set_field("Accept-Ranges", "bytes");
  exchange.set_field("ETag", etag);
  allow_caching(exchange, cache_for);
  if (download.has_hash())
    exchange.set_field("Repr-Digest", "sha-256=:" + to_base64(file.sha256.view()) + ":");  // RFC 9530, 3
  exchange.set_field("Content-Disposition", content_disposition(presentation.is_inline, file.name));
  if (*asked) exchange.set_field("Content-Range", fmt::format("bytes {}-{}/{}", begin, end - 1, file.size_bytes));
  exchange.watch(download.check());
  HF_CO_CHECK(co_await exchange.begin_body(*asked ? 206 : 200, presentation.content_type, end - begin));
  const auto loop = co_await boost::asio::this_coro::executor;
  for (std::uint64_t offset = begin; !parts.empty();) {
    for (const Bytes& part : parts) {
      HF_CO_CHECK(co_await exchange.send(part));
      offset += part.size();
      // A fast client never makes a send wait, so the loop's other connections get their turn here.
      if (&part != &parts.back()) co_await boost::asio::post(loop, trustee::kAwait);
    }
    if (offset == end) break;
    HF_CO_TRY(parts, co_await read_logged(service, download, offset, end));
  }
  co_return Result<void>{};
}

Task<void> download_file(Service& service, Exchange& exchange) {
  exchange.set_standing_fields(kFileFields);
  HF_CO_TRY(trustee::FilePlace place, co_await place_in_flow(service, exchange));
  HF_CO_TRY(const auto ticket, ticket_of(exchange));
  HF_CO_TRY(
      const trustee::ReleasedFile released,
      co_await service.trustee.downloads().release(exchange.caller(), exchange.parameter(0), std::move(place), ticket));
  set_receipt_fields(exchange, released.disclosure);
  co_return co_await send_file(service, exchange, *released.download);
}

Task<void> link_file(Service& service, Exchange& exchange) {
  static constexpr std::string_view kKnown[] = {"seconds"};
  HF_CO_CHECK(refuse_link_conditions(exchange));
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  HF_CO_TRY(const std::size_t seconds,
            query.count("seconds", 0, std::chrono::seconds(agreement::kLinkLifetimeMax).count()));
  std::optional<std::chrono::seconds> lifetime;
  if (seconds > 0) lifetime.emplace(seconds);
  HF_CO_TRY(trustee::FilePlace place, co_await place_in_flow(service, exchange));
  HF_CO_TRY(const auto ticket, ticket_of(exchange));
  HF_CO_TRY(const trustee::FileLink link,
            co_await service.trustee.downloads().make_link(exchange.caller(), exchange.parameter(0), std::move(place),
                                                           lifetime, ticket));
  answer_link(service, exchange, kFileLinkPrefix, link);
  co_return Result<void>{};
}

Task<void> link_own_file(Service& service, Exchange& exchange) {
  HF_CO_CHECK(refuse_link_conditions(exchange));
  HF_CO_TRY(const trustee::FileLink link, co_await service.trustee.downloads().make_own_link(
                                              exchange.caller(), exchange.parameter(0), exchange.parameter(1)));
  answer_link(service, exchange, kFileLinkPrefix, link);
  co_return Result<void>{};
}

Task<void> download_linked(Service& service, Exchange& exchange) {
  exchange.set_standing_fields(linked_file_fields());
  // The first name is the file's own, and only serves the client.
  const std::string& name = exchange.parameter(1);
  std::string member = name.find('/') == std::string::npos ? "" : name.substr(name.find('/') + 1);
  HF_CO_TRY(const trustee::LinkedDownload linked,
            co_await service.trustee.downloads().follow_link(exchange.parameter(0), std::move(member)));
  co_return co_await send_file(service, exchange, *linked.download, linked.cache_for);
}

/// A script's request with a Range field may need a preflight (WHATWG Fetch, 3.2).
Task<void> allow_ranges(Service&, Exchange& exchange) {
  exchange.set_standing_fields(linked_file_fields());
  exchange.set_field("Access-Control-Allow-Headers",
                     "Range, If-Range, If-Match, If-None-Match, If-Modified-Since, If-Unmodified-Since");
  exchange.answer(204, "", "");
  co_return Result<void>{};
}

}  // namespace

std::vector<Operation> download_routes() {
  const Discloses by_flow =
      Discloses::by(Via::fields, Via::record_keys, Via::references, Via::parent_status, Via::flow_errors);
  const Discloses by_link = Discloses::by(Via::fields, Via::file_link, Via::record_keys, Via::references,
                                          Via::parent_status, Via::flow_errors);
  return {
      {.route = {"GET", "/v1/flows/{flow}/subjects/{subject}/files/{collection}/{field}"},
       .discloses = by_flow,
       .handler = download_file},
      {.route = {"GET", "/v1/flows/{flow}/subjects/{subject}/records/{collection}/{key}/files/{field}"},
       .discloses = by_flow,
       .handler = download_file},
      {.route = {"POST", "/v1/flows/{flow}/subjects/{subject}/files/{collection}/{field}/link", false, true},
       .discloses = by_link,
       .handler = link_file,
       .guards = Guards::none},
      {.route = {"POST", "/v1/flows/{flow}/subjects/{subject}/records/{collection}/{key}/files/{field}/link", false,
                 true},
       .discloses = by_link,
       .handler = link_file,
       .guards = Guards::none},
      {.route = {"POST", kOwnFileLinkPath},
       .discloses = Discloses::by(Via::exports, Via::shared_exports),
       .handler = link_own_file,
       .guards = Guards::none},
      {.route = {"GET", "/v1/files/{token}"},
       .discloses = Discloses::by(Via::file_link),
       .audience = Audience::link,
       .handler = download_linked},
      {.route = {"OPTIONS", "/v1/files/{token}"},
       .discloses = Discloses::nothing(),
       .audience = Audience::link,
       .handler = allow_ranges,
       .guards = Guards::none},
      {.route = {"GET", "/v1/files/{token}/{name...}"},
       .discloses = Discloses::by(Via::file_link),
       .audience = Audience::link,
       .handler = download_linked},
      {.route = {"OPTIONS", "/v1/files/{token}/{name...}"},
       .discloses = Discloses::nothing(),
       .audience = Audience::link,
       .handler = allow_ranges,
       .guards = Guards::none},
  };
}

}  // namespace holdfast::server
