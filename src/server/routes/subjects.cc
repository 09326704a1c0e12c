#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "agreement/taxonomy.h"
#include "server/http/problem.h"
#include "server/routes/batch.h"
#include "server/routes/export_response.h"
#include "server/routes/guards.h"
#include "server/routes/routes.h"
#include "server/routes/store_read.h"
#include "server/routes/subject_limits.h"
#include "server/routes/written_erasure.h"
#include "trustee/errors.h"
#include "trustee/rights/erasure_token.h"
#include "trustee/rights/rights.h"
#include "trustee/workloads/workloads.h"
#include "trustee/write/spelling.h"
#include "trustee/write/writes.h"

namespace holdfast::server {
namespace {

constexpr std::size_t kChoiceBytesMax = 1024;
constexpr std::size_t kErasuresTogether = 8192;
constexpr std::size_t kObjectionsTogether = 2048;

/// Whom the request is about: one subject, or a person whom programs deposited under several spellings of the id that
/// somebody typed. A subject speaks for itself alone: another spelling may be another user of the app.
Task<std::vector<std::string>> subjects_of(const Service& service, const Exchange& exchange) {
  HF_CO_TRY(const bool as_written, ids_as_written(exchange));
  if (!as_written) co_return std::vector<std::string>(1, exchange.parameter(0));
  const auto read = [&] { return service.trustee.writes().find_spellings(exchange.parameter(0)); };
  HF_CO_TRY(std::vector<std::string> held, co_await read_store(service, read));
  if (const Caller& caller = exchange.caller(); caller.kind == Caller::Kind::subject) {
    if (std::ranges::count(held, exchange.parameter(0)) > 0) {
      held.front() = exchange.parameter(0);
    } else if (std::ranges::count(held, caller.name) > 0) {
      held.front() = caller.name;
    }
    held.resize(1);
  }
  co_return held;
}

/// A person whom the vault does not know may still be in a workload's own database.
Error with_workload_hint(const Service& service, Error error) {
  if (!vault::is_unknown(error)) return error;
  const std::vector<std::string> names = service.trustee.workloads().names();
  if (names.empty()) return error;
  const bool is_one = names.size() == 1;
  error.what =
      fmt::format("in the vault, {}; {} '{}' may keep {} own data about this person, so ask the app", error.what,
                  is_one ? "workload" : "workloads", fmt::join(names, "', '"), is_one ? "its" : "their");
  return error;
}

template <Handler handler>
Task<void> hinting(Service& service, Exchange& exchange) {
  Result<void> done = co_await handler(service, exchange);
  if (!done) done = std::unexpected<Error>(with_workload_hint(service, std::move(done).error()));
  co_return done;
}

Task<void> export_subject(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::vector<std::string> held, co_await subjects_of(service, exchange));
  HF_CO_CHECK(limit_party_export(service, exchange.caller(), held.front()));
  trustee::ExportWanted wanted;
  if (exchange.field("Holdfast-Export") == "brief") wanted.form = trustee::ExportWanted::Form::brief;
  HF_CO_TRY(trustee::Export exported,
            co_await service.trustee.rights().export_subject(exchange.caller(), std::move(held.front()), wanted));
  if (held.size() > 1) exchange.set_field("Holdfast-Other-Spellings", std::to_string(held.size() - 1));
  if (exported.files > 0) exchange.set_field("Holdfast-Files", std::to_string(exported.files));
  exchange.set_field("Cache-Control", "no-store");
  co_return co_await send_export(exchange, kJson, exported);
}

void answer_receipt(Exchange& exchange, std::uint64_t receipt) {
  exchange.set_field("Holdfast-Receipt", std::to_string(receipt));
  exchange.answer(200, kJson, fmt::format("{{\"receipt\":{}}}\n", receipt));
}

Task<void> restrict(Service& service, Exchange& exchange) {
  HF_CO_TRY(const std::vector<std::string> held, co_await subjects_of(service, exchange));
  std::uint64_t receipt = 0;
  for (const std::string& subject : held) {
    HF_CO_TRY(receipt, co_await service.trustee.rights().restrict(exchange.caller(), subject));
  }
  if (const std::string exceptions = service.trustee.rights().restriction_exceptions(); !exceptions.empty())
    exchange.set_field("Holdfast-Restriction-Exceptions", exceptions);
  answer_receipt(exchange, receipt);
  co_return Result<void>{};
}

Task<void> unrestrict(Service& service, Exchange& exchange) {
  HF_CO_TRY(const std::vector<std::string> held, co_await subjects_of(service, exchange));
  std::uint64_t receipt = 0;
  for (const std::string& subject : held) {
    HF_CO_TRY(receipt, co_await service.trustee.rights().unrestrict(exchange.caller(), subject));
  }
  answer_receipt(exchange, receipt);
  co_return Result<void>{};
}

Task<void> choices(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::vector<std::string> held, co_await subjects_of(service, exchange));
  HF_CO_TRY(std::string chosen, co_await service.trustee.rights().choices(exchange.caller(), std::move(held.front())));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(chosen));
  co_return Result<void>{};
}

Task<void> choose(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(const std::vector<std::string> held, co_await subjects_of(service, exchange));
  HF_CO_TRY(const std::string choice, co_await exchange.body(kChoiceBytesMax));
  std::uint64_t receipt = 0;
  for (const std::string& subject : held) {
    HF_CO_TRY(receipt,
              co_await service.trustee.rights().choose(exchange.caller(), subject, exchange.parameter(1), choice));
  }
  answer_receipt(exchange, receipt);
  co_return Result<void>{};
}

/// True if a withdrawal of `use` ends one of `choices`, as Rights::choices lists them.
bool has_choice_to_withdraw(const std::string& choices, const std::string& use) {
  const boost::json::value parsed = boost::json::parse(choices);
  return std::ranges::any_of(parsed.at("choices").as_object(), [&use](const auto& each) {
    const std::string_view chosen = each.key();
    return chosen == use || (agreement::covers(use, chosen) && each.value() == "consented");
  });
}

Task<void> withdraw_choice(Service& service, Exchange& exchange) {
  HF_CO_TRY(const std::vector<std::string> held, co_await subjects_of(service, exchange));
  const Caller& caller = exchange.caller();
  std::uint64_t receipt = 0;
  bool has_withdrawn = false;
  for (const std::string& subject : held) {
    // Any other caller is refused below, so that the evidence names the right operation.
    if (is_serving_party(service, caller) || (caller.kind == Caller::Kind::subject && caller.name == subject)) {
      HF_CO_TRY(const std::string before, co_await service.trustee.rights().choices(caller, subject));
      has_withdrawn = has_withdrawn || has_choice_to_withdraw(before, exchange.parameter(1));
    }
    HF_CO_TRY(receipt, co_await service.trustee.rights().withdraw_choice(caller, subject, exchange.parameter(1)));
  }
  exchange.set_field("Holdfast-Receipt", std::to_string(receipt));
  exchange.answer(200, kJson,
                  fmt::format("{{\"receipt\":{}{}}}\n", receipt, has_withdrawn ? "" : R"(,"withdrawn":false)"));
  co_return Result<void>{};
}

/// The result for one person: an error of any spelling, or else the last success. A spelling under which nothing is
/// held counts only if nothing is held under any.
template <class T>
Result<T> of_all_spellings(std::span<const Result<T>> results) {
  const Result<T>* chosen = &results.back();
  for (const Result<T>& each : results) {
    if (!each && !vault::is_unknown(each.error())) return each;
    if (each) chosen = &each;
  }
  Result<T> out = *chosen;
  if constexpr (std::is_same_v<T, trustee::Erasure>) {
    for (const Result<T>& each : results) {
      if (each && &each != chosen) out->token = trustee::join_erasure_tokens(out->token, each->token);
    }
  }
  return out;
}

bool has_matched(const trustee::Erasure& done) { return done.had_records; }
bool has_matched(const trustee::Objection& done) { return done.has_records; }

/// What Writes::doubt_ids is to check: an id that people wrote, if the caller was allowed to act on it.
template <class T>
trustee::AnsweredId answered(const Exchange& exchange, const std::string& id, const Result<T>& result) {
  const bool allowed = result || vault::is_unknown(result.error());
  if (!allowed || !ids_as_written(exchange).value_or(false)) return {};
  return {id, result && has_matched(*result)};
}

void append_members(std::string& out, const trustee::Erasure& done) { append_erasure(out, done); }

/// True if a retry of this erasure could resolve its ids to other subjects. A subject can erase only its own spelling.
bool needs_all_spellings(const Service& service, const Exchange& exchange) {
  return ids_as_written(exchange).value_or(false) && is_serving_party(service, exchange.caller());
}

Task<void> erase(Service& service, Exchange& exchange) {
  HF_CO_TRY(const std::vector<std::string> held, co_await subjects_of(service, exchange));
  HF_CO_TRY(const auto request, request_key(exchange, "erase"));
  std::vector<Result<trustee::Erasure>> results;
  if (request && needs_all_spellings(service, exchange)) {
    std::vector<WrittenId> written;
    written.push_back({exchange.parameter(0), held});
    results = co_await erase_written(service.trustee, exchange.caller(), std::move(written), *request);
  } else {
    results = co_await service.trustee.rights().erase_batch(exchange.caller(), held, request);
  }
  Result<trustee::Erasure> erased = of_all_spellings<trustee::Erasure>(results);
  std::vector<trustee::AnsweredId> ids(1, answered(exchange, exchange.parameter(0), erased));
  HF_CO_TRY(const auto doubts, co_await service.trustee.writes().doubt_ids(exchange.caller(), std::move(ids)));
  if (!erased && !doubts[0].detail.empty()) erased.error().what += ", but " + doubts[0].detail;
  HF_CO_TRY(const trustee::Erasure erasure, std::move(erased));
  exchange.set_field("Holdfast-Receipt", std::to_string(erasure.done));
  name_other_copies(service, exchange);
  if (erasure.is_replayed) exchange.set_field("Idempotency-Replayed", "true");
  std::string body = "{" + doubts[0].json_member();
  append_members(body, erasure);
  exchange.answer(200, kJson, body + "}\n");
  co_return Result<void>{};
}

/// The subjects of a batch, each under all its spellings if ids are as people wrote them.
struct BatchSubjects {
  std::vector<std::string> ids;
  std::vector<std::size_t> ends;  ///< of each request's spellings in `ids`

  BatchSubjects(const Service& service, const Exchange& exchange, const std::vector<BatchRequest>& requests) {
    const bool as_written = ids_as_written(exchange).value_or(false);
    for (const BatchRequest& request : requests) {
      std::vector<std::string> held;
      if (request.subject) held = {*request.subject};  // which the vault judges
      if (request.subject && as_written)
        held = service.trustee.writes().find_spellings(*request.subject).value_or(std::move(held));
      std::ranges::move(held, std::back_inserter(ids));
      ends.push_back(ids.size());
    }
  }

  /// Returns the valid requests with their spellings, and keeps only one id for each of them.
  std::vector<WrittenId> take_spellings(const std::vector<BatchRequest>& requests) {
    std::vector<WrittenId> out;
    const std::vector<std::string> spellings = std::exchange(ids, {});
    std::size_t begin = 0;
    for (std::size_t i = 0; i < requests.size(); ++i) {
      const auto held = std::span(spellings).subspan(begin, ends[i] - begin);
      if (requests[i].subject) {
        out.push_back({*requests[i].subject, {held.begin(), held.end()}});
        ids.push_back(*requests[i].subject);
      }
      begin = std::exchange(ends[i], ids.size());
    }
    return out;
  }
};

void append_members(std::string& out, const trustee::Objection& done) {
  fmt::format_to(std::back_inserter(out), R"("held":{})", done.has_records);
  if (done.receipt != 0) fmt::format_to(std::back_inserter(out), R"(,"receipt":{})", done.receipt);
}

/// Sends a line for each request. `results` has one for each of `subjects.ids`.
template <class T>
Task<void> send_lines(Service& service, Exchange& exchange, const std::vector<BatchRequest>& requests,
                      const BatchSubjects& subjects, const std::vector<Result<T>>& results) {
  if (exchange.state() == Exchange::State::open) {
    exchange.set_field("Cache-Control", "no-store");
    HF_CO_CHECK(co_await exchange.begin_stream(kNdjson));
  }
  std::vector<Result<T>> of_lines(requests.size());
  std::vector<trustee::AnsweredId> ids(requests.size());
  for (std::size_t i = 0, begin = 0; i < requests.size(); begin = subjects.ends[i++]) {
    if (!requests[i].subject) continue;
    of_lines[i] = of_all_spellings(std::span(results).subspan(begin, subjects.ends[i] - begin));
    ids[i] = answered(exchange, *requests[i].subject, of_lines[i]);
  }
  HF_CO_TRY(const auto doubts, co_await service.trustee.writes().doubt_ids(exchange.caller(), std::move(ids)));
  std::string out;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    if (!requests[i].subject) {
      fmt::format_to(std::back_inserter(out), R"({{"line":{},)", requests[i].line);
      append_error(out, requests[i].subject.error());
      continue;
    }
    fmt::format_to(std::back_inserter(out), R"({{"subject":{},{})", json_string(*requests[i].subject),
                   doubts[i].json_member());
    if (of_lines[i]) {
      append_members(out, *of_lines[i]);
      out += "}\n";
    } else {
      append_error(out, with_workload_hint(service, of_lines[i].error()));
    }
  }
  co_return co_await exchange.send(out);
}

Task<void> erase_lines(Service& service, Exchange& exchange, std::vector<BatchRequest> requests) {
  HF_CO_TRY(const auto request, request_key(exchange, "erasures"));
  const auto read = [&] { return BatchSubjects(service, exchange, requests); };
  BatchSubjects subjects = co_await read_store(service, read);
  std::vector<Result<trustee::Erasure>> results;
  if (request && needs_all_spellings(service, exchange)) {
    std::vector<WrittenId> written = subjects.take_spellings(requests);
    results = co_await erase_written(service.trustee, exchange.caller(), std::move(written), *request);
  } else {
    results = co_await service.trustee.rights().erase_batch(exchange.caller(), subjects.ids, request);
  }
  const bool of_caller = !results.empty() && std::ranges::all_of(results, [](const auto& result) {
    return !result && trustee::is_of_caller(result.error());
  });
  if (of_caller && exchange.state() == Exchange::State::open) co_return std::unexpected<Error>(results.front().error());
  co_return co_await send_lines(service, exchange, requests, subjects, results);
}

Task<void> object_lines(Service& service, Exchange& exchange, std::vector<BatchRequest> requests) {
  HF_CO_TRY(const auto request, request_key(exchange, "objections"));
  const auto read = [&] { return BatchSubjects(service, exchange, requests); };
  const BatchSubjects subjects = co_await read_store(service, read);
  const trustee::Whom whom = whom_of(exchange);
  HF_CO_TRY(const auto results, co_await service.trustee.rights().object_batch(exchange.caller(), subjects.ids,
                                                                               exchange.parameter(0), whom, request));
  co_return co_await send_lines(service, exchange, requests, subjects, results);
}

/// A suppression list.
Task<void> object_many(Service& service, Exchange& exchange) {
  return answer_batch(service, exchange, {object_lines, kObjectionsTogether, BatchTerms::When::together});
}

/// As many as are erased for the price of one.
Task<void> erase_many(Service& service, Exchange& exchange) {
  name_other_copies(service, exchange);
  return answer_batch(service, exchange, {erase_lines, kErasuresTogether, BatchTerms::When::together});
}

}  // namespace

std::vector<Operation> subject_routes() {
  return {
      {{"GET", kExportPath},
       Discloses::by(Via::exports, Via::shared_exports),
       Audience::certificate,
       hinting<export_subject>},
      {{"PUT", "/v1/subjects/{subject}/restriction"},
       Discloses::by(Via::request_results),
       Audience::certificate,
       hinting<restrict>},
      {{"DELETE", "/v1/subjects/{subject}/restriction"},
       Discloses::by(Via::choices),
       Audience::certificate,
       hinting<unrestrict>},
      {{"GET", "/v1/subjects/{subject}/choices"}, Discloses::by(Via::choices), Audience::certificate, hinting<choices>},
      {{"PUT", "/v1/subjects/{subject}/choices/{use}"},
       Discloses::by(Via::request_results),
       Audience::certificate,
       hinting<choose>},
      {{"DELETE", "/v1/subjects/{subject}/choices/{use}"},
       Discloses::by(Via::choices),
       Audience::certificate,
       hinting<withdraw_choice>},
      with_guards(Guards::own_idempotency, {{"DELETE", "/v1/subjects/{subject}"},
                                            Discloses::by(Via::request_results),
                                            Audience::certificate,
                                            hinting<erase>}),
      with_guards(Guards::own_idempotency,
                  {{"POST", "/v1/erasures"}, Discloses::by(Via::request_results), Audience::certificate, erase_many}),
      with_guards(
          Guards::own_idempotency,
          {{"POST", "/v1/objections/{use}"}, Discloses::by(Via::request_results), Audience::certificate, object_many}),
  };
}

}  // namespace holdfast::server
