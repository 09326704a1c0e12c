#include "vault/keys/root_key_file.h"

#include <optional>

#include "base/file.h"

namespace holdfast::vault {
namespace {

constexpr std::string_view kPlainHeading = "holdfast root keys 1", kWrappedHeading = "holdfast root keys 2";
constexpr std::string_view kWasFile = " was-file";
constexpr std::size_t kFileBytesMax = 64u << 10;

/// Without its LF; nothing at the end.
std::optional<std::string_view> next_line(std::string_view& text) {
  const std::size_t end = text.find('\n');
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view line = text.substr(0, end);
  text.remove_prefix(end + 1);
  return line;
}

bool add_key_line(std::string_view line, RootKeyFile& file) {
  const bool was_file = !file.uri.empty() && line.ends_with(kWasFile);
  if (was_file) line.remove_suffix(kWasFile.size());
  constexpr std::size_t kIdDigits = 2 * RootKeyId::kSize;
  if (line.size() <= kIdDigits + 1 || line[kIdDigits] != ' ') return false;
  const auto id = RootKeyId::from(from_hex(line.substr(0, kIdDigits)).value_or(""));
  auto value = from_base64(line.substr(kIdDigits + 1));
  if (!id || !value) return false;
  file.lines.push_back({*id, *std::move(value), was_file});
  if (!file.uri.empty()) return true;
  auto key = Key256::from(file.lines.back().value);
  return key && RootKey::of(*std::move(key)).id == *id;
}

bool parse_root_keys(std::string_view text, RootKeyFile& file) {
  const auto heading = next_line(text);
  if (heading == kWrappedHeading) {
    file.uri = next_line(text).value_or("");
    if (!file.uri.starts_with("pkcs11:")) return false;
  } else if (heading != kPlainHeading) {
    return false;
  }
  while (!text.empty()) {
    const auto line = next_line(text);
    if (!line || !add_key_line(*line, file)) return false;
  }
  return !file.lines.empty();
}

}  // namespace

RootKeyFile::~RootKeyFile() {
  for (Line& line : lines) wipe(line.value);
}

Result<RootKeyFile> RootKeyFile::read(const std::string& path) {
  HF_CHECK(require_private(path));
  HF_TRY(std::string text, read_file(path, kFileBytesMax));
  RootKeyFile out;
  const bool is_valid = parse_root_keys(text, out);
  wipe(text);
  if (is_valid) return out;
  return fail(Code::invalid, "vault.root_key.malformed", path,
              "this is not a valid root key file; restore it from its copy");
}

Result<void> RootKeyFile::write(const std::string& path) const {
  std::string text;
  text.reserve(kFileBytesMax);  // so that no copy of a key stays behind where it grew
  text.append(uri.empty() ? kPlainHeading : kWrappedHeading).append("\n");
  if (!uri.empty()) text.append(uri).append("\n");
  for (const Line& line : lines) {
    std::string encoded = to_base64(line.value);
    text.append(to_hex(line.id.view())).append(" ").append(encoded);
    text.append(line.was_file && !uri.empty() ? kWasFile : "").append("\n");
    wipe(encoded);
  }
  auto written = write_file(path, text, 0600);
  wipe(text);
  return written;
}

}  // namespace holdfast::vault
