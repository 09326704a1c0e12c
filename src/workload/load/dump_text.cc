#include "workload/load/dump_text.h"

#include <algorithm>
#include <array>

namespace holdfast::workload {
namespace {

/// Returns true if the dump's own first line ends with CRLF. Otherwise each carriage return is data.
Result<bool> skip_to_dump(InputFile& in) {
  constexpr std::array<std::string_view, 8> kMessages{"pg_dump: ",      "pg_dumpall: ", "mysqldump: ", "mariadb-dump: ",
                                                      "Enter password", "Password:",    "WARNING: ",   "Warning: "};
  if (in.peek(3) == "\xef\xbb\xbf") HF_CHECK(in.read(3));
  while (true) {
    HF_TRY(const ByteView start, in.peek(InputFile::kChunkBytes));
    const ByteView line = start.substr(0, start.find('\n') + 1);
    if (std::ranges::none_of(kMessages, [line](auto each) { return line.starts_with(each); }))
      return line.ends_with("\r\n");
    HF_CHECK(in.read(line.size()));
  }
}

}  // namespace

Result<void> for_each_dump_line(InputFile& in, const std::function<Result<void>(DumpLine)>& take) {
  HF_TRY(const bool has_crlf, skip_to_dump(in));
  Bytes repaired;
  for (bool is_start = true;;) {
    HF_TRY(ByteView text, in.peek(InputFile::kChunkBytes));
    if (text.empty()) return {};
    if (const std::size_t end = text.find('\n'); end != ByteView::npos) {
      text = text.substr(0, end + 1);
    } else if (text.size() == InputFile::kChunkBytes) {
      // A part ends between two words if it can, and never between CR and LF.
      text = text.substr(0, std::min(text.rfind(' '), text.size() - 2) + 1);
    }
    HF_TRY(text, in.read(text.size()));
    if (has_crlf && text.ends_with("\r\n")) text = repaired.assign(text, 0, text.size() - 2).append("\n");
    HF_CHECK(take({text, std::exchange(is_start, text.ends_with('\n'))}));
  }
}

}  // namespace holdfast::workload
