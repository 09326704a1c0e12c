#include "workdir/named_file.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>

#include "base/file.h"
#include "base/note.h"

namespace holdfast {

Result<void> require_input(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code unknown;
  const fs::file_type type = fs::status(path, unknown).type();
  if (type == fs::file_type::not_found) return fail(Code::not_found, "file.missing", path, "there is no such file");
  if (type == fs::file_type::directory)
    return fail(Code::invalid, "file.folder", path, "this is a folder; give a file");
  if (::access(path.c_str(), R_OK) == 0) return {};
  return fail(Code::invalid, "file.io", path,
              fmt::format("cannot be read: {}; give this user read access, or run the command as another user",
                          std::strerror(errno)));
}

Result<std::string> read_agreement_text(const std::string& path) {
  HF_TRY(std::string text, read_input(path, kNoteBytesMax));
  std::size_t kept = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\r' || i + 1 == text.size() || text[i + 1] != '\n') text[kept++] = text[i];
  }
  text.resize(kept);
  return text;
}

Result<std::string> read_document(const std::string& path) {
  HF_TRY(std::string bytes, read_agreement_text(path));
  auto note = Note::parse(bytes);
  return note ? std::move(note->text) : std::move(bytes);
}

}  // namespace holdfast
