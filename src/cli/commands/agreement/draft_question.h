// One question of a draft. Its answer comes from a flag, from a terminal, or from a default.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace holdfast::cli {

/// Returns what was expected, or nothing if the answer is valid. It may tidy the answer.
using AnswerCheck = std::function<std::string(std::string&)>;

std::string check_name_answer(std::string& name);
std::string check_party_name(std::string& name);
std::string check_country_answer(std::string& country);

struct Question {
  std::string option, prompt;
  std::string given;
  std::optional<std::string> fallback;  ///< nothing: it must be answered
  AnswerCheck check;
};

/// Repeats the question until the answer is valid. Errors: invalid "cli.draft.answer" at the end of the input.
Result<std::string> ask_user(const Question& question);
/// Asks only if `asks` is true and no answer is given. Errors: invalid "cli.draft.answer".
Result<std::string> answer_question(Question question, bool asks);

/// The text of this party among "PARTY=TEXT", or nothing.
std::string given_for_party(const std::string& party, const std::vector<std::string>& pairs);

}  // namespace holdfast::cli
