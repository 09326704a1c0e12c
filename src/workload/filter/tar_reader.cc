// The format is in the GNU tar manual, "Basic Tar Format" and "Old GNU Format".
#include "workload/filter/tar_reader.h"

#include <utility>

namespace holdfast::workload {
namespace {

constexpr std::size_t kArchiveBlockBytes = 512, kMemberNameBytes = 100, kMemberNumberBytes = 12;
constexpr std::size_t kMemberSizeAt = 124, kMemberTimeAt = 136, kMemberTypeAt = 156, kMemberLinkAt = 157;
constexpr std::size_t kMapContinuesAt = 482, kRealSizeAt = 483, kExtendedMapContinuesAt = 504;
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

void put_member_number(Bytes& header, std::int64_t number, std::size_t bytes) {
  const bool is_octal = number >= 0 && number >> (3 * (bytes - 1)) == 0;
  Bytes field(bytes, '\0');
  for (std::size_t at = bytes - (is_octal ? 1 : 0); at-- > 0; number >>= is_octal ? 3 : 8)
    field[at] = static_cast<char>(is_octal ? '0' + (number & 7) : number & 0xff);
  if (!is_octal) field.front() = static_cast<char>(field.front() | 0x80);
  header += field;
}

Bytes member_header(const TarFile& file, char type) {
  constexpr std::size_t kShortBytes = 8, kChecksumAt = 148, kMagicAt = 257;
  Bytes out = file.name.substr(0, kMemberNameBytes);
  out.resize(kMemberNameBytes);
  for (const std::uint64_t each : {file.mode, file.user, file.group})
    put_member_number(out, static_cast<std::int64_t>(each), kShortBytes);
  for (const std::int64_t each : {static_cast<std::int64_t>(file.size), file.modified_s})
    put_member_number(out, each, kMemberNumberBytes);
  out.append(kShortBytes, ' ') += type;
  out.resize(kMagicAt);
  out.append("ustar  ").resize(kArchiveBlockBytes);
  std::int64_t sum = 0;
  for (const char each : out) sum += static_cast<unsigned char>(each);
  Bytes checksum;
  put_member_number(checksum, sum, kShortBytes - 1);
  return out.replace(kChecksumAt, checksum.size(), checksum);
}

}  // namespace

Bytes tar_padding(std::uint64_t size) {
  Bytes out;
  out.resize((kArchiveBlockBytes - size % kArchiveBlockBytes) % kArchiveBlockBytes);
  return out;
}

Bytes tar_headers(const TarFile& file) {
  if (file.name.size() <= kMemberNameBytes) return member_header(file, '0');
  const std::uint64_t size = file.name.size() + 1;
  return member_header({"././@LongLink", 0644, 0, 0, size}, 'L') + file.name + '\0' + tar_padding(size) +
         member_header(file, '0');
}

Result<void> TarReader::add(ByteView bytes) {
  while (!bytes.empty()) {
    const bool is_content = content_bytes_ > 0 && !has_more_map_;
    const ByteView taken =
        bytes.substr(0, is_content ? content_bytes_ : kArchiveBlockBytes - headers_.size() % kArchiveBlockBytes);
    bytes.remove_prefix(taken.size());
    if (is_content) {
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
  if (has_more_map_) {
    has_more_map_ = block[kExtendedMapContinuesAt] != 0;
    return on_bytes_(std::exchange(headers_, {}));
  }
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
  if (type == 'S') {
    member_.type = 'f';
    member_.is_sparse = true;
    member_.size = member_number(block, kRealSizeAt);
    has_more_map_ = block[kMapContinuesAt] != 0;
  }
  member_.modified_s = static_cast<std::int64_t>(member_number(block, kMemberTimeAt));
  if (member_.name.empty()) member_.name = before_nul(block.substr(0, kMemberNameBytes));
  if (member_.link.empty()) member_.link = before_nul(block.substr(kMemberLinkAt, kMemberNameBytes));
  if (member_.name.ends_with('/')) member_.name.pop_back();
  HF_CHECK(on_member_(std::exchange(member_, {})));
  return on_bytes_(std::exchange(headers_, {}));
}

}  // namespace holdfast::workload
