#include "escrow/frames.h"

namespace holdfast::escrow {
namespace {

/// Nothing if the frame is not complete yet.
Result<std::optional<Frame>> first_frame(ByteView bytes) {
  ByteReader in(bytes);
  Frame frame{static_cast<Frame::Kind>(in.u8()), Digest::from(in.take(Digest::kSize)).value_or(Digest{})};
  if (!in.ok()) return std::nullopt;
  if (ByteView("KURM").find(bytes.front()) == ByteView::npos) return damaged();
  if (frame.kind != Frame::Kind::reference) {
    const std::uint32_t size = in.u32();
    if (size > kFrameBytesMax) return damaged();
    frame.payload = in.take(size);
    const ByteView covered = bytes.substr(0, bytes.size() - in.left()), checksum = in.take(Digest::kSize);
    if (!in.ok()) return std::nullopt;
    if (digest_of(covered).view() != checksum) return damaged();
  }
  frame.encoded = bytes.substr(0, bytes.size() - in.left());
  return frame;
}

}  // namespace

void put_frame(Bytes& out, const Frame& frame) {
  const std::size_t start = out.size();
  out.push_back(static_cast<char>(frame.kind));
  out += frame.id.view();
  if (frame.kind == Frame::Kind::reference) return;
  put_u32(out, static_cast<std::uint32_t>(frame.payload.size()));
  out += frame.payload;
  out += digest_of(ByteView(out).substr(start)).view();
}

tl::unexpected<Error> damaged(std::string where) {
  return fail(Code::corrupt, "escrow.damaged", std::move(where),
              "this part of the copy is damaged or missing; delete the file and run 'holdfast escrow fetch', or use "
              "another keyholder's copy");
}

Result<void> FrameParser::take(ByteView piece) {
  unread_ += piece;
  std::size_t used = 0;
  for (;;) {
    HF_TRY(const std::optional<Frame> frame, first_frame(ByteView(unread_).substr(used)));
    if (!frame) break;
    HF_CHECK(visit_(*frame));
    used += frame->encoded.size();
  }
  unread_.erase(0, used);
  return {};
}

Result<Frame> parse_frame(ByteView bytes) {
  HF_TRY(const std::optional<Frame> frame, first_frame(bytes));
  if (!frame || frame->encoded.size() != bytes.size()) return damaged();
  return *frame;
}

Bytes seal_private_bundle(const Key256& transfer_key, std::string_view path, ByteView bundle) {
  Bytes out;
  put_frame(out, {Frame::Kind::unit, digest_of(path), encrypt(transfer_key, path, bundle)});
  return out;
}

Result<Bytes> open_private_bundle(const Key256& transfer_key, std::string_view path, ByteView sealed) {
  HF_TRY(const Frame frame, parse_frame(sealed));
  return decrypt(transfer_key, path, frame.payload);
}

}  // namespace holdfast::escrow
