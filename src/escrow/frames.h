#pragma once

#include <functional>

#include "escrow/crypto.h"

namespace holdfast::escrow {

struct Frame {
  enum class Kind : char { keys = 'K', unit = 'U', reference = 'R', manifest = 'M' };
  Kind kind = Kind::reference;
  Digest id;
  ByteView payload{};
  ByteView encoded{};  ///< set by the parser
};
using FrameVisitor = std::function<Result<void>(const Frame&)>;

/// The largest blob fits.
inline constexpr std::size_t kFrameBytesMax = 65U << 20;

void put_frame(Bytes& out, const Frame& frame);

/// corrupt "escrow.damaged".
tl::unexpected<Error> damaged(std::string where = {});

/// Finds the frames in bytes that arrive in pieces, and verifies their checksums.
class FrameParser {
 public:
  explicit FrameParser(FrameVisitor visit) : visit_(std::move(visit)) {}
  Result<void> take(ByteView piece);
  bool is_between_frames() const { return unread_.empty(); }

 private:
  FrameVisitor visit_;
  Bytes unread_;
};

/// A private bundle of the log as one encrypted frame, and the inverse. `path` is its place in a mirror.
Bytes seal_private_bundle(const Key256& transfer_key, std::string_view path, ByteView bundle);
Result<Bytes> open_private_bundle(const Key256& transfer_key, std::string_view path, ByteView sealed);
/// The one frame that `bytes` consist of. It points into them.
Result<Frame> parse_frame(ByteView bytes);

}  // namespace holdfast::escrow
