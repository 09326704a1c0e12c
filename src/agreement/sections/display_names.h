// The names that My data shows for collections and fields. Everything else uses the declared names.
#pragma once

#include <string>

#include "agreement/plan.h"
#include "agreement/syntax/findings.h"
#include "agreement/syntax/terms.h"

namespace holdfast::agreement {

/// Reads the optional term `display-name`: one text, or a mapping from languages to texts.
DisplayName read_display_name(const Terms& terms, Findings& findings);

/// `"Likes"`, `"Likes" (en), "Favoris" (fr)`, or `none`. Quotes inside a text are escaped.
std::string describe_display_name(const DisplayName& name);

}  // namespace holdfast::agreement
