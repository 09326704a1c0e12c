#include <cstdint>

#include "importer/mysql/statement.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast::importer::mysql;
  const std::string text(reinterpret_cast<const char*>(data), size);
  static_cast<void>(with_exact_id(text, "7", "exact"));
  // No value can end its quotes, so the parameter after it is still one.
  const std::string quoted = quote_literal(text), other = "x";
  HF_ASSERT(bind_parameters(quoted + " $1", {&other, 1}) == quoted + " 'x'");
  return 0;
}
