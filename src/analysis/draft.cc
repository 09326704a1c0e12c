// What a page asks of the analysis while somebody types a draft or a question.
#include "analysis/draft.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <set>

#include "agreement/form.h"
#include "analysis/compare.h"
#include "analysis/matrix.h"
#include "analysis/preview.h"
#include "analysis/question.h"

namespace holdfast::analysis {
namespace {

namespace json = boost::json;
using agreement::Plan;

/// The grammar of questions (kQuestionGrammar), a word a place. Capitals stand for names.
constexpr std::array<std::string_view, 8> kShapes{"can WHO learn CATEGORY as FORM by FLOW",
                                                  "can WHO learn CATEGORY by FLOW",
                                                  "who can learn CATEGORY as FORM by FLOW",
                                                  "who can learn CATEGORY by FLOW",
                                                  "what can WHO learn by FLOW",
                                                  "why can WHO learn CATEGORY as FORM by FLOW",
                                                  "why can WHO not learn CATEGORY as FORM",
                                                  "what if FLOW were removed"};

std::set<std::string> names_for(const Plan& plan, std::string_view place) {
  std::set<std::string> out;
  if (place == "WHO") {
    for (const agreement::Party& party : plan.parties) {
      out.insert(party.name);
      out.insert(party.countries.begin(), party.countries.end());
    }
  } else if (place == "CATEGORY") {
    std::vector<std::string> declared{plan.id_category};
    for (const agreement::Collection& collection : plan.collections) {
      declared.push_back(collection.key_category);
      for (const agreement::Field& field : collection.fields) declared.push_back(field.category);
    }
    for (std::string& name : declared) {
      // With the broader ones: user.contact.email, user.contact, user.
      while (!name.empty()) {
        out.insert(name);
        const std::size_t dot = name.rfind('.');
        name.resize(dot == std::string::npos ? 0 : dot);
      }
    }
  } else if (place == "FORM") {
    for (const std::string_view form : agreement::form_examples(agreement::Level::aggregate)) out.emplace(form);
  } else if (place == "FLOW") {
    for (const agreement::Flow& flow : plan.flows) out.insert(flow.name);
  } else {
    out.emplace(place);
  }
  return out;
}

bool is_name(std::string_view place) { return place.front() >= 'A' && place.front() <= 'Z'; }

}  // namespace

json::object finding_as_json(const agreement::Finding& finding) {
  return {{"code", std::string(finding.slug)},
          {"line", finding.line},
          {"column", finding.column},
          {"detail", finding.message}};
}

std::string draft_json(const agreement::Checked& draft, const agreement::PlanPtr& in_force) {
  json::array findings;
  for (const agreement::Finding& finding : draft.findings) findings.push_back(finding_as_json(finding));
  json::object out{{"ok", draft.plan != nullptr}, {"findings", std::move(findings)}};
  const agreement::PlanPtr& plan = draft.plan ? draft.plan : draft.broken;
  if (plan && in_force) {
    std::vector<std::string> notes = obstacles(*in_force, *plan);
    std::ranges::move(dropped(*in_force, *plan), std::back_inserter(notes));
    const Reach reach = analyse(plan);
    const std::vector<Change> changes = compare(analyse(in_force), reach);
    const json::value members = json::parse(changes_json(changes, notes));
    for (const auto& [name, value] : members.as_object()) out[name] = value;
    json::object sections;
    for (const PreviewSection& each : preview(reach, changes)) sections[each.kind] = json::value_from(each.lines);
    out["analysis"] = analysis_json(reach);
    out["preview"] = std::move(sections);
  }
  return json::serialize(out);
}

std::vector<std::string> complete_question(const Plan& plan, std::string_view typed, std::size_t count) {
  if (typed.size() > kQuestionBytesMax) return {};
  const bool between = typed.empty() || typed.ends_with(' ');
  const std::vector<std::string_view> words = words_of(typed);
  const std::size_t whole = words.size() - (between ? 0 : 1);
  const std::string_view begun = between ? std::string_view() : words.back();
  std::string before;
  for (std::size_t i = 0; i < whole; ++i) before.append(words[i]).append(" ");
  std::vector<std::string> out;
  for (const std::string_view shape : kShapes) {
    const std::vector<std::string_view> places = words_of(shape);
    bool fits = whole < places.size();
    for (std::size_t i = 0; fits && i < whole; ++i) fits = is_name(places[i]) || places[i] == words[i];
    if (!fits) continue;
    for (const std::string& name : names_for(plan, places[whole])) {
      const std::string next = before + name;
      if (name.starts_with(begun) && name != begun && std::ranges::find(out, next) == out.end()) out.push_back(next);
      if (out.size() == count) return out;
    }
  }
  return out;
}

}  // namespace holdfast::analysis
