// Notices, by which recipients learn of erasures, and a mirror's reports.
#include <algorithm>
#include <boost/describe/enum_from_string.hpp>
#include <boost/json.hpp>

#include "base/json.h"
#include "base/json_access.h"
#include "server/http/fields.h"
#include "server/http/query.h"
#include "server/routes/routes.h"
#include "trustee/rights/rights.h"
#include "trustee/upkeep/upkeep.h"

namespace holdfast::server {
namespace {

constexpr std::size_t kOutcomeBytesMax = 32768;

Task<void> list_notices(Service& service, Exchange& exchange) {
  static constexpr std::string_view kKnown[] = {"after"};
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  const auto after = parse_number(query.text("after").value_or("0"));
  if (!after)
    co_return fail(Code::invalid, "request.index", "after", "expected the number of a notice, a whole number");
  HF_CO_TRY(std::string notices, co_await service.trustee.rights().notices(exchange.caller(), *after));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(notices));
  co_return Result<void>{};
}

Task<void> acknowledge_notices(Service& service, Exchange& exchange) {
  const auto notice = parse_number(exchange.parameter(0));
  if (!notice) {
    co_return fail(Code::invalid, "request.index", "notice", "expected the number of a notice, a whole number");
  }
  HF_CO_TRY(std::string done, co_await service.trustee.rights().acknowledge_notices(exchange.caller(), *notice));
  exchange.answer(200, kJson, std::move(done));
  co_return Result<void>{};
}

Task<void> report_outcome(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(const std::string body, co_await exchange.body(kOutcomeBytesMax));
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(body, error);
  const boost::json::array& items = json_items(parsed, "notices");
  const auto is_index = [](const boost::json::value& item) { return item.is_int64() && item.get_int64() >= 0; };
  if (error || json_members(body) != 2 || !std::ranges::all_of(items, is_index)) {
    co_return fail(Code::invalid, "notice.report", "",
                   "expected a JSON object with only 'outcome', a word, and 'notices', a list of whole numbers");
  }
  std::vector<std::uint64_t> notices;
  for (const boost::json::value& item : items) notices.push_back(static_cast<std::uint64_t>(item.get_int64()));
  std::string outcome = holdfast::json_string(parsed, "outcome");
  HF_CO_TRY(std::string done, co_await service.trustee.rights().report_outcome(exchange.caller(), std::move(outcome),
                                                                               std::move(notices)));
  exchange.answer(200, kJson, std::move(done));
  co_return Result<void>{};
}

Task<void> erasure_progress(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string progress, co_await service.trustee.rights().erasure_progress(exchange.parameter(0)));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(progress));
  co_return Result<void>{};
}

template <auto kTake>
Task<void> take_mirror_report(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(std::string body, co_await exchange.body());
  HF_CO_TRY(std::string confirmed,
            co_await (service.trustee.upkeep().*kTake)(exchange.caller(), std::move(body)));
  exchange.answer(200, kJson, std::move(confirmed));
  co_return Result<void>{};
}

Task<void> confirm_mirror_pause(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(const std::string body, co_await exchange.body(kOutcomeBytesMax));
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(body, error);
  std::string pause = holdfast::json_string(parsed, "pause");
  protocol::ErasureQuestion question{.subject = holdfast::json_string(parsed, "subject")};
  const bool is_question =
      boost::describe::enum_from_string(holdfast::json_string(parsed, "erasures").c_str(), question.action) &&
      question.subject.empty() == (question.action == protocol::ErasureQuestion::Action::list);
  if (!is_question && (pause.empty() || !json_member(parsed, "count").is_int64())) {
    co_return fail(Code::invalid, "mirror.pause", "",
                   R"(expected JSON such as {"pause": "deletions", "count": 250} or {"erasures": "retry", "subject": "7"})");
  }
  trustee::Upkeep& upkeep = service.trustee.upkeep();
  Task<std::uint64_t> logged = is_question ? upkeep.ask_mirror(exchange.caller(), std::move(question))
                                           : upkeep.confirm_mirror_pause(exchange.caller(), std::move(pause), json_count(parsed, "count"));
  HF_CO_TRY(const std::uint64_t receipt, co_await std::move(logged));
  exchange.answer(200, kJson, R"({"receipt":)" + std::to_string(receipt) + "}");
  co_return Result<void>{};
}

}  // namespace

std::vector<Operation> notice_routes() {
  return {
      {{"GET", "/v1/notices", false, true}, Discloses::by(Via::notices), Audience::certificate, list_notices},
      {{"POST", "/v1/notices/{notice}/acknowledgement"},
       Discloses::by(Via::notices),
       Audience::certificate,
       acknowledge_notices},
      {{"POST", "/v1/notices/outcomes"}, Discloses::by(Via::notices), Audience::certificate, report_outcome},
      {{"POST", "/v1/mirror/reports"},
       Discloses::by(Via::mirror),
       Audience::certificate,
       take_mirror_report<&trustee::Upkeep::take_mirror_report>},
      {{"POST", "/v1/mirror/rights"},
       Discloses::by(Via::mirror),
       Audience::certificate,
       take_mirror_report<&trustee::Upkeep::take_rights_report>},
      {{"POST", "/v1/mirror/confirmations"}, Discloses::nothing(), Audience::certificate, confirm_mirror_pause},
      {{"GET", "/v1/erasures/{token}"}, Discloses::by(Via::request_results), Audience::link, erasure_progress},
  };
}

}  // namespace holdfast::server
