#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "agreement/agreement.h"
#include "analysis/draft.h"
#include "base/note.h"
#include "base/result.h"
#include "workdir/named_file.h"

namespace holdfast::cli {

using analysis::finding_as_json;

/// An agreement as it lies in a file: a signed note, or the bare document.
struct AgreementFile {
  std::string path;
  Note note;                                     ///< of the bare document: without signatures
  agreement::Checked checked;                    ///< of its text, findings and all
  std::vector<agreement::PartyIndex> signed_by;  ///< of the plan, or of the broken one
};

/// Reads and checks it; `rules` is the folder of the rule packs. That a document has findings is no error.
/// Errors: of read_file; invalid "note.signature.wrong": a party's signature is under it that does not belong to it.
Result<AgreementFile> read_agreement(const std::string& path, const std::string& rules);

/// The same for a document that was adopted. What only corrected checks find is in its plan's objections.
Result<AgreementFile> read_adopted(const std::string& path, const std::string& rules);

/// The same for who only reads it: a draft without signatures may lack keys, or have something else in their place. A
/// party then has the one that it has in `before`, if any. What keys would be found to lack is no finding.
Result<AgreementFile> read_draft(const std::string& path, const std::string& rules,
                                 const agreement::Plan* before = nullptr);

/// As read_draft, for a document that may be in force. If only corrected checks object to it, it has a plan with
/// objections.
Result<AgreementFile> read_draft_or_adopted(const std::string& path, const std::string& rules);

/// For `agreement check`. If `file` is an unsigned draft that lacks keys or has placeholders for them, this checks it
/// as `dev` does, and returns the findings about those keys. A damaged or repeated key stays a finding of the file.
std::vector<agreement::Finding> excuse_missing_keys(AgreementFile& file, const std::string& rules);

/// The findings of a document but for those about keys.
agreement::Checked check_without_keys(std::string_view document, const std::string& rules);
/// What a document says, whatever keys it names or lacks: for trials and for code, not to judge who signed.
/// Errors: of read_input; the first finding, in its place of the file.
Result<agreement::PlanPtr> read_plan_without_keys(const std::string& path, const std::string& rules);

/// The party that signs with this key, read from `key_path`. invalid "cli.agreement.signer": none does.
Result<std::string> signer_with(const agreement::Plan& plan, const SigningKey& key, const std::string& key_path);

/// The first finding of a file that has some as an error, in its place of the file; it says how many more there are.
Error first_finding(const AgreementFile& file);

/// --rules, of every command that reads an agreement. Sets `folder` to the default.
void add_rules_option(CLI::App& command, std::string& folder);

}  // namespace holdfast::cli
