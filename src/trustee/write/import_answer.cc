#include "trustee/write/import_answer.h"

#include <boost/json.hpp>

#include "vault/records/answers.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;

json::object to_json(const ImportSummary::Problem& problem) {
  return {{"line", problem.line}, {"field", problem.field}, {"code", problem.code}, {"detail", problem.detail}};
}

}  // namespace

std::string encode_summary(const ImportSummary& summary) {
  json::object out{{"rows", summary.rows},           {"accepted", summary.accepted},
                   {"unchanged", summary.unchanged}, {"rejected", summary.rejected},
                   {"created", summary.created},     {"changed", summary.changed},
                   {"replaced", summary.replaced},   {"without_values", summary.without_values},
                   {"emptied", summary.emptied},     {"first", summary.first_receipt},
                   {"last", summary.last_receipt}};
  json::array& problems = out["problems"].emplace_array();
  for (const auto& problem : summary.problems) problems.push_back(to_json(problem));
  std::string text = json::serialize(out);
  while (text.size() > vault::kAnswerBytesMax) {
    problems.pop_back();
    text = json::serialize(out);
  }
  return text;
}

Result<ImportSummary> decode_summary(std::string_view text) {
  try {
    const json::value parsed = json::parse(text);
    const json::object& whole = parsed.as_object();
    const auto number = [&](const char* name) { return whole.at(name).to_number<std::uint64_t>(); };
    // An answer that an earlier server kept does not tell what became of the accepted rows.
    const auto later = [&](const char* name) { return whole.contains(name) ? number(name) : 0; };
    ImportSummary out;
    out.rows = number("rows");
    out.accepted = number("accepted");
    out.unchanged = number("unchanged");
    out.rejected = number("rejected");
    out.created = later("created");
    out.changed = later("changed");
    out.replaced = later("replaced");
    out.emptied = later("emptied");
    out.without_values = later("without_values");
    out.first_receipt = number("first");
    out.last_receipt = number("last");
    for (const json::value& each : whole.at("problems").as_array()) {
      const json::object& problem = each.as_object();
      const auto said = [&](const char* name) { return std::string(problem.at(name).as_string()); };
      out.problems.push_back(
          {problem.at("line").to_number<std::uint64_t>(), said("field"), said("code"), said("detail")});
    }
    return out;
  } catch (const std::exception&) {
    return fail(Code::corrupt, "import.answer", "", "the response stored for this idempotency key is damaged");
  }
}

}  // namespace holdfast::trustee
