#include <cstdint>

#include "workdir/pki/certificates.h"

/// PEM files that a person names: certificate, or certificate and key of an authority, split at a NUL.
// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast::pki;
  const std::string_view in(reinterpret_cast<const char*>(data), size);
  if (const auto facts = read_certificate(in)) HF_ASSERT(facts->names.size() <= in.size());
  const std::size_t cut = in.find('\0');
  if (cut == std::string_view::npos) return 0;
  (void)Authority::open({std::string(in.substr(0, cut)), std::string(in.substr(cut + 1))}).has_value();
  (void)is_issued_by(in.substr(0, cut), in.substr(cut + 1));
  HF_ASSERT(others_in_force(others_in_force(in)).size() <= 2 * in.size());
  return 0;
}
