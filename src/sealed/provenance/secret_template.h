// A value that refers to secrets. ${NAME} is a secret, ${NAME:url} is the same with percent-encoding, and $$ is "$".
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::sealed {

struct TemplatePart {
  std::string literal{};
  std::string secret{};  ///< follows `literal`; empty in the last part
  bool is_url_encoded = false;
};

/// Nothing if a reference is malformed.
std::optional<std::vector<TemplatePart>> parse_secret_template(std::string_view text);

}  // namespace holdfast::sealed
