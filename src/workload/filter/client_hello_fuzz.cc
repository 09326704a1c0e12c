#include "base/result.h"
#include "workload/filter/client_hello.h"

// A verdict must not change when more bytes arrive, or the result would depend on how the stream was split.
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using holdfast::workload::ClientHello;
  const holdfast::ByteView stream(reinterpret_cast<const char*>(data), size);
  if (size >= holdfast::workload::kClientHelloBytesMax) return 0;
  const ClientHello whole = holdfast::workload::parse_client_hello(stream);
  const ClientHello half = holdfast::workload::parse_client_hello(stream.substr(0, size / 2));
  HF_ASSERT(half.state == ClientHello::State::incomplete ||
            (half.state == whole.state && half.server_name == whole.server_name));
  return 0;
}
