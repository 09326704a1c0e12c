// What `dev` asks when it drafts an app, and the flags that answer it.
#pragma once

#include "cli/commands/agreement/draft_answers.h"
#include "dev/dev_mirror_draft.h"

namespace holdfast::cli {

/// Empty: not given.
struct DevAnswerFlags {
  AnswerFlags parties;
  std::string host, relay, escrow;
  bool accepts_override = false, installs_tools = false;

  /// True if one of them is about the agreement.
  bool has_agreement_answers() const;
};
/// It borrows `flags` and `mirror`.
void add_dev_answer_options(CLI::App& command, DevAnswerFlags& flags, dev::MirrorDraftOptions& mirror);

/// It borrows `flags`. The functions' errors: invalid "cli.draft.answer".
dev::DraftDecisions draft_decisions(const DevAnswerFlags& flags, bool asks);

}  // namespace holdfast::cli
