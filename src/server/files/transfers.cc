#include "server/files/transfers.h"

#include <fmt/format.h>

#include <boost/beast/http/field.hpp>

#include "server/files/file_fields.h"
#include "server/http/problem.h"
#include "server/routes/receipt.h"

namespace holdfast::server {

std::string link_origin(const Service& service, const Exchange& exchange) {
  const std::string origin = service.console
                                 ? service.console->url.substr(0, service.console->url.size() - 1)
                                 : "https://" + std::string(exchange.field(boost::beast::http::field::host));
  std::string out = json_string(origin);
  out.pop_back();
  return out;
}

std::string link_members(const Service& service, const Exchange& exchange, std::string_view path, UnixMillis expires) {
  return fmt::format(R"("url":{0}{1}","path":"{1}","expires":"{2}")", link_origin(service, exchange), path,
                     to_rfc3339(expires));
}

void answer_link(const Service& service, Exchange& exchange, std::string_view prefix, const trustee::FileLink& link) {
  std::string body = "{" + link_members(service, exchange, std::string(prefix) + link.token, link.expires);
  if (const auto& disclosure = link.disclosure) {
    set_receipt_fields(exchange, *disclosure);
    body +=
        fmt::format(R"(,"receipt":{},"salt":"{}","file":{})", disclosure->receipt, to_hex(disclosure->salt), link.file);
  }
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, body + "}\n");
}

bool answer_failed_precondition(Exchange& exchange, std::string_view etag) {
  using HttpField = boost::beast::http::field;
  if (exchange.has_field(HttpField::if_match) &&
      !matches_etag(exchange.list(HttpField::if_match), etag, Comparison::strong)) {
    const Error error{Code::conflict, "file.changed", "If-Match",
                      "the file does not match If-Match, so nothing was sent; download it again from the start"};
    exchange.answer(412, "application/problem+json", problem_json(error, 412));
    return true;
  }
  if (!matches_etag(exchange.list(HttpField::if_none_match), etag, Comparison::weak)) return false;
  if (!etag.empty()) exchange.set_field("ETag", etag);
  exchange.answer(304, "", "");
  return true;
}

Result<void> refuse_link_conditions(const Exchange& exchange) {
  using HttpField = boost::beast::http::field;
  const bool is_conditional = exchange.has_field(HttpField::if_match)
                                  ? exchange.list(HttpField::if_match) != "*"
                                  : exchange.has_field(HttpField::if_unmodified_since);
  if (!is_conditional && !exchange.has_field(HttpField::if_none_match)) return {};
  return fail(
      Code::invalid, "request.precondition", "",
      "no link was created: a link has no ETag, so the condition cannot be evaluated; send it with the download");
}

Task<std::span<const Bytes>> read_logged(Service& service, trustee::Download& download, std::uint64_t offset,
                                         std::uint64_t end) {
  auto parts = co_await download.read(offset, end);
  HF_CO_CHECK(download.check()());
  if (!parts && parts.error().code != Code::not_found)
    service.log.event(LogLevel::error, "file.unread", parts.error().text());
  co_return parts;
}

}  // namespace holdfast::server
