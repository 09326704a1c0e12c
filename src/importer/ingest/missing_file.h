// A depositor's note that a record should have a file which is not uploaded. It is stored in the record, beside the
// file's field, so it is encrypted, kept and erased as the record is. Only exports show it.
#pragma once

#include <optional>
#include <string>

#include "agreement/plan.h"

namespace holdfast::ingest {

/// A write names the note as the file's field with this suffix.
inline constexpr std::string_view kMissingSuffix = ":missing";

inline std::uint32_t missing_file_tag(const agreement::Field& field) {
  return agreement::tag_of(field.name + std::string(kMissingSuffix));
}

struct MissingFile {
  std::string_view reason, name, detail;

  /// `text` is the reason, a space and the file's name. The result borrows it.
  static std::optional<MissingFile> parse(std::string_view text) {
    constexpr std::size_t kNoteBytesMax = 4096;
    if (text.size() > kNoteBytesMax) return std::nullopt;
    const std::string_view word = text.substr(0, text.find(' '));
    const std::string_view rest = word == text ? "" : text.substr(word.size() + 1);
    if (word == "queued") return MissingFile{word, rest, "not copied from the app yet"};
    if (word == "failed") return MissingFile{word, rest, "could not be copied from the app"};
    if (word == "too-large") return MissingFile{word, rest, "too large to be copied from the app"};
    return std::nullopt;
  }
};

}  // namespace holdfast::ingest
