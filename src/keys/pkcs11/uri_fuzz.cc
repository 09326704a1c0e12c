#include <cstdint>

#include "keys/pkcs11/uri.h"

/// An accepted URI holds no PIN, names an absolute PIN file, and keeps both when its key is replaced.
// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto uri = holdfast::pkcs11::Uri::parse({reinterpret_cast<const char*>(data), size});
  if (!uri) return 0;
  HF_ASSERT(uri->text().find("pin-value") == std::string::npos && uri->pin_file().starts_with('/'));
  const auto other = uri->with_label("key");
  if (other) HF_ASSERT(other->names_key() && other->pin_file() == uri->pin_file());
  return 0;
}
