#include <cstdint>

#include "vault/records/envelope.h"

/// An envelope is decoded or refused, and one that is decoded survives a round trip.
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using holdfast::vault::Envelope;
  const auto envelope = Envelope::decode({reinterpret_cast<const char*>(data), size});
  if (!envelope) return 0;
  const auto again = Envelope::decode(envelope->encode());
  HF_ASSERT(again && again->encode() == envelope->encode());
  return 0;
}
