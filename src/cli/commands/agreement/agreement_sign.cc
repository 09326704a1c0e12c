// holdfast agreement sign
#include "cli/commands/agreement/agreement_sign.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <memory>

#include "agreement/agreement.h"
#include "agreement/checks/decisions.h"
#include "agreement/party_names.h"
#include "agreement/signing/succession.h"
#include "agreement/signing/waived_signer.h"
#include "base/file.h"
#include "base/of_file.h"
#include "base/plain.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/agreement/signing_preview.h"
#include "cli/frame/passphrase.h"
#include "cli/frame/signing_key.h"
#include "workdir/config/rules_folder.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;
using agreement::names_of;
using agreement::Plan;

struct AgreementSignOptions {
  std::string file, key, out, rules, in_force;
};

/// Those that `out` has already, so that two who sign one document do not undo each other.
Result<void> take_signatures(const std::string& out, Note& note) {
  std::error_code unknown;
  if (!std::filesystem::is_regular_file(out, unknown) || std::filesystem::file_size(out, unknown) == 0) return {};
  HF_TRY(const std::string there, read_file(out));
  const auto known = Note::parse(there);
  if (!known || known->text != note.text) {
    return fail(Code::conflict, "cli.agreement.other", out,
                "this file contains a different document; name another file with -o, or remove it");
  }
  for (const NoteSignature& signature : known->signatures) {
    if (std::ranges::find(note.signatures, signature) == note.signatures.end()) note.signatures.push_back(signature);
  }
  return {};
}

/// Who signs a file that bears signatures looks for the new one there, whatever the file is called.
bool takes_signature_itself(const std::string& path, const Note& note) {
  std::error_code unknown;
  return !note.signatures.empty() && !path.ends_with(".signed") && std::filesystem::is_regular_file(path, unknown) &&
         require_output(path).has_value();
}

/// The version whose keys and quorum apply to `next`: that in the file `path`, or without one `next` itself.
Result<agreement::PlanPtr> read_governing(const std::string& path, const agreement::PlanPtr& next) {
  if (path.empty()) return next;
  HF_TRY(const std::string document, read_document(path));
  HF_TRY(agreement::PlanPtr in_force, of_file(agreement::compile_signing_terms(document), path));
  if (in_force->hash == next->hash) {
    return fail(Code::invalid, "cli.usage", "--in-force", "this is the version to sign; give the version before it");
  }
  HF_CHECK(agreement::check_next(*in_force, *next));
  if (agreement::changes_log_key(*in_force, *next)) HF_CHECK(agreement::check_offline_adoption(*in_force, *next));
  return in_force;
}

/// Warns of a key that may sign although its signature may not count.
Result<std::string> name_signer(const Plan& in_force, const Plan& next, const SigningKey& key,
                                const AgreementSignOptions& options) {
  auto party = signer_with(in_force, key, options.key);
  if (party || next.version == 1) return party;
  if (options.in_force.empty()) {
    print_warning(
        "this version does not name the key, so the signature counts only if the version in force names it; check "
        "that with --in-force FILE");
    return std::string(key.verifier().name());
  }
  HF_TRY(std::string incoming, signer_with(next, key, options.key));
  print_warning("the version in force does not name the key, so the signature does not count towards the quorum");
  return incoming;
}

/// Who has not signed yet, of those who must.
std::string missing_text(const Plan& in_force, const Plan& next, const Note& note,
                         const std::vector<agreement::PartyIndex>& signers) {
  const auto waived = agreement::waived_signer(in_force, next, note.text);
  const agreement::Quorum& quorum = waived ? waived->quorum : in_force.change_agreement;
  std::vector<agreement::PartyIndex> missing = quorum.all;
  std::erase_if(missing, [&](const auto party) { return std::ranges::binary_search(signers, party); });
  if (!missing.empty()) return fmt::format("still to sign: {}", fmt::join(names_of(in_force, missing), ", "));
  return fmt::format(
      "signed so far by {}; required: {}{}",
      signers.empty() ? "nobody who counts" : fmt::format("{}", fmt::join(names_of(in_force, signers), ", ")),
      agreement::describe(in_force, quorum), waived ? ", not counting " + in_force.parties[waived->party].name : "");
}

void print_quorum_hints(const Plan& in_force, const Plan& next) {
  if (in_force.hash == next.hash && next.version > 1) {
    if (next.change_lost_key)
      print_line("A version that only replaces a lost key needs no signature of that key's party.");
    if (next.change_trustee) print_line("If this version replaces the trustee, --in-force FILE shows who must sign.");
  }
  const std::vector<std::string> changed = agreement::changed_sections(in_force, next);
  if (!in_force.change_trustee || !agreement::is_succession(in_force, next) || changed.empty()) return;
  print_line(fmt::format("This version also changes '{}', so the signers of 'changes.trustee' are not enough.",
                         fmt::join(changed, "', '")));
}

/// A server that cannot start gets a gap or other witnesses from a version that is adopted offline.
bool may_answer_rollback(const Plan& before, const Plan& next) {
  return (agreement::new_gap(before, next) || before.witnesses != next.witnesses) &&
         agreement::check_offline_adoption(before, next).has_value();
}

/// Without the version in force, nothing shows whether a later version only replaces a lost key or the trustee. The
/// server then refuses it if it does more. Returns true if only an offline adoption accepts the version.
Result<bool> review(const AgreementFile& file, const Plan& governing, const AgreementSignOptions& options) {
  const agreement::PlanPtr& plan = file.checked.plan;
  const agreement::PackReader packs = server::packs_in(options.rules);
  const bool knows_in_force = !options.in_force.empty();
  agreement::PlanPtr before;
  if (knows_in_force) {
    HF_TRY(const std::string document, read_document(options.in_force));
    before = agreement::check_adopted(document, packs).plan;
  }
  const Plan* const in_force = knows_in_force ? &governing : nullptr;
  const auto decided = agreement::check_decided(in_force, *plan, file.note.text, packs);
  const bool is_offline = !decided && before && may_answer_rollback(*before, *plan);
  if (is_offline) {
    HF_CHECK(of_file(agreement::check_decided(in_force, *plan, file.note.text, packs, /*is_offline=*/true), file.path));
  } else if (knows_in_force || plan->version == 1 || !plan->blanks.empty()) {
    HF_CHECK(of_file(decided, file.path));
  }
  print_signing_preview(before, plan);
  if (is_offline) {
    print_warning("only 'holdfast agreement adopt --offline' accepts this version: line " + decided.error().text());
  } else if (!decided) {
    print_warning("the server will refuse this version, unless it only replaces a lost key or the trustee: line " +
                  decided.error().text());
  }
  return is_offline;
}

/// Signs a document that checks, and no other; adds to the signatures that a note already has.
Result<int> sign_agreement(const AgreementSignOptions& options, bool as_json) {
  const std::string& path = options.file;
  HF_TRY(AgreementFile file, read_agreement(path, options.rules));
  const agreement::PlanPtr& plan = file.checked.plan;
  if (!plan) return std::unexpected(first_finding(file));
  HF_TRY(const agreement::PlanPtr in_force, read_governing(options.in_force, plan));
  std::string out = options.out;
  const bool itself = out.empty() && takes_signature_itself(path, file.note);
  if (out.empty()) out = path.ends_with(".signed") ? path : path + ".signed";
  HF_CHECK(require_output(out));
  HF_TRY(const SigningKey key, load_key(options.key));
  HF_TRY(const std::string party, name_signer(*in_force, *plan, key, options));
  HF_TRY(const bool is_offline, review(file, *in_force, options));
  Note& note = file.note;
  std::error_code unknown;
  if (!std::filesystem::equivalent(out, path, unknown)) HF_CHECK(take_signatures(out, note));
  note.sign(key);
  HF_TRY(const auto signers, agreement::signers(*in_force, note));
  const Result<void> enough = agreement::check_quorum(*in_force, *plan, note);
  if (!enough && enough.error().code != Code::refused) return std::unexpected(enough.error());
  HF_CHECK(write_output(out, note.encode()));
  if (itself) HF_CHECK(write_output(path, note.encode()));
  if (as_json) {
    print_json(json::object{{"file", out},
                            {"party", party},
                            {"signed_by", json::value_from(names_of(*in_force, signers))},
                            {"quorum", enough.has_value()}});
    return exit_ok;
  }
  print_line(fmt::format("{}: signed by {}; {}", itself ? path + " and " + out : out, party,
                         enough ? "all who must sign have signed" : missing_text(*in_force, *plan, note, signers)));
  if (!enough) {
    print_quorum_hints(*in_force, *plan);
  } else if (agreement::changes_log_key(*in_force, *plan)) {
    print_line("Next: " + offline_step(agreement::is_succession(*in_force, *plan), out));
  } else if (is_offline) {
    print_line(fmt::format("Next: stop all servers, and run: holdfast agreement adopt {} --offline", shell_word(out)));
  } else {
    print_line(fmt::format("Next: holdfast agreement adopt {} --as {}", shell_word(out),
                           in_force->parties[in_force->trustee()].name));
  }
  return exit_ok;
}

}  // namespace

std::string offline_step(bool is_succession, const std::string& file) {
  if (is_succession)
    return fmt::format("holdfast takeover {}, run by the successor; operate/succession.md has the options",
                       shell_word(file));
  return fmt::format("stop all servers, replace the log's key, and run: holdfast agreement adopt {} --offline",
                     shell_word(file));
}

void add_agreement_sign(CLI::App& group, Session& session) {
  const auto options = std::make_shared<AgreementSignOptions>();
  CLI::App* command = add_command(group, session, "sign", "Validate an agreement and add a signature to it",
                                  "  holdfast agreement sign agreement.yaml --key treasury.key -o agreement.signed\n"
                                  "  holdfast agreement sign agreement.signed --key oracle.key",
                                  [&session, options] { return sign_agreement(*options, session.json); });
  command->add_option("FILE", options->file, "Agreement file, unsigned or already signed by others")->required();
  add_rules_option(*command, options->rules);
  add_signing_key_option(*command, "--key,-k", options->key);
  command->add_option("--in-force", options->in_force,
                      "File of the signed version in force, whose keys and quorum then decide who must sign");
  command->add_option("--output,-o", options->out,
                      "Output file (default: FILE.signed, or FILE itself if its name ends in .signed)");
}

}  // namespace holdfast::cli
