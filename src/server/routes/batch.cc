#include "server/routes/batch.h"

#include <fmt/format.h>

#include "server/http/problem.h"
#include "trustee/rights/rights.h"
#include "trustee/workloads/workloads.h"

namespace holdfast::server {
namespace {

BatchRequest read_line(const LineSplitter::Line& line) {
  if (!line.too_long) return {line.number, parse_batch_line(line.text)};
  return {line.number, fail(Code::invalid, "batch.line", "", fmt::format("longer than {} bytes", kBatchLineBytesMax))};
}

}  // namespace

Task<void> answer_batch(Service& service, Exchange& exchange, BatchTerms terms) {
  HF_CO_CHECK(exchange.require_media(kNdjson));
  HF_CO_CHECK(ids_as_written(exchange));
  LineSplitter lines;
  std::vector<BatchRequest> waiting;
  for (bool ended = false; !ended;) {
    HF_CO_TRY(const std::string piece, co_await exchange.piece());
    ended = piece.empty();
    lines.feed(piece);
    if (ended) lines.finish();
    while (const auto line = lines.next()) {
      waiting.push_back(read_line(*line));
      if (waiting.size() < terms.count) continue;
      HF_CO_CHECK(co_await terms.answer(service, exchange, std::move(waiting)));
      waiting = {};
    }
    const bool nothing = ended && exchange.state() == Exchange::State::open;
    const bool due = !waiting.empty() && (ended || terms.when == BatchTerms::When::as_they_come);
    if (!due && !nothing) continue;
    HF_CO_CHECK(co_await terms.answer(service, exchange, std::move(waiting)));
    waiting = {};
  }
  co_return Result<void>{};
}

void append_error(std::string& out, const Error& error, std::string_view where) {
  const unsigned status = status_of(error, false);
  const int seconds = retry_after_s(error, status);  // as the header says it of a request by itself
  fmt::format_to(std::back_inserter(out), R"("error":{{"status":{},"code":"{}","detail":{}{}{}}}}})", status,
                 error.slug, json_string(error.what), where.empty() ? "" : R"(,"where":)" + json_string(where),
                 seconds > 0 ? fmt::format(R"(,"retry_after":{})", seconds) : "");
  out.push_back('\n');
}

void append_erasure(std::string& out, const trustee::Erasure& done) {
  fmt::format_to(std::back_inserter(out), R"("asked":{},"done":{})", done.asked, done.done);
  if (!done.token.empty()) out += R"(,"token":")" + done.token + '"';
  if (!done.had_records) out += R"(,"held":false)";
  if (!done.kept.empty()) out += R"(,"kept":[)" + done.kept + "]";
  if (done.is_replayed) out += R"(,"replayed":true)";
}

void name_other_copies(const Service& service, Exchange& exchange) {
  const std::vector<std::string> names = service.trustee.workloads().names();
  if (!names.empty()) exchange.set_field("Holdfast-Workloads", fmt::format("{}", fmt::join(names, ", ")));
  if (const std::string mirror = service.trustee.rights().mirror(); !mirror.empty())
    exchange.set_field("Holdfast-Mirror", mirror);
}

}  // namespace holdfast::server
