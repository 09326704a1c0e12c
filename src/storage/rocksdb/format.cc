#include "storage/rocksdb/format.h"

#include <charconv>
#include <filesystem>

#include "base/file.h"

namespace holdfast::storage {
namespace {

constexpr std::string_view kPrefix = "holdfast store ";
constexpr std::size_t kBytesMax = 64;

std::string path_of(const std::string& directory) { return directory + "/" + kFormatFile; }

std::string format_text(unsigned format = kStoreFormat) { return std::string(kPrefix) + std::to_string(format) + "\n"; }

Result<void> write_format(const std::string& directory) { return write_file(path_of(directory), format_text(), 0600); }

}  // namespace

Result<void> check_format(const std::string& directory) {
  const auto text = read_file(path_of(directory), kBytesMax);
  std::error_code unknown;
  const bool is_new = !std::filesystem::exists(directory + "/CURRENT", unknown) && !unknown;
  if (!text && text.error().code == Code::not_found && is_new) return write_format(directory);
  if (!text && text.error().code == Code::unavailable) return std::unexpected<Error>(text.error());
  unsigned format = 0;
  const bool ours = text && text->starts_with(kPrefix) && text->ends_with('\n');
  const char* const begin = ours ? text->data() + kPrefix.size() : nullptr;
  const char* const end = ours ? text->data() + text->size() - 1 : nullptr;
  const auto [at, wrong] = std::from_chars(begin, end, format);
  if (!ours || at != end || wrong != std::errc()) {
    return fail(Code::corrupt, "storage.format", path_of(directory),
                "this file does not contain a valid store format; restore it from a backup");
  }
  if (format >= kOldestStoreFormat && format <= kStoreFormat) return {};
  return fail(Code::unsupported, "storage.format", directory,
              "this store has format " + std::to_string(format) + ", and this version reads formats " +
                  std::to_string(kOldestStoreFormat) + " to " + std::to_string(kStoreFormat) +
                  " only; run the version of holdfast that wrote it, or a later one " +
                  "that migrates it. Nothing was changed");
}

Result<void> upgrade_format(const std::string& directory) {
  const auto text = read_file(path_of(directory), kBytesMax);
  return text && *text == format_text() ? Result<void>() : write_format(directory);
}

Result<bool> mend_format(const std::string& directory) {
  const auto text = read_file(path_of(directory), kBytesMax);
  for (unsigned format = kOldestStoreFormat; text && format <= kStoreFormat; ++format) {
    if (*text == format_text(format)) return false;
  }
  HF_CHECK(write_format(directory));
  return true;
}

}  // namespace holdfast::storage
