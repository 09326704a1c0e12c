#include "workload/filter/volume_scanner.h"

#include <algorithm>
#include <utility>

namespace holdfast::workload {
namespace {

constexpr std::size_t kArchiveBlockBytes = 512, kMemberNameBytes = 100, kMemberSizeAt = 124, kMemberSizeBytes = 12;
constexpr std::size_t kMemberTypeAt = 156, kLongNameBytesMax = 8192, kSqliteFilesKept = 64;

ByteView before_nul(ByteView field) { return field.substr(0, field.find('\0')); }

/// A size is octal, or from 8 GiB on binary after the byte 0x80.
std::uint64_t member_size(ByteView field) {
  if (field.front() == '\x80') return ByteReader(field.substr(field.size() - sizeof(std::uint64_t))).u64();
  std::uint64_t out = 0;
  for (const char digit : before_nul(field)) out = out * 8 + (static_cast<unsigned char>(digit) & 7U);
  return out;
}

}  // namespace

void VolumeScanner::add(ByteView bytes) {
  while (!bytes.empty()) {
    const ByteView taken = bytes.substr(0, skipped_bytes_ > 0 ? skipped_bytes_ : kArchiveBlockBytes - block_.size());
    bytes.remove_prefix(taken.size());
    if (skipped_bytes_ > 0) {
      skipped_bytes_ -= taken.size();
    } else if (block_.append(taken).size() == kArchiveBlockBytes) {
      content_blocks_ > 0 ? read_content() : read_header();
      block_.clear();
    }
  }
}

void VolumeScanner::read_header() {
  const ByteView header = block_;
  zero_blocks_ = header.find_first_not_of('\0') == ByteView::npos ? zero_blocks_ + 1 : 0;
  type_ = header[kMemberTypeAt];
  const std::uint64_t size = member_size(header.substr(kMemberSizeAt, kMemberSizeBytes));
  content_blocks_ = (size + kArchiveBlockBytes - 1) / kArchiveBlockBytes;
  if (type_ == 'L' || type_ == 'K') return;  // They hold the next member's long name or link target.
  name_ = long_name_.empty() ? Bytes(before_nul(header.substr(0, kMemberNameBytes))) : std::exchange(long_name_, {});
  if (size == 0) note_file({});
}

void VolumeScanner::read_content() {
  --content_blocks_;
  if (type_ == 'L' && long_name_.size() < kLongNameBytesMax) {
    long_name_ += before_nul(block_);
    return;
  }
  note_file(block_);
  skipped_bytes_ = std::exchange(content_blocks_, 0) * kArchiveBlockBytes;
}

void VolumeScanner::note_file(ByteView start) {
  if (type_ != '0' || !database_.empty()) return;
  database_ = recognise(start);
  if (!database_.empty()) name_of_database_ = name_;
}

/// Content alone never decides, or one uploaded file would stop all snapshots.
std::string_view VolumeScanner::recognise(ByteView start) {
  const auto ends_in = [this](std::initializer_list<std::string_view> endings) {
    return std::ranges::any_of(endings, [this](std::string_view each) { return name_.ends_with(each); });
  };
  if (ends_in({"/global/pg_control", "/postmaster.pid"})) return "PostgreSQL";
  if (ends_in({"/ibdata1", "/aria_log_control"})) return "MySQL or MariaDB";
  if (ends_in({"/WiredTiger.turtle", "/mongod.lock"})) return "MongoDB";
  if (ends_in({"/CURRENT"}) && start.starts_with("MANIFEST-")) return "LevelDB or RocksDB";
  if (ends_in({"-wal", "-shm", "-journal"}) && sqlite_files_.contains(name_.substr(0, name_.rfind('-'))))
    return "SQLite";
  if (before_nul(start) != "SQLite format 3") return {};
  if (sqlite_files_.size() == kSqliteFilesKept) sqlite_files_.erase(sqlite_files_.begin());
  sqlite_files_.insert(name_);
  // Between its transactions, an open database need not have a journal.
  return ends_in({".db", ".db3", ".sqlite", ".sqlite3"}) ? "SQLite" : "";
}

}  // namespace holdfast::workload
