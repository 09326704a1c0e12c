#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "analysis/question.h"
#include "analysis/reach.h"
#include "analysis/ways.h"
#include "base/result.h"

namespace holdfast::analysis {

/// What stands behind an answer, and where in the document.
struct Ground {
  std::uint32_t line = 0;  ///< 0: of no one line
  std::string text;
};

struct Answer {
  bool yes = false;      ///< what the exit code says: it can, somebody can, something closes
  std::string sentence;  ///< the whole answer in one
  std::vector<Ground> path;
  std::vector<std::string> notes;  ///< what the answer rests on, the public log, and objections
  std::vector<Way> ways{};         ///< of `can`, `who` and `what`
  /// The items of `notes` that are for programs. Output for people omits them, because it shows the ways.
  std::vector<std::string> detail_notes{};
};

/// Answers by the analysis of an agreement. Errors: analysis.question.malformed, and those of unknown names:
/// analysis.party.unknown, analysis.category.unknown, analysis.form.unknown, analysis.flow.unknown.
Result<Answer> ask(const Reach& reach, std::string_view question);

/// One JSON object: {"question", "answer", "sentence", "path": [{"line", "text"}], "ways", "notes",
/// "detail_notes"}.
std::string answer_json(std::string_view question, const Answer& answer);

}  // namespace holdfast::analysis
