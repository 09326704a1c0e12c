#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"

namespace holdfast::analysis {

/// The questions that can be asked, for --help, errors and docs. PARTY|COUNTRY is a party's name or an ISO 3166-1 code.
inline constexpr std::string_view kQuestionGrammar =
    "  can PARTY|COUNTRY learn CATEGORY [as FORM] [by FLOW] [on DAY]\n"
    "  who can learn CATEGORY [as FORM] [by FLOW] [on DAY]\n"
    "  what can PARTY|COUNTRY learn [by FLOW] [on DAY]\n"
    "  why can PARTY|COUNTRY learn CATEGORY [as FORM] [by FLOW] [on DAY]\n"
    "  why can PARTY|COUNTRY not learn CATEGORY [as FORM] [by FLOW] [on DAY]\n"
    "  what if FLOW were removed\n"
    "  who can read the code";

inline constexpr std::size_t kQuestionBytesMax = 1024;

/// A question as it was put; its names are not looked up yet.
struct Question {
  enum class Kind { can, who, what, why, why_not, what_if, code };
  Kind kind = Kind::can;
  std::string who;                     ///< can, what, why, why_not: a party or a country
  std::string category;                ///< can, who, why, why_not
  std::string form;                    ///< as written, several words too; empty: in any form
  std::string flow;                    ///< what_if; of the others empty: by any flow
  std::optional<agreement::Until> on;  ///< nothing: while all that the agreement has goes on
};

/// The words of a text, parted by one space or several.
std::vector<std::string_view> words_of(std::string_view text);

/// Words parted by spaces; a question mark may end it. Takes any bytes.
/// Errors: invalid "analysis.question.malformed", which says where it stopped making sense and shows the grammar.
Result<Question> parse_question(std::string_view text);

}  // namespace holdfast::analysis
