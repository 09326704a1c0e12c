#include <cstdint>

#include "base/hash.h"
#include "base/result.h"
#include "evidence/snapshot_manifest.h"

/// Any bytes under a correct digest: what decodes must survive a round trip.
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast;
  Bytes raw(reinterpret_cast<const char*>(data), size);
  raw += sha256(raw).view();
  const auto manifest = evidence::SnapshotManifest::decode(raw);
  if (!manifest) return 0;
  const auto again = evidence::SnapshotManifest::decode(manifest->encode());
  HF_ASSERT(again && again->encode() == manifest->encode() && again->state_bytes() == manifest->state_bytes());
  return 0;
}
