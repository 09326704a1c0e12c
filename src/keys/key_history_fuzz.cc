#include <cstdint>

#include "keys/key_history.h"
#include "keys/server_report.h"

/// What the servers of a cluster leave for each other: whatever decodes survives another round.
// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast::keys;
  const holdfast::ByteView bytes(reinterpret_cast<const char*>(data), size);
  if (const auto history = KeyHistory::decode(bytes)) {
    HF_ASSERT(KeyHistory::decode(history->encode())->encode() == history->encode());
  }
  if (const auto report = ServerReport::decode(bytes)) HF_ASSERT(ServerReport::decode(report->encode()) == report);
  return 0;
}
