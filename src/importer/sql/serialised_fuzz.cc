#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>

#include "base/result.h"
#include "importer/sql/serialised.h"

/// The input is read as a column's value, and as a text inside PHP's format, which must come back unchanged.
// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using holdfast::importer::sql::read_serialised;
  const std::string text(reinterpret_cast<const char*>(data), size);
  static_cast<void>(read_serialised(text));
  const auto wrapped = read_serialised("a:1:{i:0;s:" + std::to_string(size) + ":\"" + text + "\";}");
  HF_ASSERT(wrapped && wrapped->at("0").as_string() == text);
  return 0;
}
