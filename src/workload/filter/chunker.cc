#include "workload/filter/chunker.h"

#include <array>
#include <charconv>
#include <utility>

#include "base/hash.h"

namespace holdfast::workload {
namespace {

// The header of a tar member (POSIX.1-2017, pax, "ustar Interchange Format"). A false match only moves a cut.
constexpr std::size_t kTarBlockBytes = 512, kTarNameBytes = 100, kTarSizeAt = 124, kTarMagicAt = 257;
constexpr std::size_t kTarSizeBytes = 12;

constexpr std::uint64_t kSmallFilesBytes = 32U << 10;
/// Within a file, the rolling hash ends a chunk after this many bytes and on average twice as many more.
constexpr std::size_t kRollFromBytes = 256U << 10;
constexpr unsigned kRollBits = 19;

std::uint64_t number_from(ByteView bytes) { return ByteReader(sha256(bytes).view()).u64(); }

/// The random numbers of the Gear hash. Other numbers would make every stored chunk look new.
const std::uint64_t* gear_table() {
  static const auto table = [] {
    std::array<std::uint64_t, 256> out{};
    for (std::size_t i = 0; i < out.size(); ++i) out[i] = number_from(std::to_string(i));
    return out;
  }();
  return table.data();
}

}  // namespace

Result<void> Chunker::write(ByteView bytes) {
  while (!bytes.empty()) {
    const ByteView taken = bytes.substr(0, kTarBlockBytes - block_.size());
    bytes.remove_prefix(taken.size());
    block_ += taken;
    if (block_.size() < kTarBlockBytes) break;
    HF_CHECK(take_block(block_));
    block_.clear();
  }
  return {};
}

Result<void> Chunker::finish() {
  HF_CHECK(take_block(std::exchange(block_, {})));
  return cut();
}

// The chance of a cut grows with the member's size, and depends on no earlier member but the last.
bool Chunker::starts_chunk(ByteView header) {
  std::uint64_t size = kSmallFilesBytes;
  std::from_chars(&header[kTarSizeAt], &header[kTarSizeAt + kTarSizeBytes], size, 8);
  return std::exchange(is_in_large_file_, size >= kSmallFilesBytes) ||
         number_from(header.substr(0, kTarNameBytes)) % kSmallFilesBytes < size + kTarBlockBytes;
}

Result<void> Chunker::take_block(ByteView block) {
  const bool is_header = cuts_ == Cuts::also_at_members && block.size() == kTarBlockBytes &&
                         block.substr(kTarMagicAt).starts_with("ustar");
  if ((is_header && starts_chunk(block)) || chunk_.size() + block.size() > kChunkBytesMax) HF_CHECK(cut());
  if (chunk_.size() >= kRollFromBytes) {
    const std::uint64_t* const table = gear_table();
    std::size_t taken = 0;
    for (const char byte : block) {
      ++taken;
      rolling_hash_ = (rolling_hash_ << 1) + table[static_cast<unsigned char>(byte)];
      if (rolling_hash_ >> (64 - kRollBits) != 0) continue;
      chunk_ += block.substr(0, taken);
      HF_CHECK(cut());
      chunk_ = block.substr(taken);
      return {};
    }
  }
  chunk_ += block;
  return {};
}

Result<void> Chunker::cut() {
  rolling_hash_ = 0;
  return chunk_.empty() ? Result<void>() : emit_(std::exchange(chunk_, {}));
}

}  // namespace holdfast::workload
