#pragma once

#include <string>
#include <string_view>
#include <unordered_map>

#include "agreement/plan.h"
#include "base/result.h"

namespace holdfast::disclosure {

/// The normal form of a value: equal for texts that are the same address, name, telephone number or token
/// (docs/reference/data-model.md). Empty for a text that is no such value.
std::string comparable_as(const agreement::FindBy& by, std::string_view text);

/// Parsing a telephone number costs as much as storing its record, and a write needs its normal form several times.
/// While a scope exists, comparable_as keeps its thread's numbers in `forms`, which must end with their request.
class PhoneScope {
 public:
  using Forms = std::unordered_map<std::string, std::string>;
  explicit PhoneScope(Forms& forms);
  PhoneScope(const PhoneScope&) = delete;
  PhoneScope& operator=(const PhoneScope&) = delete;
  ~PhoneScope();

 private:
  Forms* outer_;
};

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
