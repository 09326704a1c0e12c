#include "cli/commands/agreement/agreement_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "agreement/syntax/yaml.h"
#include "agreement/trial.h"
#include "base/file.h"
#include "workdir/config/rules_folder.h"

namespace holdfast::cli {
namespace {

/// True if the finding is about a real key, not about a placeholder. Every key has a '+' after its name.
bool is_about_real_key(const agreement::Finding& finding, std::string_view document) {
  if (finding.slug == "agreement.key.repeated") return true;
  if (finding.slug != "agreement.key.malformed") return false;
  for (std::uint32_t line = 1; line < finding.line; ++line) document.remove_prefix(document.find('\n') + 1);
  document.remove_prefix(std::min<std::size_t>(finding.column - 1, document.size()));
  return document.substr(0, document.find_first_of(",}#\n")).find('+') != std::string_view::npos;
}

/// A finding for each key of a party, a witness or the log that is absent, empty or a placeholder.
std::vector<agreement::Finding> list_missing_keys(std::string_view document) {
  using agreement::Node;
  agreement::Findings ignored, missing;
  const std::optional<Node> root = agreement::read_yaml(document, ignored);
  if (!root) return {};
  const auto look_at = [&missing](const Node::Member& place, const std::string& value, const std::string& whose) {
    if (value.find('+') != std::string::npos) return;
    missing.add("agreement.key.missing", place.at, fmt::format("the key of {} is still missing", whose));
  };
  if (const Node::Member* log = root->find("log")) look_at(*log, log->value.text, "the log");
  if (const Node::Member* parties = root->find("parties")) {
    for (const Node::Member& party : parties->value.members) {
      const Node::Member *key = party.value.find("key"), *role = party.value.find("role");
      if (!key && role && role->value.text == "recipient") continue;
      look_at(key ? *key : party, key ? key->value.text : "", "party " + agreement::quoted(party.key));
    }
  }
  const Node::Member* witnesses = root->find("witnesses");
  if (const Node::Member* keys = witnesses ? witnesses->value.find("keys") : nullptr) {
    for (const Node::Member& each : keys->value.members)
      look_at(each, each.value.text, "witness " + agreement::quoted(each.key));
  }
  return missing.take(document);
}

Result<AgreementFile> with_signers(AgreementFile file) {
  const agreement::PlanPtr& plan = file.checked.plan ? file.checked.plan : file.checked.broken;
  if (!plan) return file;  // it names no keys that could be relied on
  auto signed_by = agreement::signers(*plan, file.note);
  if (!signed_by) {
    Error error = std::move(signed_by).error();
    error.code = Code::invalid;  // the file is the caller's
    error.where = fmt::format("{}: {}", file.path, error.where);
    return std::unexpected(std::move(error));
  }
  file.signed_by = *std::move(signed_by);
  return file;
}

}  // namespace

Result<AgreementFile> read_agreement(const std::string& path, const std::string& rules) {
  HF_TRY(std::string bytes, read_agreement_text(path));
  AgreementFile out{path, {}, {}, {}};
  // Bytes that cannot be a note (with a tab, say) are taken for a document, so that they get findings, with their
  // places.
  if (auto note = Note::parse(bytes)) {
    out.note = *std::move(note);
  } else {
    out.note.text = std::move(bytes);
  }
  out.checked = agreement::check(out.note.text, server::packs_in(rules));
  return with_signers(std::move(out));
}

Result<AgreementFile> read_draft(const std::string& path, const std::string& rules, const agreement::Plan* before) {
  HF_TRY(AgreementFile out, read_agreement(path, rules));
  if (out.checked.plan || out.checked.broken || !out.note.signatures.empty()) return out;
  // First by the keys that it names; who lacks one then has that of before.
  agreement::TrialKeys keys;
  const agreement::PackReader packs = server::packs_in(rules);
  out.checked = agreement::check_trial(out.note.text, packs, keys);
  const agreement::PlanPtr& own = out.checked.plan ? out.checked.plan : out.checked.broken;
  if (!before || !own) return out;
  for (const agreement::Party& party : before->parties) {
    const auto now = own->find_party(party.name);
    if (party.key && now && !own->parties[*now].key) keys.parties.emplace(party.name, *party.key);
  }
  for (const auto& witness : before->witnesses.witnesses) {
    for (const auto& now : own->witnesses.witnesses) {
      if (now.name == witness.name && now.key == WitnessKey()) keys.witnesses.emplace(witness.name, witness.key);
    }
  }
  if (before->log && !own->log) keys.log = *before->log;
  out.checked = agreement::check_trial(out.note.text, packs, keys);
  return out;
}

namespace {

/// Checks a file that has no plan again, as a document that is in force.
Result<AgreementFile> or_adopted(AgreementFile file, const std::string& rules) {
  if (file.checked.plan) return file;
  agreement::Checked adopted = agreement::check_adopted(file.note.text, server::packs_in(rules));
  if (!adopted.plan) return file;
  file.checked = std::move(adopted);
  return with_signers(std::move(file));
}

}  // namespace

Result<AgreementFile> read_adopted(const std::string& path, const std::string& rules) {
  HF_TRY(AgreementFile file, read_agreement(path, rules));
  return or_adopted(std::move(file), rules);
}

Result<AgreementFile> read_draft_or_adopted(const std::string& path, const std::string& rules) {
  HF_TRY(AgreementFile file, read_draft(path, rules));
  return or_adopted(std::move(file), rules);
}

std::vector<agreement::Finding> excuse_missing_keys(AgreementFile& file, const std::string& rules) {
  if (file.checked.plan || file.checked.broken || !file.note.signatures.empty()) return {};
  agreement::Checked draft = check_without_keys(file.note.text, rules);
  std::vector<agreement::Finding> missing;
  for (const agreement::Finding& finding : file.checked.findings) {
    if (std::ranges::find(draft.findings, finding) != draft.findings.end()) continue;
    (is_about_real_key(finding, file.note.text) ? draft.findings : missing).push_back(finding);
  }
  if (missing.empty()) return {};
  if (!draft.findings.empty()) draft.plan = nullptr;
  std::ranges::stable_sort(draft.findings, {}, [](const auto& each) { return std::tuple(each.line, each.column); });
  file.checked = std::move(draft);
  std::vector<agreement::Finding> out = list_missing_keys(file.note.text);
  if (out.empty()) return missing;  // Only a term's need for the log's key is left.
  return out;
}

agreement::Checked check_without_keys(std::string_view document, const std::string& rules) {
  agreement::TrialKeys keys;
  for (const std::string& party : agreement::parties_named(document)) {
    if (const auto key = SigningKey::generate(party)) keys.parties.emplace(party, key->verifier());
  }
  return agreement::check_trial(document, server::packs_in(rules), keys);
}

Result<agreement::PlanPtr> read_plan_without_keys(const std::string& path, const std::string& rules) {
  HF_TRY(const std::string document, read_document(path));
  AgreementFile file{path, {}, check_without_keys(document, rules), {}};
  if (!file.checked.plan) return std::unexpected(first_finding(file));
  return file.checked.plan;
}

Result<std::string> signer_with(const agreement::Plan& plan, const SigningKey& key, const std::string& key_path) {
  for (const auto& each : plan.parties) {
    if (each.key && *each.key == key.verifier()) return each.name;
  }
  return fail(Code::invalid, "cli.agreement.signer", key_path,
              fmt::format("no party in this agreement has the key {}, so its signature would not count; add the key "
                          "under 'parties', or use another key",
                          key.verifier().text()));
}

Error first_finding(const AgreementFile& file) {
  const auto& findings = file.checked.findings;
  HF_ASSERT(!findings.empty());
  const agreement::Finding& first = findings.front();
  std::string what = first.message;
  if (first.slug == "agreement.key.malformed" && !is_about_real_key(first, file.note.text)) {
    what = "this key is still missing; add it with 'holdfast agreement add-keys'";
  }
  if (findings.size() > 1) {
    what += fmt::format("; and {} more, which 'holdfast agreement check {}' lists",
                        findings.size() == 2 ? "one" : std::to_string(findings.size() - 1), file.path);
  }
  return {Code::invalid, first.slug, fmt::format("{}:{}:{}", file.path, first.line, first.column), std::move(what)};
}

void add_rules_option(CLI::App& command, std::string& folder) {
  folder = server::default_rules_folder();
  command.add_option("--rules", folder,
                     "Directory of rule packs that the agreement may adopt (default: the packs shipped with Holdfast)");
}

}  // namespace holdfast::cli
