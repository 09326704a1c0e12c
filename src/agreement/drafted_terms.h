// Text that all drafted agreements share.
#pragma once

#include <string_view>

namespace holdfast::agreement {

/// The last lines of a draft, which follow the other terms of `changes`. An escrow stays a comment, because it lets
/// other parties read the data.
inline constexpr std::string_view kDraftedSuccession =
    R"yaml(  trustee: {signed-by: [operator, overseer]}  # They can replace the trustee without its consent.

# A trustee that refuses or is gone hands over no data. With the next line, the others keep encrypted backups
# ('holdfast escrow fetch'), and any two keyholders together can read all data.
# escrow: {keyholders: [operator, trustee, overseer], threshold: 2}
)yaml";

}  // namespace holdfast::agreement
