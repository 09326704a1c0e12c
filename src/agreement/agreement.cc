#include "agreement/agreement.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/checks/channels.h"
#include "agreement/checks/rehearser.h"
#include "agreement/checks/workload_channels.h"
#include "agreement/rules/other_packs.h"
#include "agreement/sections/escrow.h"
#include "agreement/sections/files.h"
#include "agreement/sections/mail_sign_in.h"
#include "agreement/signing/succession.h"
#include "agreement/syntax/spelling.h"
#include "agreement/syntax/terms.h"
#include "base/hash.h"

namespace holdfast::agreement {
namespace {

constexpr std::size_t kTextsShown = 5;

void read_head(const Terms& terms, Draft& draft) {
  Findings& findings = draft.findings;
  if (const Node* language = terms.required("holdfast", "1, the version of this language")) {
    const std::string* text = text_of(*language, "1", findings);
    if (text && (*text != "1" || language->in_quotes)) {
      add_expected("agreement.language.unknown", *language, "1, the only version of this language", findings);
    }
  }
  if (const Node* name = terms.required("agreement", "the agreement's name")) {
    const std::string* text = text_of(*name, "a name", findings);
    if (text && !is_name(*text)) {
      add_expected("agreement.name.malformed", *name, "a name: a letter, then letters, digits, '-' or '_'", findings);
    }
    if (text) draft.plan.agreement = *text;
  }
  if (const Node* version = terms.required("version", "a whole number that increases by one with each change")) {
    const auto number = number_of(*version, "a whole number above 0", 1'000'000'000, findings);
    if (number) draft.plan.version = static_cast<std::uint32_t>(*number);
  }
  if (const Node* until = terms.optional("until")) draft.plan.until = read_until(*until, draft);
}

void read_log(const Node& node, Draft& draft) {
  if (draft.trial) {
    const auto own = VerifierKey::parse(node.text);
    if (!draft.trial->log.name().empty()) {
      draft.plan.log = draft.trial->log;
    } else if (own) {
      draft.plan.log = *own;
    }
    return;
  }
  const std::string* text = text_of(node, "the log's verifier key: name+hash+base64", draft.findings);
  if (!text) return;
  auto key = VerifierKey::parse(*text);
  if (key)
    draft.plan.log = *std::move(key);
  else
    draft.findings.add("agreement.key.malformed", node.at, "not a verifier key: " + key.error().what);
}

void check_delegation_is_private(Draft& draft) {
  for (const Party& party : draft.plan.parties) {
    if (party.delegable.empty() || !draft.plan.auditors.empty()) continue;
    draft.findings.add("agreement.delegation.auditors", {party.delegable_line, 1},
                       "'may-delegate' needs 'auditors', because the names of staff go into the log's private parts");
  }
}

void read_data_terms(const Node& root, const Terms& terms, Draft& draft) {
  if (const Node* node = terms.optional("escrow")) read_escrow(*node, draft);
  if (const Node* node = terms.optional("auditors")) read_auditors(*node, draft);
  check_delegation_is_private(draft);
  if (const Node* node = terms.optional("witnesses")) {
    draft.has_witnesses = true;
    read_witnesses(*node, draft);
  }
  // A workload with its own database needs neither collections nor flows.
  const auto vault_section = [&](std::string_view term, std::string_view expected) {
    return terms.optional("workloads") ? terms.optional(term) : terms.required(term, expected);
  };
  draft.collections.readable = terms.optional("workloads") != nullptr;
  if (const Node* node = vault_section("collections", "the data that is stored")) read_collections(*node, draft);
  const Node* const changes = terms.optional("changes");
  draft.has_emergency = changes && changes->find("emergency");
  if (const Node* node = vault_section("flows", "the data that may be released")) read_flows(*node, draft);
  read_workloads(root, draft);
  read_mail_sign_in(root, draft);
  if (const Node* node = terms.optional("under")) read_under(*node, draft);
  if (const Node* node = terms.optional("prohibitions")) read_prohibitions(*node, draft);
  if (const Node* node = terms.optional("waivers")) read_waivers(*node, draft);
}

void read_document(const Node& root, Draft& draft) {
  const Terms terms(root, "an agreement",
                    {"holdfast",   "agreement", "version",     "until",  "subjects",  "log",    "auditors",
                     "witnesses",  "parties",   "collections", "flows",  "workloads", "under",  "prohibitions",
                     "categories", "uses",      "changes",     "escrow", "gap",       "waivers"},
                    draft.findings);
  if (!terms.is_map()) return;
  read_head(terms, draft);
  read_taxonomies(root, draft);
  if (const Node* node = terms.required("parties", "the parties to the agreement"))
    read_parties(*node, terms.optional("subjects"), draft);
  if (const Node* node = terms.required("subjects", "the subjects' country, such as {country: US}"))
    read_subjects(*node, draft);
  if (const Node* node = terms.optional("log")) read_log(*node, draft);
  if (const Node* node = terms.optional("gap")) read_gap(*node, draft);
  if (!draft.reads_only_signing_terms) read_data_terms(root, terms, draft);
  if (const Node* node = terms.required("changes", "the required signers, such as {agreement: {signed-by: …}}")) {
    read_changes(*node, draft);
  }
  if (draft.findings.empty())
    draft.plan.section_digests = digest_sections(root, draft.plan.parties[draft.plan.trustee()].name);
  if (draft.reads_only_signing_terms) return;
  // A document with findings may have gaps where its names did not resolve.
  if (draft.findings.empty()) check_links(draft);
  if (draft.findings.empty()) {
    draft.plan.channels = list_channels(draft.plan);
    if (const auto party = draft.rehearser)
      draft.plan.channels.push_back({Channel::Kind::custody, party, {}, {}, draft.plan.parties[*party].line});
    find_workload_holdings(draft.plan);
  }
  apply_prohibitions(draft);
  apply_rules(draft);
}

Checked check_draft(std::string_view document, Draft& draft) {
  if (const auto root = read_yaml(document, draft.findings)) read_document(*root, draft);
  draft.plan.hash = sha256(document);
  draft.plan.party_names = NameIndex::of(draft.plan.parties);
  draft.plan.collection_names = NameIndex::of(draft.plan.collections);
  draft.plan.flow_names = NameIndex::of(draft.plan.flows);
  for (auto& [revision, findings] : draft.objections) {
    for (Finding& finding : findings.take(document)) draft.plan.objections.push_back({revision, std::move(finding)});
  }
  std::vector<RuleStanding> rules = draft.plan.rules;
  if (draft.findings.empty()) {
    return {std::make_shared<const Plan>(std::move(draft.plan)), {}, nullptr, std::move(rules)};
  }
  const bool only_broken =
      draft.findings.only({"agreement.prohibition.broken", "agreement.rules.broken", "agreement.rules.devices"});
  return {nullptr, draft.findings.take(document),
          only_broken ? std::make_shared<const Plan>(std::move(draft.plan)) : nullptr, std::move(rules)};
}

Result<PlanPtr> plan_of(const Checked& checked) {
  if (checked.plan) return checked.plan;
  const Finding& first = checked.findings.front();
  std::string what = first.message;
  for (std::size_t i = 1; i < checked.findings.size() && i < kTextsShown; ++i)
    what += "\n" + checked.findings[i].text();
  if (checked.findings.size() > kTextsShown)
    what += fmt::format("\nand {} more", checked.findings.size() - kTextsShown);
  return fail(Code::invalid, first.slug, fmt::format("{}:{}", first.line, first.column), std::move(what));
}

}  // namespace

Checked check(std::string_view document, const PackReader& packs) { return check_with(document, packs, {}); }

Checked check_with(std::string_view document, const PackReader& packs, std::span<const PackReference> instead,
                   const TrialKeys* trial) {
  Draft draft;
  draft.trial = trial;
  draft.read_pack = packs;
  draft.instead = instead;
  return check_draft(document, draft);
}

Checked check_adopted(std::string_view document, const PackReader& packs) {
  Draft draft;
  draft.read_pack = packs;
  draft.is_adopted = true;
  return check_draft(document, draft);
}

Result<void> check_rehearser(const Plan& adopted, std::string_view document, const PackReader& packs,
                             std::string_view party, std::uint32_t revision) {
  constexpr std::uint32_t kFirstRevisionWithRehearsals = 3;
  Draft draft;
  draft.read_pack = packs;
  draft.is_adopted = true;
  draft.rehearser = adopted.find_party(party);
  Checked checked = check_draft(document, draft);
  for (const Objection& each : checked.plan ? checked.plan->objections : adopted.objections) {
    const auto is_same = [&](const Objection& known) { return known.finding.message == each.finding.message; };
    if (each.revision > std::max(revision, kFirstRevisionWithRehearsals)) continue;
    if (std::ranges::none_of(adopted.objections, is_same)) checked.findings.push_back(each.finding);
  }
  if (checked.findings.empty()) return {};
  return fail(Code::refused, "agreement.rehearsal.prohibited", std::string(party),
              "name another party, because a rehearser gets all data, as a successor does. With this one, " +
                  checked.findings.front().message);
}

Result<PlanPtr> compile(std::string_view document, const PackReader& packs) { return plan_of(check(document, packs)); }

Result<PlanPtr> compile_signing_terms(std::string_view document) {
  Draft draft;
  draft.is_adopted = draft.reads_only_signing_terms = true;
  return plan_of(check_draft(document, draft));
}

Result<PlanPtr> compile_adopted(std::string_view document, const PackReader& packs) {
  return plan_of(check_adopted(document, packs));
}

}  // namespace holdfast::agreement
