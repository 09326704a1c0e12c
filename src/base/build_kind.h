#pragma once

#include <optional>
#include <string_view>

namespace holdfast {

/// The warning that the unoptimised build of `make demo` and `make test` shows. Nothing in any other build.
std::optional<std::string_view> quick_build_warning();

}  // namespace holdfast
