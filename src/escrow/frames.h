#pragma once

#include <functional>

#include "escrow/crypto.h"

namespace holdfast::escrow {

struct Frame {
  enum class Kind : char { keys = 'K', unit = 'U', reference = 'R', manifest = 'M' };
  Kind kind = Kind::reference;
  Digest id;
  ByteView payload{};
  ByteView encoded{};       ///< set by the parser
  bool is_damaged = false;  ///< its checksum is wrong
};
using FrameVisitor = std::function<Result<void>(const Frame&)>;

/// The largest blob fits.
inline constexpr std::size_t kFrameBytesMax = 65U << 20;

void put_frame(Bytes& out, const Frame& frame);

/// corrupt "escrow.damaged".
std::unexpected<Error> damaged(std::string where = {});

/// Finds the frames in bytes that arrive in pieces, and verifies their checksums.
class FrameParser {
 public:
  /// With `visits_damaged`, a wrong checksum is left to the visitor.
  explicit FrameParser(FrameVisitor visit, bool visits_damaged = false)
      : visit_(std::move(visit)), visits_damaged_(visits_damaged) {}
  Result<void> take(ByteView piece);
  bool is_between_frames() const { return unread_.empty(); }

 private:
  FrameVisitor visit_;
  bool visits_damaged_;
  Bytes unread_;
};

/// A private bundle of the log as one encrypted frame, and the inverse. `path` is its place in a mirror.
Bytes seal_private_bundle(const Key256& transfer_key, std::uint64_t key_id, std::string_view path, ByteView bundle);
Result<Bytes> open_private_bundle(const Key256& transfer_key, std::string_view path, ByteView sealed);
/// Nothing if the frame is damaged, or is that of another path.
std::optional<std::uint64_t> key_id_of_bundle(std::string_view path, ByteView sealed);
/// The one frame that `bytes` consist of. It points into them.
Result<Frame> parse_frame(ByteView bytes);

}  // namespace holdfast::escrow
