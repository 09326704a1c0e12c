#include "base/result.h"
#include "base/stored_file.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using holdfast::StoredFile;
  const auto file = StoredFile::decode({reinterpret_cast<const char*>(data), size});
  if (!file) return 0;
  const auto again = StoredFile::decode(file->encode());
  HF_ASSERT(again && again->json() == file->json() && again->key == file->key);
  return 0;
}
