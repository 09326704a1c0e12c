// What `agreement new` cannot read from the data: it comes from flags, or from questions on a terminal.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "base/result.h"
#include "importer/draft/corrections.h"
#include "importer/draft/document.h"

namespace holdfast::cli {

/// Empty: not given.
struct AnswerFlags {
  std::string name, country, keep, operator_name, trustee, overseer, app;
  std::vector<std::string> countries, legal_names, contacts;  ///< "PARTY=TEXT"
  bool no_input = false;
};
void add_answer_options(CLI::App& command, AnswerFlags& flags);

/// A mirrored record goes with its row, so it needs no shorter limit.
inline constexpr const char* kKeepOfMirrored = "100y";

struct AnswerDefaults {
  std::string name;
  std::string keep;
  std::vector<std::string> keyed_parties;  ///< parties whose keys were found
  std::vector<std::string> callers;        ///< parties that have a certificate
};

/// Asks on a terminal if the country or a signer is not given. invalid "cli.draft.answer".
Result<importer::draft::Answers> collect_answers(const AnswerFlags& flags, const AnswerDefaults& defaults);

bool may_ask(const AnswerFlags& flags);
/// Asks what an erasure does with each table that the draft cannot decide, and how the app writes text that is not
/// Unicode. Records the answers in `source`.
Result<void> ask_about_tables(importer::draft::Source& source);
/// Asks for the folder of each column that seems to name uploads, in the tables that were not observed.
Result<void> ask_about_uploads(importer::draft::Source& source);
/// Asks about each table whose link to its owner is in doubt. Returns the answers in the form of --owner.
Result<std::vector<std::string>> ask_for_links(const importer::draft::Source& source);

}  // namespace holdfast::cli
