#pragma once

#include <array>
#include <string_view>

namespace holdfast::ledger {

/// A rule that cannot be checked without the private parts of entries.
struct PrivateCheck {
  std::string_view name;  ///< stable
  std::string_view text;
};

inline constexpr std::array<PrivateCheck, 6> kPrivateChecks{{
    {"limits", "limits on subjects, devices, records and sizes"},
    {"restrictions", "that no data was released about a restricted or erased person"},
    {"choices", "that each release respected its subject's objections and consents"},
    {"tickets", "that each release by request had an open ticket and was within its limit"},
    {"erasures", "that each requested erasure was completed"},
    {"notices", "that recipients acknowledged their notices of erasures in time"},
}};

}  // namespace holdfast::ledger
