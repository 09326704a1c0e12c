// POST /v1/writes: a stream of writes for many subjects, and a stream of their outcomes.
#include <fmt/compile.h>

#include "server/http/problem.h"
#include "server/routes/batch.h"
#include "server/routes/deposits.h"
#include "server/routes/guards.h"
#include "server/routes/write_list.h"

namespace holdfast::server {
namespace {

constexpr std::size_t kWriteLineBytesMax = 1u << 20;

/// Blank lines are skipped, so an empty one stands for a line that is too long.
Result<trustee::SubjectWrite> parse_stream_line(std::string_view line) {
  if (line.empty()) return fail(Code::invalid, "record.large", "", "a line may have at most 1 MiB");
  return parse_subject_write(line);
}

std::string outcome_lines(std::span<const std::uint64_t> numbers, const trustee::BatchOutcomes& outcomes) {
  std::string out;
  const auto to = std::back_inserter(out);
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    const auto& outcome = outcomes.lines[i];
    fmt::format_to(to, FMT_COMPILE(R"({{"line":{},)"), numbers[i]);
    if (!outcome) {
      append_error(out, outcome.error(), outcome.error().where);
    } else if (const auto* const deposit = std::get_if<trustee::Deposit>(&*outcome)) {
      fmt::format_to(to, FMT_COMPILE(R"("outcome":"{}","receipt":{})"), name_of(deposit->outcome), deposit->receipt);
      if (deposit->version != 0) out.append(R"(,"etag":)").append(json_string(to_etag({deposit->version})));
      out += "}\n";
    } else {
      out += R"("outcome":"erased",)";
      append_erasure(out, std::get<trustee::Erasure>(*outcome));
      out += "}\n";
    }
  }
  return out;
}

Task<void> answer_writes(Service& service, Exchange& exchange, const trustee::WriteBatch& batch,
                         std::span<const std::uint64_t> numbers) {
  const auto outcomes = co_await service.trustee.writes().write_batch(batch);
  const bool has_begun = exchange.state() != Exchange::State::open;
  if (!outcomes && has_begun) {
    // The status has been sent, so a last line names the cause before the stream breaks off.
    std::string last = "{";
    append_error(last, outcomes.error());
    HF_CO_CHECK(co_await exchange.send(last));
  }
  HF_CO_CHECK(outcomes);
  if (!has_begun) {
    exchange.set_field("Cache-Control", "no-store");
    name_other_copies(service, exchange);
    HF_CO_CHECK(co_await exchange.begin_stream(kNdjson));
  }
  const std::string lines = outcome_lines(numbers, *outcomes);
  co_return co_await exchange.send(lines);
}

}  // namespace

Task<void> write_stream(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kNdjson));
  HF_CO_CHECK(refuse_request_condition(exchange));
  HF_CO_TRY(const bool as_written, ids_as_written(exchange));
  if (as_written) {
    co_return fail(Code::invalid, "request.ids", "Holdfast-Subject-Ids",
                   "this route matches ids byte for byte; send the request without this header");
  }
  trustee::WriteBatch batch{exchange.caller(), {}, 0, {}, parse_stream_line};
  HF_CO_TRY(batch.idempotency_key, idempotency_key(exchange));
  LineSplitter splitter(kWriteLineBytesMax);
  std::vector<std::uint64_t> numbers;
  std::size_t bytes = 0;
  for (bool has_ended = false; !has_ended;) {
    HF_CO_TRY(const std::string piece, co_await exchange.piece());
    has_ended = piece.empty();
    splitter.feed(piece);
    if (has_ended) splitter.finish();
    while (const auto line = splitter.next()) {
      const std::string_view text = line->text.substr(line->text.starts_with("\xef\xbb\xbf") ? 3 : 0);
      if (!line->too_long && text.find_first_not_of(" \t") == std::string_view::npos) continue;
      numbers.push_back(line->number);
      bytes += batch.lines.emplace_back(text).size();
      if (numbers.size() < trustee::kBatchWritesMax && bytes < trustee::kBatchBytesMax) continue;
      // Nothing is read until the caller has taken the outcomes, which bounds what a slow one holds.
      HF_CO_CHECK(co_await answer_writes(service, exchange, batch, numbers));
      batch.offset += numbers.size();
      batch.lines.clear();
      numbers.clear();
      bytes = 0;
    }
  }
  co_return co_await answer_writes(service, exchange, batch, numbers);
}

}  // namespace holdfast::server
