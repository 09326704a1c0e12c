// Lower-cases the names that protocols and file formats compare, whatever the locale. Other bytes stay unchanged.
#pragma once

#include <string>
#include <string_view>

namespace holdfast {

constexpr char ascii_lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

inline std::string ascii_lower(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = ascii_lower(c);
  return out;
}

}  // namespace holdfast
