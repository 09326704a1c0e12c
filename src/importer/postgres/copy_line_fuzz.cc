#include <algorithm>
#include <cstdint>
#include <string>

#include "importer/postgres/copy_line.h"
#include "importer/postgres/url.h"

/// The input is tried as a row of COPY, and as a word of a command line.
// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast::importer::postgres;
  std::string line(reinterpret_cast<const char*>(data), size);
  HF_ASSERT(without_password(line).size() <= size);
  const auto tabs = static_cast<std::size_t>(std::ranges::count(line, '\t'));
  std::vector<Cell> cells;
  if (!split_copy_line(line, cells)) return 0;
  HF_ASSERT(cells.size() == tabs + 1);
  std::size_t bytes = tabs;
  for (const Cell& cell : cells) bytes += cell.text.size();
  HF_ASSERT(bytes <= size);
  return 0;
}
