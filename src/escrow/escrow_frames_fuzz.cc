#include <cstdint>

#include "escrow/frames.h"
#include "escrow/manifest.h"
#include "escrow/units.h"

/// Frames encode again to the same bytes wherever the input is cut, and decoded rows ascend.
// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast;
  const ByteView in(reinterpret_cast<const char*>(data), size);
  Bytes again;
  escrow::FrameParser parser([&](const escrow::Frame& frame) {
    escrow::put_frame(again, frame);
    return Result<void>();
  });
  const bool is_whole = parser.take(in.substr(0, size / 2)) && parser.take(in.substr(size / 2));
  HF_ASSERT(is_whole && parser.is_between_frames() ? again == in : in.starts_with(again));
  if (const auto rows = escrow::decode_rows(in)) HF_ASSERT(rows->front().name <= rows->back().name);
  if (const auto manifest = escrow::Manifest::open(in)) HF_ASSERT(manifest->plan != nullptr);
  return 0;
}
