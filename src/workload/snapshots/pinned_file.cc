#include "workload/snapshots/pinned_file.h"

#include <unistd.h>

#include "base/hash.h"
#include "workload/filter/tar_reader.h"

namespace holdfast::workload {
namespace {

constexpr std::uint64_t kPinnedChunkBytes = 1U << 20, kStatBlockBytes = 512;

/// Zeros if the file cannot be examined.
struct stat status_of(const Descriptor& file) {
  struct stat out {};
  fstat(file.get(), &out);
  return out;
}

}  // namespace

std::uint64_t PinnedFile::stored_bytes() const {
  const struct stat facts = status_of(file_);
  return std::min(static_cast<std::uint64_t>(facts.st_size),
                  static_cast<std::uint64_t>(facts.st_blocks) * kStatBlockBytes);
}

Result<bool> PinnedFile::read(std::uint64_t from, std::uint64_t to, const ByteSink& sink,
                              const std::stop_token& stop) const {
  Bytes chunk(kPinnedChunkBytes, '\0');
  while (from < to) {
    const ssize_t size =
        pread(file_.get(), chunk.data(), std::min(kPinnedChunkBytes, to - from), static_cast<off_t>(from));
    if (size <= 0) return false;
    HF_CHECK(sleep_unless_stopped(stop, {}));
    HF_CHECK(sink(ByteView(chunk).substr(0, static_cast<std::size_t>(size))));
    from += static_cast<std::uint64_t>(size);
  }
  return true;
}

Result<void> PinnedFile::hash_head(const std::stop_token& stop) {
  Sha256 digest;
  const ByteSink add = [&digest](ByteView bytes) {
    digest.add(bytes);
    return Result<void>();
  };
  head_digest_.reset();
  head_bytes_ = 0;
  // The second pass has what was appended during the first.
  for (int pass = 0; pass < 2; ++pass) {
    const auto size = std::max(head_bytes_, static_cast<std::uint64_t>(status_of(file_).st_size));
    HF_TRY(const bool is_whole, read(std::exchange(head_bytes_, size), size, add, stop));
    if (!is_whole) return {};
  }
  head_digest_ = digest.finish();
  return {};
}

std::uint64_t PinnedFile::tail_bytes(const ListedEntry& entry) const {
  return head_digest_ && entry.size > head_bytes_ ? entry.size - head_bytes_ : 0;
}

bool PinnedFile::fix(const ListedEntry& entry) {
  fixed_ = status_of(file_);
  if (fixed_.st_ino != entry.inode || static_cast<std::uint64_t>(fixed_.st_size) != entry.size) return false;
  if (!head_digest_) head_bytes_ = entry.size;
  tail_.clear();
  const ByteSink keep = [this](ByteView bytes) {
    tail_ += bytes;
    return Result<void>();
  };
  return head_bytes_ <= entry.size && read(head_bytes_, entry.size, keep, {}).value_or(false);
}

Result<bool> PinnedFile::write(std::string_view path, const ByteSink& sink, const std::stop_token& stop) const {
  const auto size = static_cast<std::uint64_t>(fixed_.st_size);
  HF_CHECK(sink(tar_headers(
      {std::string(path), fixed_.st_mode & 07777U, fixed_.st_uid, fixed_.st_gid, size, fixed_.st_mtim.tv_sec})));
  Sha256 digest;
  const ByteSink pass = [&](ByteView bytes) {
    if (head_digest_) digest.add(bytes);
    return sink(bytes);
  };
  HF_TRY(const bool is_whole, read(0, head_bytes_, pass, stop));
  HF_CHECK(sink(tail_));
  HF_CHECK(sink(tar_padding(size)));
  if (!is_whole || head_digest_) return is_whole && digest.finish() == head_digest_;
  const struct stat now = status_of(file_);
  return now.st_size == fixed_.st_size && now.st_mtim.tv_sec == fixed_.st_mtim.tv_sec &&
         now.st_mtim.tv_nsec == fixed_.st_mtim.tv_nsec;
}

}  // namespace holdfast::workload
