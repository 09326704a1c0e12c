#include <cstdint>

#include "base/bytes.h"
#include "importer/table/cell_format.h"
#include "importer/table/workbook.h"

/// The first line is a format code, and the rest is what a cell stores.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast;
  const std::string_view in(reinterpret_cast<const char*>(data), size);
  const std::size_t end = in.find('\n');
  if (end == std::string_view::npos || !is_utf8(in)) return 0;
  const auto cell = importer::CellFormat::parse(in.substr(0, end)).read(in.substr(end + 1), size % 2 == 0);
  HF_ASSERT(!cell || (!cell->shown.empty() && is_utf8(cell->shown)));
  HF_ASSERT(is_utf8(importer::unescape_xstring(std::string(in))));
  return 0;
}
