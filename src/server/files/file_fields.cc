#include "server/files/file_fields.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <limits>

#include "base/ascii.h"
#include "base/bytes.h"
#include "trustee/files/file_name.h"

namespace holdfast::server {
namespace {

constexpr std::string_view kOctetStream = "application/octet-stream";
constexpr std::size_t kMediaTypeBytesMax = 255;
/// A response repeats the field, and many clients and proxies take only 8 KiB of header.
constexpr std::size_t kMetadataBytesMax = 6u << 10;

std::string_view without_spaces(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \t");
  return first == std::string_view::npos ? "" : text.substr(first, text.find_last_not_of(" \t") + 1 - first);
}

bool is_alphanumeric(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); }

/// RFC 9110, 14.1.2 wants a number that is too large to be handled, so it counts as the largest.
std::optional<std::uint64_t> parse_position(std::string_view digits) {
  if (digits.empty() || digits.find_first_not_of("0123456789") != std::string_view::npos) return std::nullopt;
  std::uint64_t out = std::numeric_limits<std::uint64_t>::max();
  std::from_chars(digits.data(), digits.data() + digits.size(), out);
  return out;
}

}  // namespace

Result<std::optional<ByteRange>> parse_range(std::string_view field, std::uint64_t size_bytes) {
  constexpr std::string_view kUnit = "bytes=";
  const std::size_t dash = field.find('-');
  if (ascii_lower(field.substr(0, kUnit.size())) != kUnit || dash == std::string_view::npos)
    return std::optional<ByteRange>();
  const std::string_view from = without_spaces(field.substr(kUnit.size(), dash - kUnit.size()));
  const std::string_view to = without_spaces(field.substr(dash + 1));
  const auto first = parse_position(from), last = parse_position(to);
  ByteRange out{0, size_bytes};
  if (from.empty() && last) {
    out.begin = size_bytes - std::min(*last, size_bytes);
  } else if (first && (to.empty() || (last && *last >= *first))) {
    out.begin = *first;
    if (last && *last < size_bytes) out.end = *last + 1;
  } else {
    return std::optional<ByteRange>();
  }
  if (out.begin < out.end) return std::optional(out);
  return fail(Code::invalid, "file.range", "Range",
              fmt::format("the file has {} bytes, and this range is outside it", size_bytes));
}

bool matches_etag(std::string_view field, std::string_view etag, Comparison comparison) {
  if (without_spaces(field) == "*") return true;
  while (true) {
    field.remove_prefix(std::min(field.find_first_not_of(" \t,"), field.size()));
    const bool is_weak = field.starts_with("W/");
    if (is_weak) field.remove_prefix(2);
    const std::size_t close = field.find('"', 1);
    if (!field.starts_with('"') || close == std::string_view::npos) return false;
    if (field.substr(0, close + 1) == etag && (!is_weak || comparison == Comparison::weak)) return true;
    field.remove_prefix(close + 1);
  }
}

Result<UploadMetadata> parse_upload_metadata(std::string_view field) {
  if (field.size() > kMetadataBytesMax)
    return fail(Code::invalid, "file.upload.metadata", "Upload-Metadata", "this field can have at most 6 KiB");
  UploadMetadata out;
  while (!field.empty()) {
    const std::string_view pair = without_spaces(field.substr(0, field.find(',')));
    field.remove_prefix(std::min(field.find(','), field.size() - 1) + 1);
    const std::string_view key = pair.substr(0, pair.find(' '));
    const auto value = from_base64(without_spaces(pair.substr(key.size())));
    if (!value) {
      return fail(Code::invalid, "file.upload.metadata", "Upload-Metadata",
                  "expected pairs of a key and a value in base64, as in 'filename Y2F0Lm1wNA==,filetype dmlkZW8vbXA0'");
    }
    if (key == "filename" || (key == "name" && out.name.empty())) out.name = *value;
    if (key == "filetype" || (key == "type" && out.media_type.empty())) out.media_type = *value;
  }
  return out;
}

std::string stored_media_type(std::string_view declared) {
  std::string type = ascii_lower(without_spaces(declared.substr(0, declared.find(';'))));
  // RFC 6838, 4.2 allows these in a name.
  const auto is_allowed = [](char c) {
    return is_alphanumeric(c) || std::string_view("!#$&-^_.+/").find(c) != std::string_view::npos;
  };
  const bool is_valid = type.size() <= kMediaTypeBytesMax && std::ranges::count(type, '/') == 1 &&
                        !type.starts_with('/') && !type.ends_with('/') && std::ranges::all_of(type, is_allowed);
  // curl declares a form unless it is told otherwise.
  return is_valid && type != "application/x-www-form-urlencoded" ? type : std::string(kOctetStream);
}

Presentation presentation_of(std::string_view media_type) {
  const bool is_media =
      media_type.starts_with("image/") || media_type.starts_with("video/") || media_type.starts_with("audio/");
  // A browser renders any XML type as a document (WHATWG MIME Sniffing, 4.6).
  if (is_media && !media_type.ends_with("+xml")) return {media_type, true};
  // An <img> element needs the true type of an SVG, and runs no script in it. Opened by itself, it is saved.
  constexpr std::string_view kSaved[] = {"image/svg+xml",
                                         "application/pdf",
                                         "application/zip",
                                         "text/plain",
                                         "text/csv",
                                         "text/vtt",
                                         "application/vnd.apple.mpegurl",
                                         "application/dash+xml"};
  return {std::ranges::count(kSaved, media_type) > 0 ? media_type : kOctetStream, false};
}

std::string content_disposition(bool is_inline, std::string_view name) {
  std::string ascii, encoded;
  for (const char c : trustee::safe_file_name(name)) {
    const bool is_plain = is_alphanumeric(c) || c == '.' || c == '-' || c == '_';
    ascii.push_back(is_plain || c == ' ' ? c : '_');
    encoded += is_plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return fmt::format(R"({}; filename="{}"; filename*=UTF-8''{})", is_inline ? "inline" : "attachment", ascii, encoded);
}

}  // namespace holdfast::server
