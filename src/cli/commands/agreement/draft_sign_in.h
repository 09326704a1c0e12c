// Drafts 'mail-sign-in' for an existing agreement.
#pragma once

#include "cli/commands/agreement/draft_target.h"

namespace holdfast::cli {

/// Empty: not given.
struct SignInFlags {
  std::string address, verified;
};

/// Returns the term's value, and marks its fields in `proposal`. The relay is the workload's mail destination. The
/// value is empty unless a flag or an answer asks for the term. Errors: invalid "cli.draft.answer".
Result<std::string> propose_mail_sign_in(const DraftTarget& target, importer::draft::Proposal& proposal,
                                         const SignInFlags& flags, bool asks);

}  // namespace holdfast::cli
