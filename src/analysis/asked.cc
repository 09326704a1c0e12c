#include "analysis/asked.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>

#include "agreement/form.h"
#include "agreement/syntax/findings.h"
#include "agreement/syntax/spelling.h"
#include "agreement/taxonomy.h"
#include "base/near.h"

namespace holdfast::analysis {
namespace {

using namespace agreement;

std::unexpected<Error> unknown(std::string_view slug, std::string_view word, std::string_view statement,
                              const std::vector<std::string_view>& known) {
  constexpr std::size_t kCompareBytesMax = 80;
  const std::string near = word.size() <= kCompareBytesMax ? did_you_mean(word, known) : "";
  return fail(Code::invalid, slug, "", fmt::format("{} {}{}", quoted(word), statement, near));
}

template <class Items>
std::vector<std::string_view> names_of(const Items& items) {
  std::vector<std::string_view> out;
  for (const auto& item : items) out.push_back(item.name);
  return out;
}

Result<void> look_up_who(const Plan& plan, Asked& out) {
  const std::string& who = out.question->who;
  if (const auto party = plan.find_party(who)) {
    out.who = "'" + who + "'";
    out.concern.party = *party;
    out.counts.resize(plan.parties.size());
    out.counts[*party].why = Control::Why::itself;
    return {};
  }
  if (const Workload* workload = plan.find_workload(who)) {
    return fail(
        Code::invalid, "analysis.party.unknown", "",
        fmt::format("'{}' is a workload; ask about its party '{}' instead", who, plan.parties[workload->party].name));
  }
  if (!is_country(who)) {
    return unknown("analysis.party.unknown", who,
                   "is neither a party of this agreement nor a country (an ISO 3166-1 code such as US)",
                   names_of(plan.parties));
  }
  out.who = who;
  out.concern.countries = {who};
  out.counts = find_control(plan.parties, out.concern);
  return {};
}

Result<void> look_up_category(const Plan& plan, const std::string& category) {
  std::set<std::string_view> known;
  for (const Term& term : fideslang_categories()) known.insert(term.key);
  for (const Collection& collection : plan.collections) {
    for (const Field& field : collection.fields) known.insert(field.category);
  }
  for (const Collection& collection : plan.collections) known.insert(collection.key_category);
  for (const Collected& collected : plan.collected) known.insert(collected.category);
  known.insert(plan.id_category);
  known.erase("");
  if (known.contains(category)) return {};
  return unknown("analysis.category.unknown", category, "is neither a Fideslang category nor the category of a field "
                                                        "in this agreement",
                 {known.begin(), known.end()});
}

Result<void> look_up_form(const std::string& text, Asked& out) {
  if (text == "clear" || text == "token") out.form = parse_form(text);
  if (const auto level = parse_level(text)) {
    out.level = level;
    return {};
  }
  out.form = parse_form(text);
  if (out.form) out.level = level_of(*out.form);
  if (out.form && out.level != Level::nothing) return {};
  std::vector<std::string_view> known = form_examples(Level::token);
  known.insert(known.end(), {to_string(Level::generalised), to_string(Level::aggregate)});
  return unknown("analysis.form.unknown", text,
                 "is not a form that reveals data; expected generalised, aggregate, " + forms_from(Level::token),
                 known);
}

}  // namespace

Result<Asked> look_up(const Question& question, const Reach& reach) {
  const Plan& plan = *reach.plan;
  Asked out;
  out.question = &question;
  if (!question.who.empty()) {
    HF_CHECK(look_up_who(plan, out));
    out.shares = shares_reaching(plan, reach.spread, [&](PartyIndex party) { return out.counts[party].counts(); });
  }
  if (!question.category.empty()) HF_CHECK(look_up_category(plan, question.category));
  if (!question.form.empty()) HF_CHECK(look_up_form(question.form, out));
  if (!question.flow.empty()) {
    out.flow = plan.find_flow(question.flow);
    if (!out.flow) {
      return unknown("analysis.flow.unknown", question.flow, "is not a flow of this agreement", names_of(plan.flows));
    }
  }
  return out;
}

bool concerns(const Asked& asked, const Reach& reach, const Source& source) {
  if (asked.cannot_open(*source.channel)) return false;
  // For a question about one flow, `ask` has reduced what workloads hold to what that flow gives them.
  if (asked.flow && source.channel->flow != asked.flow && !source.channel->workload) return false;
  const std::string& wanted = asked.question->category;
  return wanted.empty() || overlap(wanted, category_of(*reach.plan, source));
}

bool reveals(const Asked& asked, const Source& source) {
  if (!asked.level || source.level > *asked.level) return true;
  if (source.level < *asked.level) return false;
  if (!asked.form || source.form == *asked.form) return true;
  return comparable(source.form, *asked.form) && precision(source.form) >= precision(*asked.form);
}

bool reveals_more(const Reach& reach, const Arrival& a, const Arrival& b) {
  return better_way(reach.sources, a.source, a.steps, b.source, b.steps);
}

std::optional<Arrival> best_arrival(const Asked& asked, const Reach& reach, bool any_form) {
  std::optional<Arrival> best;
  for (std::size_t i = 0; i < reach.sources.size(); ++i) {
    const Source& source = reach.sources[i];
    if (!concerns(asked, reach, source) || !(any_form || reveals(asked, source))) continue;
    const auto reached = reach.spread.from(source.to);
    const auto first = std::ranges::find_if(reached, [&](PartyIndex p) { return asked.counts[p].counts(); });
    if (first == reached.end()) continue;
    const Arrival arrival{static_cast<SourceIndex>(i), *first, *reach.spread.distance(source.to, *first)};
    if (!best || reveals_more(reach, arrival, *best)) best = arrival;
  }
  return best;
}

}  // namespace holdfast::analysis
