#include "base/media_type.h"

#include <algorithm>
#include <filesystem>

#include "base/ascii.h"

namespace holdfast {

std::string media_type_of_file(const std::string& name) {
  static constexpr std::pair<std::string_view, std::string_view> kTypes[] = {
      {".avif", "image/avif"},      {".csv", "text/csv"},        {".gif", "image/gif"},  {".heic", "image/heic"},
      {".jpeg", "image/jpeg"},      {".jpg", "image/jpeg"},      {".m4a", "audio/mp4"},  {".m4v", "video/mp4"},
      {".mkv", "video/x-matroska"}, {".mov", "video/quicktime"}, {".mp3", "audio/mpeg"}, {".mp4", "video/mp4"},
      {".ogg", "audio/ogg"},        {".pdf", "application/pdf"}, {".png", "image/png"},  {".svg", "image/svg+xml"},
      {".txt", "text/plain"},       {".vtt", "text/vtt"},        {".wav", "audio/wav"},  {".webm", "video/webm"},
      {".webp", "image/webp"},      {".zip", "application/zip"}};
  const std::string extension = ascii_lower(std::filesystem::path(name).extension().string());
  const auto* const found = std::ranges::find(kTypes, extension, &std::pair<std::string_view, std::string_view>::first);
  return std::string(found == std::end(kTypes) ? "application/octet-stream" : found->second);
}

}  // namespace holdfast
