// The format is in the GNU tar manual, "Basic Tar Format".
#include "workload/filter/tar_reader.h"

#include <utility>

namespace holdfast::workload {
namespace {

constexpr std::size_t kArchiveBlockBytes = 512, kMemberNameBytes = 100, kMemberNumberBytes = 12;
constexpr std::size_t kMemberSizeAt = 124, kMemberTimeAt = 136, kMemberTypeAt = 156, kMemberLinkAt = 157;
constexpr std::size_t kMemberHeadersBytesMax = 64U << 10;

ByteView before_nul(ByteView field) { return field.substr(0, field.find('\0')); }

/// A number is octal, or binary if it is negative or too large.
std::uint64_t member_number(ByteView header, std::size_t at) {
  const ByteView field = header.substr(at, kMemberNumberBytes);
  if (static_cast<unsigned char>(field.front()) >= 0x80)
    return ByteReader(field.substr(field.size() - sizeof(std::uint64_t))).u64();
  std::uint64_t out = 0;
  for (const char digit : before_nul(field)) out = out * 8 + (static_cast<unsigned char>(digit) & 7U);
  return out;
}

}  // namespace

Result<void> TarReader::add(ByteView bytes) {
  while (!bytes.empty()) {
    const ByteView taken = bytes.substr(
        0, content_bytes_ > 0 ? content_bytes_ : kArchiveBlockBytes - headers_.size() % kArchiveBlockBytes);
    bytes.remove_prefix(taken.size());
    if (content_bytes_ > 0) {
      content_bytes_ -= taken.size();
      HF_CHECK(on_bytes_(taken));
    } else if (headers_.append(taken).size() % kArchiveBlockBytes == 0) {
      HF_CHECK(read_block());
    }
  }
  return {};
}

Result<void> TarReader::read_block() {
  if (headers_.size() > kMemberHeadersBytesMax)
    return fail(Code::corrupt, "workload.archive", "", "a name in the volume's archive is too long");
  const ByteView block = ByteView(headers_).substr(headers_.size() - kArchiveBlockBytes);
  if (long_text_bytes_ > 0) {
    long_text_bytes_ -= kArchiveBlockBytes;
    (is_long_link_ ? member_.link : member_.name) += before_nul(block);
    return {};
  }
  zero_blocks_ = block.find_first_not_of('\0') == ByteView::npos ? zero_blocks_ + 1 : 0;
  if (zero_blocks_ > 0) {
    headers_.clear();
    return {};
  }
  const char type = block[kMemberTypeAt];
  member_.size = member_number(block, kMemberSizeAt);
  const std::uint64_t padded = (member_.size + kArchiveBlockBytes - 1) / kArchiveBlockBytes * kArchiveBlockBytes;
  // These hold the next member's long name or link target.
  if (type == 'L' || type == 'K') {
    is_long_link_ = type == 'K';
    long_text_bytes_ = padded;
    return {};
  }
  content_bytes_ = padded;
  member_.type = type >= '0' && type <= '6' ? "fhlcbdp"[type - '0'] : '?';
  member_.modified_s = static_cast<std::int64_t>(member_number(block, kMemberTimeAt));
  if (member_.name.empty()) member_.name = before_nul(block.substr(0, kMemberNameBytes));
  if (member_.link.empty()) member_.link = before_nul(block.substr(kMemberLinkAt, kMemberNameBytes));
  if (member_.name.ends_with('/')) member_.name.pop_back();
  HF_CHECK(on_member_(std::exchange(member_, {})));
  return on_bytes_(std::exchange(headers_, {}));
}

}  // namespace holdfast::workload
