// holdfast agreement check|show
#include "agreement/agreement.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <memory>

#include "agreement/checks/channels.h"
#include "agreement/checks/decisions.h"
#include "agreement/data_model_text.h"
#include "agreement/party_names.h"
#include "agreement/sections/basis.h"
#include "agreement/sections/emergency.h"
#include "agreement/sections/indexes.h"
#include "agreement/sections/lookups.h"
#include "agreement/sections/references.h"
#include "agreement/signing/powers.h"
#include "agreement/span.h"
#include "analysis/custody_terms.h"
#include "analysis/lint.h"
#include "analysis/notes.h"
#include "analysis/reach.h"
#include "audit/page/agreement_sheet.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/plain.h"
#include "cli/commands/agreement/abroad.h"
#include "cli/commands/agreement/agreement_fetch.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/agreement/agreement_new.h"
#include "cli/commands/agreement/agreement_sign.h"
#include "cli/commands/agreement/draft_keys.h"
#include "cli/commands/agreement/newer_rules.h"
#include "cli/commands/agreement/show_workloads.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "workdir/config/rules_folder.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;
using agreement::names_of;
using agreement::Plan;

json::array rules_as_json(const std::vector<agreement::RuleStanding>& rules, const Plan* plan) {
  json::array out;
  for (const auto& rule : rules) {
    json::object one{{"pack", rule.pack},
                     {"rule", rule.rule},
                     {"cite", rule.cite},
                     {"says", rule.says},
                     {"holds", std::string(agreement::to_string(rule.stands))}};
    if (rule.from_memory) one["basis"] = "memory";
    json::array limits;
    for (const auto limit : plan ? rule.limits : std::vector<agreement::LimitIndex>()) {
      limits.emplace_back(plan->limits[limit].name);
    }
    if (!limits.empty()) one["limits"] = std::move(limits);
    out.push_back(std::move(one));
  }
  return out;
}

json::array findings_as_json(const std::vector<agreement::Finding>& findings) {
  json::array out;
  for (const auto& finding : findings) out.push_back(finding_as_json(finding));
  return out;
}

/// A line for each rule of the packs adopted: holds always, because of a limit, or is broken.
void print_rules(const std::vector<agreement::RuleStanding>& rules) {
  for (const auto& rule : rules) {
    std::string_view stands = "broken, see above";
    if (rule.stands == agreement::RuleStanding::Stands::always) stands = "holds always";
    if (rule.stands == agreement::RuleStanding::Stands::limited) stands = "holds because of a limit";
    print_line(fmt::format("  {:12} {:24} {} ({}{})", rule.rule, stands, rule.pack, rule.cite,
                           rule.from_memory ? "; from memory" : ""));
  }
}

Result<int> report_findings(const std::string& path, const agreement::Checked& checked, bool as_json,
                            const std::vector<NewerRules>& newer = {},
                            std::string_view verdict = "to fix; nobody should sign this yet") {
  const auto& findings = checked.findings;
  // A malformed document has no plan to analyse.
  const agreement::PlanPtr& plan = checked.plan ? checked.plan : checked.broken;
  if (as_json) {
    print_json(json::object{{"ok", false},
                            {"file", path},
                            {"findings", findings_as_json(findings)},
                            {"abroad", plan ? json::value(analysis::ways_json(ways_abroad(plan))) : json::value()},
                            {"rules", rules_as_json(checked.rules, nullptr)},
                            {"newer_rules", newer_rules_as_json(newer)}});
    return exit_error;
  }
  for (const auto& finding : findings) print_line(path + ":" + finding.text());
  print_rules(checked.rules);
  if (plan) print_ways_abroad(plan);
  print_line(fmt::format("{}: {} {}", path,
                         findings.size() == 1 ? "one problem" : fmt::format("{} problems", findings.size()), verdict));
  print_newer_rules(path, newer);
  return exit_error;
}

/// What is allowed but most likely not meant: with --strict it fails.
Result<int> report_lint(const AgreementFile& file, bool as_json) {
  const std::string& path = file.path;
  const agreement::PlanPtr& plan = file.checked.plan;
  auto findings = analysis::lint(analysis::analyse(plan));
  // An escrow that stands as a comment was not forgotten. The note about it remains.
  if (file.note.text.find("\n# escrow:") != std::string::npos)
    std::erase_if(findings, [](const agreement::Finding& each) { return each.slug == "analysis.escrow.missing"; });
  if (!findings.empty()) {
    return report_findings(path, {plan, findings, nullptr, {}}, as_json, {},
                           "to review before you sign; the check passes without --strict");
  }
  if (!as_json)
    print_line(path +
               ": found no ineffective, repeated or unused term, and none of the identifying combinations that "
               "--strict checks for");
  return exit_ok;
}

void print_keys_needed(const std::string& path, const std::vector<agreement::Finding>& keys_needed) {
  if (keys_needed.empty()) return;
  print_line(path +
             ": this is a draft. It still needs keys before anybody can sign it; 'holdfast key new NAME' creates one, "
             "and 'holdfast agreement add-keys' adds them");
  for (const auto& finding : keys_needed) print_line(fmt::format("  {}:{}", path, finding.text()));
}

Result<int> check(const std::string& path, const std::string& rules, bool strict, bool as_json) {
  HF_TRY(AgreementFile file, read_agreement(path, rules));
  const std::vector<agreement::Finding> keys_needed = excuse_missing_keys(file, rules);
  const agreement::Checked& checked = file.checked;
  const std::vector<NewerRules> newer = find_newer_rules(file, rules);
  if (!checked.plan) return report_findings(path, checked, as_json, newer);
  const Plan& plan = *checked.plan;
  // Like a missing key, a blank only makes the document a draft.
  if (const auto open = agreement::list_undecided(plan, server::packs_in(rules)); open.size() > plan.blanks.size())
    return report_findings(path, {checked.plan, open, nullptr, checked.rules}, as_json, newer,
                           "to decide before you sign");
  std::vector<std::string> waivers;
  for (const agreement::Waiver& each : plan.waivers) waivers.push_back(describe(each));
  if (strict) {
    HF_TRY(const int code, report_lint(file, as_json));
    if (code != exit_ok) return code;
  }
  if (as_json) {
    print_json(json::object{
        {"ok", true},
        {"file", path},
        {"agreement", plan.agreement},
        {"version", plan.version},
        {"sha256", to_hex(plan.hash.view())},
        {"parties", plan.parties.size()},
        {"collections", plan.collections.size()},
        {"flows", plan.flows.size()},
        {"limits", plan.limits.size()},
        {"abroad", plan.blanks.empty() ? json::value(analysis::ways_json(ways_abroad(checked.plan))) : json::value()},
        {"waivers", json::value_from(waivers)},
        {"blanks", findings_as_json(plan.blanks)},
        {"notes", json::value_from(analysis::check_notes(plan))},
        {"keys_needed", findings_as_json(keys_needed)},
        {"rules", rules_as_json(checked.rules, &plan)},
        {"newer_rules", newer_rules_as_json(newer)}});
    return exit_ok;
  }
  const std::string verdict =
      !plan.blanks.empty()     ? "; its prohibitions and rules are unchecked until each country is stated"
      : plan.workloads.empty() ? "; no flow breaks a prohibition"
                               : fmt::format(", {}; no flow or destination breaks a prohibition",
                                             counted(plan.workloads.size(), "workload", "workloads"));
  print_line(fmt::format(
      "{}: agreement {} version {} holds: {}, {}, {}, {}{}", path, plan.agreement, plan.version,
      counted(plan.parties.size(), "party", "parties"), counted(plan.collections.size(), "collection", "collections"),
      counted(plan.flows.size(), "flow", "flows"), counted(plan.limits.size(), "limit", "limits"), verdict));
  print_ways_abroad(checked.plan);
  for (const std::string& each : waivers) print_line("  waiver: " + each);
  if (plan.blanks.empty()) print_rules(checked.rules);
  print_newer_rules(path, newer);
  for (const std::string& note : analysis::check_notes(plan)) print_line("  note: " + note);
  print_keys_needed(path, keys_needed);
  if (!plan.blanks.empty()) print_line(path + ": nobody can sign this draft until its blanks are filled in");
  for (const auto& blank : plan.blanks) print_line(fmt::format("  {}:{}", path, blank.text()));
  return exit_ok;
}

/// "profile: email token, birthdate year".
std::string given_text(const Plan& plan, const agreement::Flow& flow) {
  std::vector<std::string> collections;
  for (const auto& given : flow.gives) {
    const auto& collection = plan.collections[given.collection];
    std::vector<std::string> fields;
    if (given.key) fields.push_back(fmt::format("{} {}", collection.key.value_or(""), given.key->form.text()));
    for (const auto& each : given.fields) {
      fields.push_back(fmt::format("{} {}", collection.fields[each.field].name, each.form.text()));
    }
    collections.push_back(fmt::format("{}: {}", collection.name, fmt::join(fields, ", ")));
  }
  return fmt::format("{}", fmt::join(collections, "; "));
}

std::string kind_of(const Plan& plan, const agreement::Flow& flow) {
  switch (flow.kind) {
    case agreement::Flow::Kind::gives:
      return given_text(plan, flow);
    case agreement::Flow::Kind::run:
      return "the output of module " + flow.module + " from the data that it reads" +
             (flow.with ? " and from " + *flow.with : "");
    case agreement::Flow::Kind::aggregate:
      break;
  }
  return "aggregates over " + flow.aggregate->text();
}

void print_head_and_parties(const Plan& plan, const std::vector<std::string>& signers) {
  print_line(
      fmt::format("agreement {} version {}, subjects in {}", plan.agreement, plan.version, plan.subjects_country));
  print_line("sha256    " + to_hex(plan.hash.view()));
  print_line("signed by " + (signers.empty() ? "nobody" : fmt::format("{}", fmt::join(signers, ", "))));
  if (plan.until) print_line("last day  " + plan.until->text());
  print_line("region    " + plan.home_name);
  print_line("auditors  " + (plan.auditors.empty()
                                 ? "none: the public log links each person's entries"
                                 : fmt::format("{}", fmt::join(names_of(plan, plan.auditors), ", "))));
  if (!plan.id_category.empty()) print_line("ids       " + plan.id_category);
  if (plan.log) print_line("log key   " + plan.log->text());
  for (const std::string& each : analysis::custody_terms(plan)) print_line("\n" + each);
  print_line("\nparties");
  for (const auto& party : plan.parties) {
    print_line(fmt::format("  {:16} {:10} {}", party.name, agreement::to_string(party.role),
                           fmt::join(party.countries, ", ")));
    if (!party.legal_name.empty()) print_line(fmt::format("  {:16}   legal name: {}", "", party.legal_name));
    if (!party.contact.empty()) print_line(fmt::format("  {:16}   contact: {}", "", party.contact));
    if (party.safeguard.empty()) continue;
    print_line(fmt::format("  {:16}   safeguard: {} (declared, not proven)", "", party.safeguard));
  }
}

void print_channels(const Plan& plan) {
  std::vector<std::vector<const agreement::Channel*>> by_party(plan.parties.size() + 1);
  for (const auto& channel : plan.channels)
    by_party[channel.to ? *channel.to : plan.parties.size()].push_back(&channel);
  print_line("\nchannels");
  for (const auto& channels : by_party) {
    for (const agreement::Channel* channel : channels) {
      const std::string who = channel->to ? plan.parties[*channel->to].name : "anybody";
      print_line(
          fmt::format("  {:16} {}", channel == channels.front() ? who : "", agreement::describe(plan, *channel)));
    }
  }
}

void show_as_text(const Plan& plan, const std::vector<std::string>& signers) {
  print_head_and_parties(plan, signers);
  if (!plan.collections.empty()) print_line("\ncollections");
  for (const auto& collection : plan.collections) {
    print_line(fmt::format("  {:16} {}, kept {}, {}", collection.name,
                           counted(collection.fields.size(), "field", "fields"), agreement::span_text(collection.keep),
                           collection.key ? "many per subject, keyed by " + *collection.key : "one per subject"));
    if (!collection.key_category.empty()) print_line(fmt::format("  {:16}   keys are {}", "", collection.key_category));
    for (const auto& field : collection.fields) {
      if (!field.find_by) continue;
      print_line(fmt::format("  {:16}   people can be found by {} ({})", "", field.name, field.find_by->text()));
    }
    for (const std::string& each : agreement::describe_data_model(collection))
      print_line(fmt::format("  {:16}   {}", "", each));
  }
  if (!plan.flows.empty()) print_line("\nflows");
  for (const auto& flow : plan.flows) {
    const std::string whom = flow.makes        ? "makes " + *flow.makes + ", which stays with "
                             : flow.to_subject ? "to the subject via "
                                               : "to ";
    print_line(fmt::format("  {:16} {}{} for {}: {}", flow.name, whom, plan.parties[flow.to].name, flow.use,
                           kind_of(plan, flow)));
    if (!flow.finds.empty()) print_line(fmt::format("  {:16}   {}", "", agreement::describe_finds(plan, flow)));
    for (const std::string& each : agreement::describe_data_access(plan, flow))
      print_line(fmt::format("  {:16}   {}", "", each));
    if (flow.basis != agreement::Basis::unsaid) {
      print_line(fmt::format("  {:16}   {}", "", agreement::describe_basis(flow)));
    }
    if (flow.witnessed) print_line(fmt::format("  {:16}   released only after witnesses have cosigned its entry", ""));
    if (const std::string by = agreement::describe_by(plan, flow); !by.empty()) {
      print_line(fmt::format("  {:16}   {}", "", by));
    }
    if (flow.until) print_line(fmt::format("  {:16}   until {}", "", flow.until->text()));
    if (flow.erase_within) {
      print_line(fmt::format("  {:16}   copies of erased people's data must be deleted within {}", "",
                             agreement::span_text(*flow.erase_within)));
    }
    for (const auto limit : flow.limits) {
      print_line(fmt::format("  {:16}   at most {} ({})", "", plan.limits[limit].text, plan.limits[limit].name));
    }
    if (flow.size_max_bytes) {
      print_line(fmt::format("  {:16}   at most {} per release", "", counted(*flow.size_max_bytes, "byte", "bytes")));
    }
  }
  print_agreed_workloads(plan);
  print_channels(plan);
  if (!plan.witnesses.empty()) {
    print_line("\nwitnesses of the evidence: " + plan.witnesses.text());
    for (const auto& witness : plan.witnesses.witnesses) {
      print_line(fmt::format("  {:16} {}", witness.name, witness.key.text()));
    }
  }
  if (!plan.waivers.empty()) print_line("\nwaivers");
  for (const agreement::Waiver& each : plan.waivers) print_line("  " + describe(each));
  print_line("\nwho must sign");
  for (const auto& rule : agreement::change_rules(plan)) print_line(fmt::format("  {:16} {}", rule.what, rule.needs()));
}

json::object changes_as_json(const Plan& plan) {
  json::object out;
  const auto add = [&](const char* name, const std::optional<agreement::Quorum>& quorum, json::object more) {
    if (!quorum) return;
    if (quorum->all.empty()) {
      more["any"] = quorum->any;
    } else {
      more["signed_by"] = json::value_from(names_of(plan, quorum->all));
    }
    out[name] = std::move(more);
  };
  add("agreement", plan.change_agreement, {});
  add("module", plan.change_module, {{"seen_by", json::value_from(names_of(plan, plan.module_seen_by))}});
  add("workload", plan.change_workload, {{"seen_by", json::value_from(names_of(plan, plan.workload_seen_by))}});
  add("emergency", plan.change_emergency, {{"at_most_s", plan.emergency_at_most.count()}});
  add("suspend", plan.change_suspend, {});
  add("lost_key", plan.change_lost_key, {});
  add("trustee", plan.change_trustee, {});
  return out;
}

json::array channels_as_json(const Plan& plan) {
  json::array out;
  for (const auto& channel : plan.channels) {
    json::object one{{"kind", agreement::to_string(channel.kind)},
                     {"to", nullptr},
                     {"text", agreement::describe(plan, channel)},
                     {"line", channel.line}};
    if (channel.to) one["to"] = plan.parties[*channel.to].name;
    if (channel.flow) one["flow"] = plan.flows[*channel.flow].name;
    if (channel.collection) one["collection"] = plan.collections[*channel.collection].name;
    if (channel.workload) one["workload"] = plan.workloads[*channel.workload].name;
    out.push_back(std::move(one));
  }
  return out;
}

json::array parties_as_json(const Plan& plan) {
  json::array out;
  for (const auto& party : plan.parties) {
    json::object one{{"name", party.name},
                     {"role", std::string(agreement::to_string(party.role))},
                     {"countries", json::value_from(party.countries)}};
    if (!party.legal_name.empty()) one["legal_name"] = party.legal_name;
    if (!party.contact.empty()) one["contact"] = party.contact;
    if (!party.delegable.empty()) one["may_delegate"] = json::value_from(agreement::power_names(party.delegable));
    if (party.key) one["key"] = party.key->text();
    if (!party.safeguard.empty()) one["safeguard"] = party.safeguard;
    out.push_back(std::move(one));
  }
  return out;
}

void add_data_model(const agreement::Collection& collection, json::object& out) {
  json::object indexes;
  for (const agreement::Index& index : collection.indexes) indexes[index.name] = describe(collection, index);
  if (!indexes.empty()) out["indexes"] = std::move(indexes);
  if (const auto& parent = collection.parent) {
    out["parent"] = json::object{{"collection", parent->collection_name},
                                 {"field", parent->field_name},
                                 {"same_subject", parent->has_same_subject}};
  }
  json::array withheld;
  for (const agreement::Withholding& each : collection.withholdings) {
    withheld.push_back(json::object{
        {"fields", json::value_from(each.names)}, {"from", json::value_from(each.from)}, {"reason", each.reason}});
  }
  if (!withheld.empty()) out["withhold"] = std::move(withheld);
  if (const auto& hold = collection.legal_hold) {
    out["legal_hold"] =
        json::object{{"basis", hold->basis}, {"for_s", hold->duration.count()}, {"reason", hold->reason}};
  }
}

json::array collections_as_json(const Plan& plan) {
  json::array collections;
  for (const auto& collection : plan.collections) {
    json::object fields;
    for (const auto& field : collection.fields) {
      json::object told{{"type", std::string(agreement::to_string(field.type))}, {"category", field.category}};
      if (field.find_by) {
        json::object by{{"as", std::string(to_string(field.find_by->as))}, {"unique", field.find_by->unique}};
        if (!field.find_by->country.empty()) by["country"] = field.find_by->country;
        told["find_by"] = std::move(by);
      }
      if (field.is_reference()) told["on_erasure"] = to_string(field.on_erasure);
      if (field.is_set) told["set"] = true;
      if (field.convert) told["convert"] = field.convert->text();
      fields[field.name] = std::move(told);
    }
    json::object one{{"name", collection.name},
                     {"keep_s", collection.keep.count()},
                     {"from", json::value_from(names_of(plan, collection.depositors))},
                     {"fields", std::move(fields)}};
    if (collection.key) one["key"] = *collection.key;
    if (!collection.key_category.empty()) one["key_category"] = collection.key_category;
    add_data_model(collection, one);
    collections.push_back(std::move(one));
  }
  return collections;
}

void add_custody_terms(const Plan& plan, json::object& out) {
  if (plan.log) out["log"] = plan.log->text();
  if (const auto& escrow = plan.escrow) {
    out["escrow"] = json::object{{"keyholders", json::value_from(names_of(plan, escrow->keyholders))},
                                 {"threshold", escrow->threshold},
                                 {"max_age_s", escrow->max_age.count()}};
  }
  if (const auto& gap = plan.gap)
    out["gap"] = json::object{{"from", gap->from}, {"to", gap->to}, {"root", to_base64(gap->root.view())}};
}

void show_as_json(const Plan& plan, const std::vector<std::string>& signers) {
  json::array flows;
  for (const auto& flow : plan.flows) {
    json::array limits;
    for (const auto limit : flow.limits) limits.emplace_back(plan.limits[limit].text);
    json::object one{
        {"name", flow.name}, {"to", plan.parties[flow.to].name}, {"use", flow.use}, {"limits", std::move(limits)}};
    switch (flow.kind) {
      case agreement::Flow::Kind::gives:
        one["gives"] = json::parse(flow.gives_json);
        break;
      case agreement::Flow::Kind::run:
        one["run"] = flow.module;
        break;
      case agreement::Flow::Kind::aggregate:
        one["aggregate"] = flow.aggregate->text();
        break;
    }
    if (flow.size_max_bytes) one["release_bytes_max"] = *flow.size_max_bytes;
    if (flow.makes) one["makes"] = *flow.makes;
    if (flow.with) one["with"] = *flow.with;
    if (flow.to_subject) one["to_subject"] = true;
    if (flow.witnessed) one["witnessed"] = true;
    if (flow.erase_within) one["erase_within_s"] = flow.erase_within->count();
    if (flow.by == agreement::Flow::By::emergency) one["by"] = "emergency";
    if (flow.request) {
      one["by"] = "request";
      one["approved_by"] = plan.parties[flow.request->approver].name;
      one["at_most_s"] = flow.request->at_most.count();
      one["subjects_at_most"] = flow.request->subjects;
    }
    if (flow.until) one["until"] = flow.until->text();
    if (flow.basis != agreement::Basis::unsaid) one["basis"] = to_string(flow.basis);
    if (!flow.finds.empty()) {
      one["finds"] = json::value_from(agreement::found_by(plan, flow));
      one["tells_id"] = flow.tells_id;
    }
    if (flow.misses) one["misses"] = plan.limits[*flow.misses].text;
    if (!flow.queries.empty()) one["queries"] = json::value_from(agreement::names_of(flow.queries));
    if (!flow.counts.empty()) one["counts"] = json::value_from(agreement::names_of(flow.counts));
    if (flow.legal_hold) one["legal_hold"] = true;
    if (flow.links) one["links_s"] = std::chrono::seconds(*flow.links).count();
    if (flow.link_cache.count() > 0) one["link_cache_s"] = std::chrono::seconds(flow.link_cache).count();
    flows.push_back(std::move(one));
  }
  json::object out{{"agreement", plan.agreement},        {"version", plan.version},
                   {"sha256", to_hex(plan.hash.view())}, {"signed_by", json::value_from(signers)},
                   {"parties", parties_as_json(plan)},   {"collections", collections_as_json(plan)},
                   {"flows", std::move(flows)},          {"witnesses", plan.witnesses.text()},
                   {"changes", changes_as_json(plan)}};
  if (plan.until) out["until"] = plan.until->text();
  out["auditors"] = json::value_from(names_of(plan, plan.auditors));
  out["region"] = json::object{{"name", plan.home_name}, {"countries", json::value_from(plan.home)}};
  if (!plan.id_category.empty()) out["id_category"] = plan.id_category;
  add_agreed_workloads(plan, out);
  add_custody_terms(plan, out);
  out["channels"] = channels_as_json(plan);
  json::array waivers;
  for (const agreement::Waiver& each : plan.waivers)
    waivers.push_back(json::object{{"of", to_string(each.of)}, {"for", each.target}, {"reason", each.reason}});
  if (!waivers.empty()) out["waivers"] = std::move(waivers);
  if (!plan.objections.empty()) out["objections"] = json::value_from(analysis::objection_notes(plan));
  print_json(out);
}

/// The agreement's own and those of the rule packs that it adopts.
std::vector<std::string> files_read(const std::string& path, const std::string& rules, const Plan& plan) {
  std::vector<std::string> out{path};
  for (const agreement::AdoptedPack& pack : plan.packs) {
    out.push_back(fmt::format("{}/{}.yaml", rules, pack.reference()));
    out.push_back(fmt::format("{}/{}.yaml", rules, pack.name));
  }
  return out;
}

/// How `show` shows.
struct Shown {
  bool html = false, svg = false, markdown = false;
  std::string out;
};

Result<int> show(const std::string& path, const Shown& as, const std::string& rules, bool as_json) {
  HF_TRY(const AgreementFile file, read_draft_or_adopted(path, rules));
  const agreement::PlanPtr& plan = file.checked.plan;
  if (!plan) return report_findings(path, file.checked, as_json);
  if (!as_json) std::ranges::for_each(analysis::objection_notes(*plan), [](const auto& note) { print_warning(note); });
  if (as.html || as.svg || as.markdown) {
    HF_CHECK(require_output(as.out, files_read(path, rules, *plan)));
    const page::Sheet sheet = page::make_sheet(plan, file.signed_by);
    const std::string text = as.html  ? page::agreement_page(sheet, file.note.text)
                             : as.svg ? page::agreement_map(sheet, false)
                                      : page::agreement_markdown(sheet);
    if (!as.out.empty()) HF_CHECK(write_output(as.out, text));
    if (as.out.empty()) print_text(text);
    return exit_ok;
  }
  const auto names = names_of(*plan, file.signed_by);
  as_json ? show_as_json(*plan, names) : show_as_text(*plan, names);
  return exit_ok;
}

}  // namespace

void add_agreement(CLI::App& program, Session& session) {
  struct Options {
    std::string file, rules;
    bool strict = false;
    Shown shown;
  };
  const auto options = std::make_shared<Options>();
  CLI::App* group = add_group(program, "agreement", "Draft, check, sign, show and adopt agreements");
  add_agreement_new(*group, session);
  add_agreement_add_keys(*group, session);
  const auto add_file = [&](CLI::App* command, const char* what) {
    command->add_option("FILE", options->file, what)->required();
    return command;
  };

  CLI::App* checking = add_file(
      add_command(*group, session, "check", "Validate an agreement and report every error with its line and column",
                  "  holdfast agreement check agreement.yaml --strict\n"
                  "  holdfast agreement check agreement.yaml --json | jq '.findings[].detail'",
                  [&session, options] { return check(options->file, options->rules, options->strict, session.json); }),
      "Agreement file, signed or unsigned");
  add_rules_option(*checking, options->rules);
  checking->add_flag("--strict", options->strict,
                     "Also fail on likely mistakes: redundant flows, limits that can never be reached, fields that no "
                     "flow uses, and forms that identify a person when combined");
  add_agreement_ask(*group, session);
  add_agreement_types(*group, session);

  add_agreement_sign(*group, session);

  CLI::App* showing = add_file(
      add_command(*group, session, "show", "Show an agreement's parties, collections, flows and signatures",
                  "  holdfast agreement show agreement.yaml --html -o agreement.html   # to print and sign\n"
                  "  holdfast agreement show agreement.yaml --json | jq '.flows[] | {name, to, gives}'",
                  [&session, options] { return show(options->file, options->shown, options->rules, session.json); }),
      "Agreement file, signed or unsigned");
  add_rules_option(*showing, options->rules);
  CLI::Option* html = showing->add_flag("--html", options->shown.html, "Write an HTML page to read, print and sign");
  CLI::Option* svg =
      showing->add_flag("--svg", options->shown.svg, "Write an SVG diagram of parties and flows")->excludes(html);
  showing->add_flag("--md", options->shown.markdown, "Write Markdown for a review")->excludes(html)->excludes(svg);
  showing->add_option("--output,-o", options->shown.out,
                      "Output file for --html, --svg or --md (default: standard output)");

  add_agreement_adopt(*group, session);
  add_agreement_fetch(*group, session);
  add_agreement_proposals(*group, session);
  add_agreement_terms(*group, session);
  add_agreement_key(*group, session);
}

}  // namespace holdfast::cli
