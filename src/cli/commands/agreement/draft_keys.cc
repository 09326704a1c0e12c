#include "cli/commands/agreement/draft_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>

#include "agreement/syntax/yaml.h"
#include "agreement/trial.h"
#include "base/plain.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/evidence/evidence_place.h"
#include "workdir/config/rules_folder.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

struct FoundKey {
  VerifierKey key;
  std::string origin;
  bool is_named = false;  ///< on the command line
};

struct FoundKeys {
  std::map<std::string, FoundKey> parties;
  std::optional<FoundKey> log;
};

Result<FoundKey> read_named_key(const std::string& given) {
  HF_CHECK(require_public({given}));
  HF_TRY(VerifierKey key, read_verifier_key(given));
  const bool is_literal = key.text() == given;
  return FoundKey{std::move(key), is_literal ? "the command line" : given, true};
}

Result<void> read_directory_keys(const KeySources& sources, FoundKeys& out) {
  namespace fs = std::filesystem;
  const WorkDir dir(sources.dir);
  std::error_code problem;
  const fs::directory_iterator files(dir.path() + "/parties", problem);
  const bool is_absent = problem == std::errc::no_such_file_or_directory || problem == std::errc::not_a_directory;
  if (std::error_code ignored; (problem && !is_absent) || !fs::is_directory(dir.path(), ignored)) {
    return fail(Code::invalid, "cli.draft.key", dir.path(),
                fmt::format("cannot read the keys in this working directory: {}", problem.message()));
  }
  for (const fs::directory_entry& file : files) {
    if (file.path().extension() != ".vkey") continue;
    HF_TRY(VerifierKey key, read_verifier_key(file.path().string()));
    out.parties.insert_or_assign(file.path().stem().string(), FoundKey{std::move(key), file.path().string()});
  }
  if (!fs::exists(dir.log_verifier_key(), problem) && !problem) return {};
  HF_CHECK(require_input(dir.log_verifier_key()));
  HF_TRY(VerifierKey key, read_verifier_key(dir.log_verifier_key()));
  out.log = FoundKey{std::move(key), dir.log_verifier_key()};
  return {};
}

Result<FoundKeys> find_keys(const KeySources& sources) {
  FoundKeys out;
  HF_CHECK(read_directory_keys(sources, out));
  for (const std::string& given : sources.parties) {
    HF_TRY(FoundKey found, read_named_key(given));
    const std::string name = found.key.name();
    if (const auto other = out.parties.find(name); other != out.parties.end() && other->second.key != found.key) {
      return fail(Code::invalid, "cli.draft.key", found.origin,
                  fmt::format("'{}' has another key in {}; find out which one is theirs", name, other->second.origin));
    }
    out.parties.insert_or_assign(name, std::move(found));
  }
  if (sources.log.empty()) return out;
  HF_TRY(out.log, read_named_key(sources.log));
  return out;
}

/// Takes the key that was found, unless the document has one.
Result<std::optional<VerifierKey>> choose_key(const std::string& whose, const std::optional<VerifierKey>& own,
                                              const FoundKey* found, KeyedDraft& draft) {
  if (!found || own == found->key) return own;
  if (own) {
    return fail(
        Code::invalid, "cli.draft.key", found->origin,
        fmt::format("the draft has another key for {}. If this one is right, replace the draft's key with \"\" first",
                    whose));
  }
  draft.added.push_back(fmt::format("{} from {}", whose, found->origin));
  return std::optional(found->key);
}

struct AddKeysOptions {
  std::string file, rules;
  KeySources sources;
};

Result<int> add_keys(const AddKeysOptions& options, bool as_json) {
  HF_TRY(const AgreementFile file, read_agreement(options.file, options.rules));
  if (!file.note.signatures.empty()) {
    return fail(Code::invalid, "cli.draft.key", options.file,
                "this agreement is signed, so it cannot change; add the keys to the unsigned draft");
  }
  HF_CHECK(require_output(options.file));
  HF_TRY(const KeyedDraft draft, with_keys(file.note.text, options.file, options.sources, options.rules));
  if (!draft.added.empty()) HF_CHECK(write_output(options.file, draft.document));
  if (as_json) {
    print_json(boost::json::object{{"file", options.file},
                                   {"added", boost::json::value_from(draft.added)},
                                   {"keys_needed", boost::json::value_from(draft.missing)}});
  } else {
    if (draft.added.empty()) print_line(options.file + ": unchanged; found none of its missing keys");
    print_keys(draft, options.file);
    HF_TRY(auto unused, parties_with_keys(options.sources));
    std::erase_if(unused, [&](const std::string& name) { return std::ranges::count(draft.parties, name) > 0; });
    if (!draft.missing.empty() && !unused.empty())
      print_line(fmt::format(
          "The directory has keys for {}. If these are the same parties, use those names throughout the draft.",
          to_plain(fmt::format("{}", fmt::join(unused, ", ")))));
  }
  return draft.missing.empty() ? exit_ok : exit_error;
}

}  // namespace

std::string with_log_member(std::string document) {
  agreement::Findings findings;
  const auto root = agreement::read_yaml(document, findings);
  if (!root || root->find("log")) return document;
  const agreement::Node::Member* version = root->find("version");
  if (!version) return document;
  std::size_t at = 0;
  for (std::uint32_t line = 0; line < version->at.line; ++line) at = document.find('\n', at) + 1;
  return document.insert(at, std::string(version->at.column - 1, ' ') + "log: \"\"\n");
}

void add_key_source_options(CLI::App& command, KeySources& sources) {
  command.add_option("--dir", sources.dir,
                     "Working directory with parties/NAME.vkey and keys/log.vkey (default: $HOLDFAST_DIR, or .)");
  command
      .add_option("--party", sources.parties,
                  "Public key of the party with the key's name, as a file or a literal key; may be repeated")
      ->allow_extra_args(false);
  command.add_option("--log-key", sources.log,
                     "Public key of the log, as a file or a literal key (default: the working directory's)");
}

Result<std::vector<std::string>> parties_with_keys(const KeySources& sources) {
  HF_TRY(const FoundKeys found, find_keys(sources));
  std::vector<std::string> out;
  out.reserve(found.parties.size());
  for (const auto& [name, key] : found.parties) out.push_back(name);
  return out;
}

Result<KeyedDraft> with_keys(const std::string& document, const std::string& path, const KeySources& sources,
                             const std::string& rules) {
  HF_TRY(const FoundKeys found, find_keys(sources));
  const agreement::PackReader packs = server::packs_in(rules);
  AgreementFile file{path, {}, agreement::check_trial(document, packs, {}), {}};
  if (!file.checked.plan) return std::unexpected(first_finding(file));
  const agreement::PlanPtr plan = file.checked.plan;
  const auto needs_key = [&](const agreement::Party& party) {
    return party.role != agreement::Role::recipient || plan->is_keyholder(party.name);
  };
  for (const auto& [name, each] : found.parties) {
    const auto party = plan->find_party(name);
    if (each.is_named && (!party || !needs_key(plan->parties[*party]))) {
      return fail(Code::invalid, "cli.draft.key", each.origin,
                  fmt::format("this key is named '{}', but the draft has no operator, trustee or overseer of that name",
                              to_plain(name)));
    }
  }
  KeyedDraft out;
  agreement::TrialKeys keys;
  for (const agreement::Party& party : plan->parties) {
    out.parties.push_back(party.name);
    if (!needs_key(party)) continue;
    const auto there = found.parties.find(party.name);
    HF_TRY(const auto key,
           choose_key(party.name, party.key, there == found.parties.end() ? nullptr : &there->second, out));
    if (key) keys.parties.emplace(party.name, *key);
    if (!key) out.missing.push_back(party.name);
  }
  HF_TRY(const auto log, choose_key("the log", plan->log, found.log ? &*found.log : nullptr, out));
  out.has_log_key = log.has_value();
  if (log) keys.log = *log;
  out.document = agreement::trial_copy(log ? with_log_member(document) : document, keys, plan->version);
  // trial_copy has written an empty key over a placeholder for the log's.
  if (const std::size_t at = log ? std::string::npos : out.document.find(fmt::format("\"{}\"", keys.log.text()));
      at != std::string::npos) {
    out.document.replace(at + 1, keys.log.text().size(), "");
    out.missing.emplace_back("the log");
  } else if (!log && (plan->escrow || plan->change_trustee)) {
    out.missing.emplace_back("the log");
  }
  file.note.text = out.document;
  file.checked = agreement::check(out.document, packs);
  if (!out.missing.empty()) excuse_missing_keys(file, rules);
  if (!file.checked.plan) return std::unexpected(first_finding(file));
  return out;
}

void print_keys(const KeyedDraft& draft, const std::string& path) {
  for (const std::string& each : draft.added) print_line("Added the key of " + each);
  const std::string file = shell_word(path);
  if (draft.missing.empty()) {
    if (!draft.has_log_key)
      print_line(
          fmt::format("The draft does not have the log's key, which is optional. To pin it: holdfast agreement "
                      "add-keys {} --dir DIR",
                      file));
    print_line("It has all signing keys. Each party should check its own before signing: holdfast agreement sign " +
               file + " --key FILE");
    return;
  }
  print_line(fmt::format(
      "Nobody can sign it until it has the keys of {}. Add them from the trustee's working directory, or from files:",
      fmt::join(draft.missing, ", ")));
  print_line(fmt::format("  holdfast agreement add-keys {} --dir DIR", file));
  print_line(fmt::format(
      "  holdfast agreement add-keys {} --party NAME.vkey     # from: holdfast key new NAME > NAME.vkey", file));
  if (draft.missing.back() == "the log")
    print_line(
        fmt::format("  holdfast agreement add-keys {} --log-key log.vkey    # the trustee's keys/log.vkey", file));
}

void add_agreement_add_keys(CLI::App& group, Session& session) {
  const auto options = std::make_shared<AddKeysOptions>();
  CLI::App* command = add_command(group, session, "add-keys", "Fill in the public keys that a draft lacks",
                                  "  holdfast agreement add-keys agreement.yaml --dir hf\n"
                                  "  holdfast agreement add-keys agreement.yaml --party acme.vkey --party dpo.vkey",
                                  [&session, options] { return add_keys(*options, session.json); });
  command->add_option("FILE", options->file, "Unsigned agreement, which is changed in place")->required();
  add_key_source_options(*command, options->sources);
  add_rules_option(*command, options->rules);
}

}  // namespace holdfast::cli
