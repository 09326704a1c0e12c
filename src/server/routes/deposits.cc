#include "server/routes/deposits.h"

#include <fmt/format.h>

#include <boost/beast/http/field.hpp>

#include "server/routes/write_list.h"

namespace holdfast::server {

namespace http = boost::beast::http;

Result<trustee::Precondition> precondition_of(const Exchange& exchange) {
  const std::string if_match = exchange.list(http::field::if_match);
  const auto if_given = [&](http::field field, std::string_view value) {
    return exchange.has_field(field) ? std::optional(value) : std::nullopt;
  };
  return parse_precondition(if_given(http::field::if_match, if_match),
                            if_given(http::field::if_none_match, exchange.field(http::field::if_none_match)));
}

Result<void> refuse_request_condition(const Exchange& exchange) {
  if (!exchange.is_conditional()) return {};
  return fail(Code::invalid, "request.precondition", "If-Match",
              "nothing was changed: give the condition as 'if_match' of a write");
}

std::string_view name_of(trustee::Deposit::Outcome outcome) {
  static constexpr std::string_view kNames[] = {"created", "replaced", "unchanged", "removed"};
  return kNames[static_cast<std::size_t>(outcome)];
}

void answer_deposit(Exchange& exchange, const trustee::Deposit& deposit, std::string_view more) {
  std::string body = fmt::format(R"({{"outcome":"{}"{})", name_of(deposit.outcome), more);
  if (deposit.version != 0) {
    exchange.set_field("ETag", to_etag({deposit.version}));
    fmt::format_to(std::back_inserter(body), R"(,"version":{})", deposit.version);
  }
  if (deposit.receipt != 0) {  // entry 0 is the first adoption, never a deposit
    exchange.set_field("Holdfast-Receipt", std::to_string(deposit.receipt));
    fmt::format_to(std::back_inserter(body), R"(,"receipt":{})", deposit.receipt);
  }
  body += "}\n";
  exchange.answer(deposit.outcome == trustee::Deposit::Outcome::created ? 201 : 200, kJson, std::move(body));
}

}  // namespace holdfast::server
