#pragma once

#include <string>
#include <string_view>

#include "agreement/plan.h"
#include "base/result.h"

namespace holdfast::disclosure {

/// The normal form of a value: equal for texts that are the same address, name, telephone number or token
/// (docs/reference/data-model.md). Empty for a text that is no such value.
std::string comparable_as(const agreement::FindBy& by, std::string_view text);

/// Are two names equal under the case rules of Turkish, Azeri, Lithuanian or Greek? Unlike equality this is not
/// transitive: "SILA" is the capital form of both "sıla" and "sila", which are different names.
bool is_case_variant(const agreement::FindBy& by, std::string_view a, std::string_view b);

/// The index key, which a value shares with all equal values and case variants. Empty if comparable_as is.
std::string lookup_key(const agreement::FindBy& by, std::string_view text);

/// Identifies the rules of lookup_key, and the Unicode, IDNA and telephone data that it depends on.
std::string lookup_version(const agreement::FindBy& by);

/// Can anybody be found by this text? invalid "find.value", which says what is expected.
Result<void> check_findable(const agreement::FindBy& by, std::string_view text);

}  // namespace holdfast::disclosure
