#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "importer/table/cell_format.h"
#include "importer/table/xml_archive.h"

namespace holdfast::importer {

/// Collects the text of a string item: plain, or in runs of rich text, without its phonetic guide (ECMA-376 Part 1,
/// section 18.4).
class StringItem {
 public:
  void open(std::string_view name);
  void close(std::string_view name);
  void text(std::string_view piece);
  /// Returns the text, and starts the next item.
  std::string take();

 private:
  std::string text_;
  bool in_text_ = false, in_guide_ = false;
};

/// Decodes the escapes of the form _x000D_ (ECMA-376 Part 1, section 22.9.2.19).
std::string unescape_xstring(std::string text);

/// Everything of an .xlsx workbook that its sheets refer to. The sheets themselves are streamed by read_sheet.
struct Workbook {
  struct Sheet {
    std::string name, part;
    bool is_hidden = false;
  };
  std::vector<Sheet> sheets;        ///< worksheets, without charts
  std::vector<CellFormat> formats;  ///< by the index of a cell's style
  bool counts_from_1904 = false;
  bool recalculates_on_load = false;
  std::string strings;                     ///< the shared strings, one after the other
  std::vector<std::uint32_t> string_ends;  ///< in `strings`

  /// Errors: those of XmlArchive; invalid "cli.import.zipped" (the archive is no workbook), "cli.import.large".
  static Result<Workbook> load(XmlArchive& archive);
};

}  // namespace holdfast::importer
