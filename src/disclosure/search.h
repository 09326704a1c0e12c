// The terms under which a search index stores a text, and those that a search looks up. All text is UTF-8.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"

namespace holdfast::disclosure {

/// Changes whenever a text may get other terms.
std::string search_version();
/// The words of `text`, or their prefixes, possibly with repetitions. Words beyond the bound are left out.
std::vector<std::string> indexed_terms(agreement::Index::Search kind, std::string_view text);
/// invalid "record.words.many" if indexed_terms would leave out words.
Result<void> check_word_count(agreement::Index::Search kind, std::string_view text);
/// Distinct, and at least one. Errors: invalid "query.search.short", "query.large". Neither repeats the text.
Result<std::vector<std::string>> searched_terms(agreement::Index::Search kind, std::string_view text);

}  // namespace holdfast::disclosure
