// Free text that an agreement gives for pages to show as one line.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace holdfast::agreement {

/// The scalar without the spaces and line feeds at its end, which a block scalar has.
std::string trimmed_scalar(const std::string& text);

/// Why `line` cannot be shown as one line of text. Empty if it can.
std::string line_problem(std::string_view line, std::size_t characters_max);

}  // namespace holdfast::agreement
