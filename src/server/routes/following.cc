// Server-sent events (WHATWG HTML, 9.2): what changes in a collection, as it changes.
#include <fmt/format.h>

#include "server/http/event_stream.h"
#include "server/http/problem.h"
#include "server/http/query.h"
#include "server/routes/routes.h"
#include "trustee/read/reads.h"

namespace holdfast::server {
namespace {

/// The changes as both answers have them; `data` comes last, so that a caller can take its exact text for the digest.
std::string members_of(const trustee::ChangesTold& told) {
  if (!told.changes) return {};
  return fmt::format(R"("receipt":{},"salt":"{}","data":{})", told.changes->receipt, to_hex(told.changes->salt),
                     told.changes->payload);
}

/// `from`: the cursor that was asked for.
std::string event_of(const trustee::ChangesTold& told, const std::string& from, bool first) {
  std::string out;
  if (first || told.missed) {
    // The id must not cover the changes that follow it, since the connection may break between the two events.
    out += fmt::format("event: begin\nid: {}\ndata: {{\"missed\":{}}}\n\n", told.changes ? from : told.cursor,
                       told.missed);
  }
  if (told.changes) {
    out += fmt::format("event: changes\nid: {}\ndata: {{{}}}\n\n", told.cursor, members_of(told));
  }
  // An id without data moves the reader's cursor and dispatches no event (9.2.6).
  return out.empty() ? fmt::format(":\nid: {}\n\n", told.cursor) : out;
}

/// One answer once there is something, for callers that ask again and again.
Task<void> answer_once(Service& service, Exchange& exchange, trustee::ChangesWanted wanted) {
  HF_CO_TRY(const trustee::ChangesTold told,
            co_await service.trustee.reads().follow(exchange.caller(), std::move(wanted), kSilence));
  const std::string members = members_of(told);
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(
      200, kJson,
      fmt::format(R"({{"missed":{},"next":"{}"{}{}}})", told.missed, told.cursor, members.empty() ? "" : ",", members));
  co_return Result<void>{};
}

Task<void> follow(Service& service, Exchange& exchange) {
  static constexpr std::string_view kKnown[] = {"cursor"};
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  trustee::ChangesWanted wanted{exchange.parameter(0), std::string(exchange.field("Last-Event-ID"))};
  if (wanted.cursor.empty()) wanted.cursor = query.text("cursor").value_or("");
  if (media_type(exchange.field(boost::beast::http::field::accept)) == kJson) {
    co_return co_await answer_once(service, exchange, std::move(wanted));
  }
  const auto until = std::chrono::steady_clock::now() + kStreamLasts;
  for (bool first = true; first || std::chrono::steady_clock::now() < until; first = false) {
    // The first answer comes at once, so that the caller knows where it stands.
    const std::chrono::milliseconds patience = first ? std::chrono::milliseconds(0) : kSilence;
    HF_CO_TRY(const trustee::ChangesTold told,
              co_await service.trustee.reads().follow(exchange.caller(), wanted, patience));
    if (first) {
      exchange.set_field("Cache-Control", "no-store");
      HF_CO_CHECK(co_await exchange.begin_stream("text/event-stream"));
    }
    HF_CO_CHECK(co_await exchange.send(event_of(told, wanted.cursor, first)));
    if (told.ended) break;
    wanted.cursor = told.cursor;
  }
  co_return Result<void>{};
}

}  // namespace

std::vector<Operation> following_routes() {
  return {{{"GET", "/v1/collections/{collection}/changes", false, true},
           Discloses::by(Via::change_feed),
           Audience::certificate,
           follow,
           true}};
}

}  // namespace holdfast::server
