#include "server/files/transfers.h"

#include <fmt/format.h>

#include <boost/beast/http/field.hpp>

#include "server/http/problem.h"
#include "server/routes/receipt.h"

namespace holdfast::server {

std::string link_members(const Service& service, const Exchange& exchange, std::string_view path, UnixMillis expires) {
  const std::string origin = service.console
                                 ? service.console->url.substr(0, service.console->url.size() - 1)
                                 : "https://" + std::string(exchange.field(boost::beast::http::field::host));
  return fmt::format(R"("url":{},"path":"{}","expires":"{}")", json_string(origin + std::string(path)), path,
                     to_rfc3339(expires));
}

void answer_link(const Service& service, Exchange& exchange, std::string_view prefix, const trustee::FileLink& link) {
  std::string body = "{" + link_members(service, exchange, std::string(prefix) + link.token, link.expires);
  if (!link.file.empty()) {
    set_receipt_fields(exchange, link.disclosure);
    body += fmt::format(R"(,"receipt":{},"salt":"{}","file":{})", link.disclosure.receipt, to_hex(link.disclosure.salt),
                        link.file);
  }
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, body + "}\n");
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
