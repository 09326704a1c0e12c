// Puts the parties' public keys into a draft, for `agreement new` and `agreement add-keys`.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/frame/command.h"

namespace holdfast::cli {

struct KeySources {
  std::string dir;                   ///< as WorkDir takes it
  std::vector<std::string> parties;  ///< files or literal keys
  std::string log;
};
void add_key_source_options(CLI::App& command, KeySources& sources);

/// The names of the parties whose keys the sources hold. Errors: as with_keys.
Result<std::vector<std::string>> parties_with_keys(const KeySources& sources);

struct KeyedDraft {
  std::string document;
  std::vector<std::string> added;    ///< "acme from hf/parties/acme.vkey"
  std::vector<std::string> missing;  ///< the signers that still have no key
  std::vector<std::string> parties;  ///< all that the document names
  bool has_log_key = false;
};

/// Fills the keys that `document` lacks, and changes nothing else. `path` names it in errors.
/// Errors: its first finding; of read_verifier_key; invalid "cli.draft.key", "cli.key.private".
Result<KeyedDraft> with_keys(const std::string& document, const std::string& path, const KeySources& sources,
                             const std::string& rules);
/// The document with a member "log", which trial_copy can then set.
std::string with_log_member(std::string document);
/// What was added, and the next step.
void print_keys(const KeyedDraft& draft, const std::string& path);

/// `add-keys`, of the group `agreement`.
void add_agreement_add_keys(CLI::App& group, Session& session);

}  // namespace holdfast::cli
