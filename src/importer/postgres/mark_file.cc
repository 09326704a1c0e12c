#include "importer/postgres/mark_file.h"

#include <endian.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "base/file.h"
#include "base/file_writer.h"

namespace holdfast::importer::postgres {
namespace {

constexpr std::string_view kMarkHeader = "holdfast import marks, version 1";
constexpr std::size_t kChangeBytes = 32;  // divides a disk sector, so a power cut tears no change
static_assert(kMarkHeader.size() == kChangeBytes);
constexpr std::size_t kAnonymousBytesMax = 64u << 20;
constexpr std::size_t kBlockBytes = 1u << 20;

using Change = std::array<std::uint64_t, 4>;

/// The state in the low byte, under a checksum that detects accidental damage.
std::uint64_t last_word(const Mark& mark) {
  const auto state = static_cast<std::uint64_t>(mark.state);
  std::uint64_t sum = state + 1;
  for (const std::uint64_t word : {mark.id[0], mark.id[1], mark.value}) {
    sum = (sum ^ word) * 0x9e3779b97f4a7c15U;
    sum ^= sum >> 32;
  }
  return sum << 8 | state;
}

void append_change(std::string& out, const Mark& mark) {
  const Change change{htobe64(mark.id[0]), htobe64(mark.id[1]), htobe64(mark.value), htobe64(last_word(mark))};
  out.append(reinterpret_cast<const char*>(change.data()), kChangeBytes);
}

Result<void> write_all(const Descriptor& file, std::string_view bytes, const std::string& path) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(file.get(), bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) return state_error(path, errno);
    if (written > 0) bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return {};
}

/// Ids are uniform, so they need no further hashing. The table always has a free slot.
Mark& probe(std::span<Mark> slots, const MarkId& id) {
  std::size_t at = id[0] % slots.size();
  while (slots[at].is_used && slots[at].id != id) at = at + 1 == slots.size() ? 0 : at + 1;
  return slots[at];
}

/// Zeroed memory. Its file's blocks are allocated now, because a full disk would otherwise raise SIGBUS later.
Result<void*> map_table(std::size_t bytes, const std::string& beside) {
  Descriptor file;
  if (bytes > kAnonymousBytesMax) {
    std::error_code ignored;
    std::string name =
        (beside.empty() ? (std::filesystem::temp_directory_path(ignored) / "holdfast").string() : beside) + ".XXXXXX";
    file = Descriptor(::mkostemp(name.data(), O_CLOEXEC));
    if (!file || ::unlink(name.c_str()) != 0) return state_error(name, errno);
    if (const int failed = ::posix_fallocate(file.get(), 0, static_cast<off_t>(bytes)))
      return state_error(name, failed);
  }
  void* const memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                              file ? MAP_SHARED : MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, file.get(), 0);
  if (memory == MAP_FAILED) return state_error(beside, errno);
  return memory;
}

std::unexpected<Error> damaged_state(const std::string& path) {
  return fail(Code::corrupt, "cli.import.state.damaged", path,
              "this file of the import's state is damaged, or from a later release. Restore its folder from a backup, "
              "or delete the folder to start again");
}

}  // namespace

std::unexpected<Error> state_error(const std::string& path, int number) {
  return fail(Code::unavailable, "cli.import.state", path,
              "the import's state cannot be saved here: " + std::generic_category().message(number) +
                  "; choose another folder with --state");
}

void MarkFile::Unmap::operator()(Mark* marks) const { ::munmap(marks, bytes); }

Result<MarkFile> MarkFile::open(const std::string& path) {
  MarkFile marks(path);
  HF_CHECK(marks.reserve(1024));
  if (path.empty()) return marks;
  if (::access(path.c_str(), F_OK) != 0) HF_CHECK(write_file(path, kMarkHeader, 0600));
  marks.file_ = Descriptor(::open(path.c_str(), O_RDWR | O_APPEND | O_CLOEXEC));
  if (!marks.file_) return state_error(path, errno);
  HF_CHECK(marks.load());
  return marks;
}

Result<void> MarkFile::load() {
  struct stat status {};
  if (::fstat(file_.get(), &status) != 0) return state_error(path_, errno);
  const std::size_t size = static_cast<std::size_t>(status.st_size) / kChangeBytes * kChangeBytes;
  if (size == 0) return damaged_state(path_);
  changes_ = size / kChangeBytes - 1;
  HF_CHECK(reserve(changes_));
  std::string block(kBlockBytes, '\0');
  for (std::size_t offset = 0; offset < size; offset += kBlockBytes) {
    const std::size_t wanted = std::min(kBlockBytes, size - offset);
    const ssize_t got = ::pread(file_.get(), block.data(), wanted, static_cast<off_t>(offset));
    if (got != static_cast<ssize_t>(wanted)) return state_error(path_, got < 0 ? errno : EIO);
    if (offset == 0 && !block.starts_with(kMarkHeader)) return damaged_state(path_);
    for (std::size_t i = offset == 0 ? kChangeBytes : 0; i < wanted; i += kChangeBytes) {
      Change change{};
      std::memcpy(change.data(), block.data() + i, kChangeBytes);
      if (change == Change{}) continue;  // a power cut can leave zeros in place of an append that was not synced
      for (std::uint64_t& word : change) word = be64toh(word);
      const Mark read{{change[0], change[1]}, change[2], static_cast<Mark::State>(change[3] & 3), false, true};
      if (last_word(read) != change[3]) return damaged_state(path_);
      HF_TRY(Mark* const mark, at(read.id));
      *mark = read;
    }
  }
  // A full disk can leave a part of a change at the end.
  const bool is_torn = static_cast<std::size_t>(status.st_size) != size;
  if (is_torn && ::ftruncate(file_.get(), static_cast<off_t>(size)) != 0) return state_error(path_, errno);
  return {};
}

Result<void> MarkFile::reserve(std::uint64_t marks) {
  if (marks * 5 < capacity_ * 4) return {};
  const std::uint64_t capacity = marks + marks / 2 + 2;
  HF_TRY(void* const memory, map_table(capacity * sizeof(Mark), path_));
  std::unique_ptr<Mark, Unmap> table(static_cast<Mark*>(memory), Unmap{capacity * sizeof(Mark)});
  for (const Mark& mark : slots()) {
    if (mark.is_used) probe({table.get(), capacity}, mark.id) = mark;
  }
  table_ = std::move(table);
  capacity_ = capacity;
  return {};
}

Result<Mark*> MarkFile::at(const MarkId& id) {
  if (used_ * 5 > capacity_ * 4) HF_CHECK(reserve(2 * used_));
  Mark& mark = probe(slots(), id);
  if (!mark.is_used) {
    mark = {.id = id, .is_used = true};
    ++used_;
  }
  return &mark;
}

void MarkFile::save(const Mark& mark) {
  if (!file_) return;
  append_change(queued_, mark);
  ++changes_;
}

Result<void> MarkFile::write(bool durable) {
  is_synced_ = is_synced_ && queued_.empty();
  if (auto written = write_all(file_, std::exchange(queued_, {}), path_); !written) return written;
  if (!durable || is_synced_) return {};
  if (::fdatasync(file_.get()) != 0) return state_error(path_, errno);
  is_synced_ = true;
  return {};
}

std::uint64_t MarkFile::count(const std::function<bool(const Mark&)>& matches) const {
  return static_cast<std::uint64_t>(
      std::ranges::count_if(slots(), [&matches](const Mark& mark) { return mark.is_used && matches(mark); }));
}

Result<void> MarkFile::compact(const std::function<bool(const Mark&)>& keep) {
  if (!file_ || count(keep) == changes_) return write(true);
  const auto rewrite = [&]() -> Result<void> {
    FileWriter file(path_);
    HF_CHECK(file.open(0600));
    std::string block(kMarkHeader);
    for (const Mark& mark : slots()) {
      if (mark.is_used && keep(mark)) append_change(block, mark);
      if (block.size() >= kBlockBytes) {
        HF_CHECK(file.write(block));
        block.clear();
      }
    }
    HF_CHECK(file.write(block));
    return file.commit();
  };
  const Result<void> written = rewrite();
  if (written) return {};
  return fail(
      Code::unavailable, "cli.import.state", path_,
      "the import's state cannot be saved here: " + written.error().what + "; choose another folder with --state");
}

}  // namespace holdfast::importer::postgres
