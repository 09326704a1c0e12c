// The output of `holdfast mirror preview`.
#pragma once

#include "mirror/erasure/preview.h"

namespace holdfast::cli {

void print_erasure_preview(const mirror::Preview& preview, const std::optional<mirror::Residue>& residue,
                           const std::string& subject, bool as_json);

}  // namespace holdfast::cli
