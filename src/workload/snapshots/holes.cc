#include "workload/snapshots/holes.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <array>
#include <deque>

#include "workload/filter/tar_reader.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kDiskBlockBytes = 4096, kHoleBytesMin = 64U << 10, kPassedAtOnceBytes = 256U << 10;
/// tar is behind by a pipe's buffer and a record at most. After this many bytes of a file, it has created the file.
constexpr std::uint64_t kCreatedAfterBytes = 1U << 20;

class HolePuncher {
 public:
  HolePuncher(WorkloadData& data, const std::string& volume) : data_(data), volume_(volume) {}

  Result<void> pass(ByteView bytes, const ByteSink& sink) {
    while (!bytes.empty()) {
      const ByteView some = bytes.substr(0, kPassedAtOnceBytes);
      bytes.remove_prefix(some.size());
      // It is for tar to refuse an archive.
      is_following_ = is_following_ && reader_.add(some);
      HF_CHECK(sink(some));
      // tar sets the file's time after its last byte, and a later hole would change that time.
      if (is_following_ && offset_ > kCreatedAfterBytes && offset_ < member_.size) punch();
    }
    return {};
  }

 private:
  struct Run {
    std::uint64_t from, to;
  };

  void begin_member(const TarMember& member) {
    member_ = member;
    if (member.type != 'f' || member.is_sparse || member.size <= kCreatedAfterBytes) member_.size = 0;
    is_header_ = true;
    offset_ = 0;
    zeros_.clear();
    file_ = Descriptor();
  }

  void find_zeros(ByteView bytes) {
    static constexpr std::array<char, kDiskBlockBytes> kZeros{};
    if (std::exchange(is_header_, false) || member_.size == 0) return;
    while (!bytes.empty()) {
      const ByteView block = bytes.substr(0, kDiskBlockBytes - offset_ % kDiskBlockBytes);
      bytes.remove_prefix(block.size());
      const bool continues = !zeros_.empty() && zeros_.back().to == offset_;
      if (block == ByteView(kZeros.data(), block.size())) {
        (continues ? zeros_.back() : zeros_.emplace_back(Run{offset_, 0})).to = offset_ + block.size();
      } else if (continues && offset_ - zeros_.back().from < kHoleBytesMin) {
        zeros_.pop_back();
      }
      offset_ += block.size();
    }
  }

  /// A hole only saves space, so a failure is ignored.
  void punch() {
    if (zeros_.empty()) return;
    if (!file_) file_ = data_.open_file(volume_, member_.name, O_WRONLY);
    struct stat facts {};
    if (!file_ || fstat(file_.get(), &facts) != 0) return zeros_.clear();
    const std::uint64_t written = static_cast<std::uint64_t>(facts.st_size) / kDiskBlockBytes * kDiskBlockBytes;
    for (; !zeros_.empty() && zeros_.front().from + kHoleBytesMin <= written; zeros_.pop_front()) {
      Run& run = zeros_.front();
      const std::uint64_t to = std::min(run.to, written);
      fallocate(file_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, static_cast<off_t>(run.from),
                static_cast<off_t>(to - run.from));
      run.from = to;
      if (run.from < run.to) return;
    }
  }

  WorkloadData& data_;
  const std::string& volume_;
  TarMember member_;
  std::uint64_t offset_ = 0;  ///< in the member's content
  std::deque<Run> zeros_;
  Descriptor file_;
  bool is_header_ = false, is_following_ = true;
  TarReader reader_{[this](const TarMember& member) {
                      begin_member(member);
                      return Result<void>();
                    },
                    [this](ByteView bytes) {
                      find_zeros(bytes);
                      return Result<void>();
                    }};
};

}  // namespace

ByteSource with_holes(WorkloadData& data, const std::string& volume, const ByteSource& archive) {
  return [&data, volume, archive](const ByteSink& sink) {
    HolePuncher puncher(data, volume);
    return archive([&](ByteView bytes) { return puncher.pass(bytes, sink); });
  };
}

}  // namespace holdfast::workload
