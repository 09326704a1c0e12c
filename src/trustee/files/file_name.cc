#include "trustee/files/file_name.h"

#include <algorithm>

#include "base/plain.h"

namespace holdfast::trustee {

std::string safe_file_name(std::string_view name) {
  constexpr std::size_t kNameBytesMax = 200, kExtensionBytesMax = 16;
  constexpr std::string_view kReserved = R"(/\:*?"<>|)";
  std::string out = to_plain(name);
  std::ranges::replace_if(
      out, [&](char c) { return kReserved.find(c) != std::string_view::npos; }, '_');
  if (out.size() > kNameBytesMax) {
    const std::size_t dot = out.rfind('.');
    const std::size_t kept = dot != std::string::npos && out.size() - dot <= kExtensionBytesMax ? out.size() - dot : 0;
    std::size_t cut = kNameBytesMax - kept;
    while ((static_cast<unsigned char>(out[cut]) & 0xc0) == 0x80) --cut;  // It must not split a character.
    out.erase(cut, out.size() - kept - cut);
  }
  // A leading dot hides a file, and Windows drops trailing dots and spaces.
  out.erase(0, out.find_first_not_of(". "));
  out.erase(out.find_last_not_of(". ") + 1);
  return out.empty() ? "file" : out;
}

}  // namespace holdfast::trustee
