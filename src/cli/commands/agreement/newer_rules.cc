#include "cli/commands/agreement/newer_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "agreement/rules/other_packs.h"
#include "agreement/trial.h"
#include "base/hash.h"
#include "cli/frame/command.h"
#include "workdir/config/rules_folder.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;
using agreement::Checked;
using agreement::RuleStanding;

/// "holds because of a limit on 'support', 'nearby'".
std::string standing_text(const RuleStanding& rule, const agreement::Plan& plan) {
  switch (rule.stands) {
    case RuleStanding::Stands::always:
      return "holds always";
    case RuleStanding::Stands::broken:
      return "is broken";
    case RuleStanding::Stands::limited:
      break;
  }
  std::vector<std::string> flows;
  for (const agreement::Flow& flow : plan.flows) {
    if (std::ranges::find_first_of(flow.limits, rule.limits) != flow.limits.end())
      flows.push_back("'" + flow.name + "'");
  }
  return fmt::format("holds because of a limit on {}", fmt::join(flows, ", "));
}

const agreement::PlanPtr& plan_of(const Checked& checked) { return checked.plan ? checked.plan : checked.broken; }

/// With the parties that the agreement names for the pack, where it names any.
std::string entry_of(const agreement::Plan& plan, const agreement::AdoptedPack& adopted,
                     const agreement::PackReference& pack) {
  std::vector<std::string> named;
  for (const agreement::PartyIndex party : adopted.named) named.push_back(plan.parties[party].name);
  return fmt::format("{{rules: {}@{}, sha256: {}{}}}", pack.name, pack.version, to_hex(pack.hash->view()),
                     named.empty() ? "" : fmt::format(", for: [{}]", fmt::join(named, ", ")));
}

/// The rules of `pack` that stand otherwise in `then` than those of `adopted` in `now`.
std::vector<NewerRules::Change> changes_between(const Checked& now, const std::string& adopted, const Checked& then,
                                                const std::string& pack) {
  std::vector<NewerRules::Change> out;
  if (!plan_of(then)) return out;
  const auto same = [](const RuleStanding& rule, const std::string& of, const std::string& id) {
    return rule.pack == of && rule.rule == id;
  };
  for (const RuleStanding& rule : then.rules) {
    if (rule.pack != pack) continue;
    const auto old = std::ranges::find_if(now.rules, [&](const auto& each) { return same(each, adopted, rule.rule); });
    const std::string is = standing_text(rule, *plan_of(then));
    const std::string was = old == now.rules.end() ? "there is no such rule" : standing_text(*old, *plan_of(now));
    if (is == was || (old == now.rules.end() && rule.stands == RuleStanding::Stands::always)) continue;
    out.push_back({rule.rule, rule.cite, rule.says, was, is});
  }
  for (const RuleStanding& rule : now.rules) {
    if (rule.pack != adopted || rule.stands == RuleStanding::Stands::always) continue;
    if (std::ranges::any_of(then.rules, [&](const auto& each) { return same(each, pack, rule.rule); })) continue;
    out.push_back({rule.rule, rule.cite, rule.says, standing_text(rule, *plan_of(now)), "there is no such rule"});
  }
  return out;
}

}  // namespace

std::vector<NewerRules> find_newer_rules(const AgreementFile& file, const std::string& rules) {
  std::vector<NewerRules> out;
  const Checked& now = file.checked;
  if (!plan_of(now)) return out;
  for (const agreement::AdoptedPack& pack : plan_of(now)->packs) {
    const auto newest = server::newest_pack_in(rules, pack.name);
    if (!newest || newest->version <= pack.version) continue;
    const agreement::TrialKeys own_keys;  // a draft may lack some
    const Checked then = agreement::check_with(file.note.text, server::packs_in(rules), {&*newest, 1}, &own_keys);
    const std::string reference = fmt::format("{}@{}", newest->name, newest->version);
    NewerRules newer{pack.reference(),
                     *newest,
                     changes_between(now, pack.reference(), then, reference),
                     {},
                     entry_of(*plan_of(now), pack, *newest)};
    for (const agreement::Finding& finding : then.findings) {
      std::string text = finding.text();
      if (const auto at = text.find(reference); at != std::string::npos)
        text.replace(at, reference.size(), newer.adopted);
      const auto is_it = [&](const agreement::Finding& other) { return other.text() == text; };
      if (std::ranges::none_of(now.findings, is_it)) newer.findings.push_back(finding);
    }
    out.push_back(std::move(newer));
  }
  return out;
}

void print_newer_rules(const std::string& path, const std::vector<NewerRules>& newer) {
  for (const NewerRules& each : newer) {
    print_line(fmt::format(
        "\n{}@{} is installed; this agreement adopts {}, which continues to apply. Under the newer version:",
        each.newest.name, each.newest.version, each.adopted));
    if (each.changes.empty() && each.findings.empty()) print_line("  every rule would have the same result");
    for (const NewerRules::Change& change : each.changes) {
      print_line(fmt::format("  {:12} {}; now: {} ({})", change.rule, change.then, change.now, change.cite));
    }
    for (const agreement::Finding& finding : each.findings) print_line("  " + path + ":" + finding.text());
    print_line("  To adopt it, add this to the agreement's next version: " + each.entry);
  }
}

json::array newer_rules_as_json(const std::vector<NewerRules>& newer) {
  json::array out;
  for (const NewerRules& each : newer) {
    json::array changes, findings;
    for (const NewerRules::Change& change : each.changes) {
      changes.push_back(json::object{{"rule", change.rule},
                                     {"cite", change.cite},
                                     {"says", change.says},
                                     {"now", change.now},
                                     {"then", change.then}});
    }
    for (const agreement::Finding& finding : each.findings) findings.push_back(finding_as_json(finding));
    out.push_back(json::object{{"adopted", each.adopted},
                               {"newest", fmt::format("{}@{}", each.newest.name, each.newest.version)},
                               {"sha256", to_hex(each.newest.hash->view())},
                               {"changes", std::move(changes)},
                               {"findings", std::move(findings)}});
  }
  return out;
}

std::vector<std::string> notes_of_newer_rules(const std::string& path, const agreement::Plan& plan,
                                              const std::string& rules) {
  std::vector<std::string> out;
  for (const agreement::AdoptedPack& pack : plan.packs) {
    const auto newest = server::newest_pack_in(rules, pack.name);
    if (!newest || newest->version <= pack.version) continue;
    out.push_back(fmt::format(
        "{}@{} is installed, and {} adopts {}: 'holdfast agreement check {}' shows what the newer version would change",
        newest->name, newest->version, path, pack.reference(), path));
  }
  return out;
}

}  // namespace holdfast::cli
