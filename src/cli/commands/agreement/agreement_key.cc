// holdfast agreement replace-key
#include <fmt/format.h>

#include <boost/json.hpp>
#include <memory>

#include "agreement/signing/lost_key.h"
#include "base/plain.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/groups.h"
#include "cli/evidence/evidence_place.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
#include "workdir/config/rules_folder.h"

namespace holdfast::cli {
namespace {

struct ReplaceKeyOptions {
  std::string file, party, new_key, old_key, out, rules;
};

/// `agreement sign` takes only the keys that a document names, and the new version names the old key no more.
Result<std::string> signed_with_old_key(const std::string& text, const agreement::Party& party,
                                        const std::string& path) {
  HF_TRY(const SigningKey key, load_key(path));
  if (party.key != key.verifier()) {
    return fail(Code::invalid, "cli.agreement.signer", path,
                fmt::format("this is not the key that '{}' has in the agreement; if that key is lost, omit --old-key",
                            party.name));
  }
  HF_TRY(Note note, Note::create(text));
  note.sign(key);
  return note.encode();
}

Result<int> replace_key(const ReplaceKeyOptions& options, bool as_json) {
  HF_CHECK(require_public({options.new_key}));
  HF_CHECK(require_output(options.out, {options.file, options.new_key, options.old_key}));
  HF_TRY(const AgreementFile file, read_agreement(options.file, options.rules));
  if (!file.checked.plan) return std::unexpected(first_finding(file));
  const agreement::Plan& plan = *file.checked.plan;
  const auto party = plan.find_party(options.party);
  if (!party) {
    return fail(Code::invalid, "agreement.key.replace", options.party,
                "the agreement has no such party; 'holdfast agreement show' lists them");
  }
  HF_TRY(const VerifierKey key, read_verifier_key(options.new_key));
  HF_TRY(std::string next, agreement::with_new_key(plan, file.note.text, *party, key));
  agreement::Quorum quorum = plan.change_agreement;
  if (!options.old_key.empty()) {
    HF_TRY(next, signed_with_old_key(next, plan.parties[*party], options.old_key));
  } else if (const auto others = agreement::quorum_without(plan, *party)) {
    quorum = *others;
  } else if (std::erase(quorum.all, *party) > 0) {
    return fail(Code::refused, "agreement.key.needed", options.party,
                "every change needs this party's signature, and 'changes: lost-key' does not let two other parties "
                "sign in its place; give its current key with --old-key");
  }
  HF_CHECK(write_output(options.out, next));
  const std::string needs = agreement::describe(plan, quorum);
  if (as_json) {
    print_json(boost::json::object{{"file", options.out}, {"version", plan.version + 1}, {"needs", needs}});
    return exit_ok;
  }
  print_line(fmt::format("{}: version {}, in which '{}' has the key {}", options.out, plan.version + 1, options.party,
                         key.text()));
  print_line(fmt::format("It needs {}; '{}' {}. Each signer should first confirm the key with its owner.", needs,
                         options.party, options.old_key.empty() ? "does not count" : "has signed"));
  print_line(fmt::format("Next: holdfast agreement propose {} --as PARTY", shell_word(options.out)));
  return exit_ok;
}

}  // namespace

void add_agreement_key(CLI::App& group, Session& session) {
  const auto options = std::make_shared<ReplaceKeyOptions>();
  CLI::App* command = add_command(
      group, session, "replace-key", "Write the next version of an agreement, changing only one party's key",
      "  holdfast agreement replace-key agreement.signed treasury new.vkey --old-key treasury.key -o next.signed\n"
      "  holdfast agreement replace-key agreement.signed treasury new.vkey -o next.yaml   # if the old key is lost",
      [&session, options] { return replace_key(*options, session.json); });
  command->add_option("FILE", options->file, "Agreement currently in force")->required();
  command->add_option("PARTY", options->party, "Party whose key is replaced")->required();
  command->add_option("KEY", options->new_key, "New public key, as a file or a literal key")->required();
  command->add_option("--old-key", options->old_key,
                      "The party's current private key, used to sign the new version; omit if it is lost");
  command->add_option("--output,-o", options->out, "Output file for the new version")->required();
  add_rules_option(*command, options->rules);
}

}  // namespace holdfast::cli
