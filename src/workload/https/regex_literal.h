#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

namespace holdfast::workload {

/// A regular expression that matches exactly `text`, and has no character that means something to nginx's parser.
inline std::string regex_literal(std::string_view text) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/_-";
  std::string out;
  for (const char each : text) {
    out += kPlain.find(each) == std::string_view::npos ? fmt::format("\\x{:02x}", static_cast<unsigned char>(each))
                                                       : std::string(1, each);
  }
  return out;
}

}  // namespace holdfast::workload
