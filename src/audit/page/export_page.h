#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast::page {

/// A subject's export, as the server answers it, as one page for whom it is about.
/// Errors: corrupt "page.export", when `text` is no export.
Result<std::string> export_page(std::string_view text);

}  // namespace holdfast::page
