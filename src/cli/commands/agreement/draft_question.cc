#include "cli/commands/agreement/draft_question.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <iostream>

#include "agreement/plan.h"
#include "agreement/syntax/spelling.h"
#include "base/plain.h"
#include "disclosure/unicode.h"
#include "importer/table/column_names.h"

namespace holdfast::cli {

std::string check_name_answer(std::string& name) {
  return agreement::is_name(name) ? "" : "a name of letters, digits, '-' and '_' that begins with a letter";
}

std::string check_country_answer(std::string& country) {
  for (char& c : country) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return agreement::is_country(country) ? ""
                                        : "an ISO 3166-1 code of two letters, such as DE, or GB for the United Kingdom";
}

std::string check_party_name(std::string& name) {
  const bool is_reserved = agreement::parse_role(name) || name == "subject" || name == "any";
  return is_reserved ? "the party's own short name, such as acme; this word is reserved" : check_name_answer(name);
}

std::string given_for_party(const std::string& party, const std::vector<std::string>& pairs) {
  const auto found =
      std::ranges::find_if(pairs, [&](const std::string& pair) { return pair.starts_with(party + "="); });
  return found == pairs.end() ? std::string() : importer::split_pair(*found).second;
}

Result<std::string> ask_user(const Question& question) {
  const std::string shown = !question.fallback           ? ""
                            : question.fallback->empty() ? " (Enter leaves it blank)"
                                                         : fmt::format(" [{}]", *question.fallback);
  for (std::string line;;) {
    fmt::print(stderr, "{}{}: ", question.prompt, shown);
    if (!std::getline(std::cin, line))
      return fail(Code::invalid, "cli.draft.answer", question.option, "the input ended, and nothing was written");
    std::string text(disclosure::trimmed(line));
    if (text.empty()) text = question.fallback.value_or("");
    const std::string expected = question.check(text);
    if (expected.empty()) return text;
    fmt::print(stderr, "Expected {}.\n", expected);
  }
}

Result<std::string> answer_question(Question question, bool asks) {
  if (asks && question.given.empty()) return ask_user(question);
  if (question.given.empty() && !question.fallback) {
    return fail(Code::invalid, "cli.draft.answer", question.option,
                fmt::format("this option is required when the command is not run on a terminal. {}", question.prompt));
  }
  std::string text = question.given.empty() ? question.fallback.value_or("") : std::move(question.given);
  if (const std::string expected = question.check(text); !expected.empty()) {
    return fail(Code::invalid, "cli.draft.answer", fmt::format("{} {}", question.option, to_plain(text)),
                fmt::format("expected {}", expected));
  }
  return text;
}

}  // namespace holdfast::cli
