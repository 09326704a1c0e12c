#include "trustee/files/file_name.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/plain.h"

namespace holdfast::trustee {
namespace {

struct KnownExtension {
  std::string_view extension, media_type;
};
constexpr KnownExtension kKnownExtensions[] = {{".m3u8", "application/vnd.apple.mpegurl"},
                                               {".mpd", "application/dash+xml"},
                                               {".ts", "video/mp2t"},
                                               {".m4s", "video/iso.segment"},
                                               {".mp4", "video/mp4"},
                                               {".webm", "video/webm"},
                                               {".m4a", "audio/mp4"},
                                               {".aac", "audio/aac"},
                                               {".mp3", "audio/mpeg"},
                                               {".vtt", "text/vtt"},
                                               {".txt", "text/plain"},
                                               {".jpg", "image/jpeg"},
                                               {".jpeg", "image/jpeg"},
                                               {".png", "image/png"},
                                               {".webp", "image/webp"},
                                               {".avif", "image/avif"},
                                               {".gif", "image/gif"},
                                               {".zip", "application/zip"}};

}  // namespace

std::string name_in_link(std::string_view name, std::string_view media_type) {
  std::string out = percent_encode(safe_file_name(name));
  if (!name.empty()) return out;
  const auto* const known = std::ranges::find(kKnownExtensions, media_type, &KnownExtension::media_type);
  return known == std::end(kKnownExtensions) ? out : out.append(known->extension);
}

std::string_view media_type_by_name(std::string_view name) {
  const std::string extension = ascii_lower(name.substr(std::min(name.rfind('.'), name.size())));
  const auto* const known = std::ranges::find(kKnownExtensions, extension, &KnownExtension::extension);
  return known == std::end(kKnownExtensions) ? "application/octet-stream" : known->media_type;
}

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
