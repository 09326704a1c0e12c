// What `agreement new` cannot read from the data: it comes from flags, or from questions on a terminal.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "base/result.h"
#include "importer/draft/document.h"

namespace holdfast::cli {

/// Empty: not given.
struct AnswerFlags {
  std::string name, country, keep, operator_name, trustee, overseer, app;
  std::vector<std::string> countries, legal_names, contacts;  ///< "PARTY=TEXT"
  bool no_input = false;
};
void add_answer_options(CLI::App& command, AnswerFlags& flags);

struct AnswerDefaults {
  std::string name;
  std::vector<std::string> keyed_parties;  ///< parties whose keys were found
  std::vector<std::string> callers;        ///< parties that have a certificate
};

/// Asks on a terminal if the country or a signer is not given. invalid "cli.draft.answer".
Result<importer::draft::Answers> collect_answers(const AnswerFlags& flags, const AnswerDefaults& defaults);

bool may_ask(const AnswerFlags& flags);
/// Asks about each table whose link to its owner is in doubt. Returns the answers in the form of --owner.
Result<std::vector<std::string>> ask_for_links(const importer::draft::Source& source);

}  // namespace holdfast::cli
