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
    frame.is_damaged = digest_of(covered).view() != checksum;
  }
  frame.encoded = bytes.substr(0, bytes.size() - in.left());
  return frame;
}

/// The hash of the path, whose first half is XORed with the key's id.
Digest bundle_id(std::string_view path, std::uint64_t key_id) {
  const Digest hash = digest_of(path);
  Bytes out;
  put_u64(out, ByteReader(hash.view()).u64() ^ key_id);
  return Digest::from(out.append(hash.view().substr(sizeof key_id))).value_or(hash);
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

std::unexpected<Error> damaged(std::string where) {
  return fail(Code::corrupt, "escrow.damaged", std::move(where),
              "this part of the copy is damaged or missing; run 'holdfast escrow fetch', or use "
              "another keyholder's copy");
}

Result<void> FrameParser::take(ByteView piece) {
  unread_ += piece;
  std::size_t used = 0;
  for (;;) {
    HF_TRY(const std::optional<Frame> frame, first_frame(ByteView(unread_).substr(used)));
    if (!frame) break;
    if (frame->is_damaged && !visits_damaged_) return damaged();
    HF_CHECK(visit_(*frame));
    used += frame->encoded.size();
  }
  unread_.erase(0, used);
  return {};
}

Result<Frame> parse_frame(ByteView bytes) {
  HF_TRY(const std::optional<Frame> frame, first_frame(bytes));
  if (!frame || frame->is_damaged || frame->encoded.size() != bytes.size()) return damaged();
  return *frame;
}

Bytes seal_private_bundle(const Key256& transfer_key, std::uint64_t key_id, std::string_view path, ByteView bundle) {
  Bytes out;
  put_frame(out, {Frame::Kind::unit, bundle_id(path, key_id), encrypt(transfer_key, path, bundle)});
  return out;
}

std::optional<std::uint64_t> key_id_of_bundle(std::string_view path, ByteView sealed) {
  const auto frame = parse_frame(sealed);
  if (!frame) return std::nullopt;
  const Digest hash = digest_of(path);
  const std::uint64_t key_id = ByteReader(frame->id.view()).u64() ^ ByteReader(hash.view()).u64();
  return frame->id == bundle_id(path, key_id) ? std::optional(key_id) : std::nullopt;
}

Result<Bytes> open_private_bundle(const Key256& transfer_key, std::string_view path, ByteView sealed) {
  HF_TRY(const Frame frame, parse_frame(sealed));
  return decrypt(transfer_key, path, frame.payload);
}

}  // namespace holdfast::escrow
