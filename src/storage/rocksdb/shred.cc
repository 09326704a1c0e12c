#include <rocksdb/options.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>

#include "storage/rocksdb/file_search.h"
#include "storage/rocksdb/lockers.h"

namespace holdfast::storage {
namespace {

constexpr int kAttempts = 8;
constexpr std::size_t kRangesMax = 8;
/// A shutdown waits for the compaction of one range. Smaller ranges would rewrite the tables at their edges too often.
constexpr std::uint64_t kBytesPerRange = 128u << 20;

std::unexpected<Error> values_left(const std::string& file) {
  return fail(Code::unavailable, "storage.shred.left", file,
              "removed values are still in this file; a reader or a backup may hold it, so try again", 5);
}

/// RocksDB deletes such a file once it is obsolete, at the latest when it is next opened.
bool is_table_or_log(const std::filesystem::path& file, const std::string& folder) {
  return file.lexically_relative(folder) == file.filename() &&
         (file.extension() == ".sst" || file.extension() == ".log") &&
         file.stem().string().find_first_not_of("0123456789") == std::string::npos;
}

}  // namespace

// After a restart, only stored values can be searched for. So they stay stored while another file has a copy.
Result<void> RocksLockers::require_no_copies(std::span<const LockerId> ids) const {
  std::vector<Bytes> values;
  for (const LockerId& id : ids) {
    HF_CHECK(scan(id, {}, {}, [&](ByteView, ByteView value) {
      values.emplace_back(value);
      return true;
    }));
  }
  const auto skips = [this](const std::filesystem::path& file) { return is_table_or_log(file, instance_.path()); };
  HF_TRY(const auto copy, FileSearch(std::move(values)).first_hit(instance_.path(), skips));
  return copy ? values_left(*copy) : Result<void>();
}

Result<void> RocksLockers::shred(std::span<const LockerId> ids) {
  if (ids.empty() && unproven_.ids.empty()) return {};
  HF_CHECK(require_no_copies(ids));
  // Also for lockers that are gone already: a shred that a crash cut short is finished by the next one.
  unproven_.ids.insert(unproven_.ids.end(), ids.begin(), ids.end());
  HF_CHECK(remove(ids, &unproven_.values));
  const FileSearch search(unproven_.values);
  std::optional<std::string> left;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    // A reader may still hold an obsolete file.
    if (attempt > 0) std::this_thread::sleep_for(std::chrono::milliseconds(10 << attempt));
    HF_CHECK(instance_.flush());
    HF_CHECK(compact(unproven_.ids));
    HF_CHECK(instance_.purge());
    // The other families never held these values, and their tables grow with the store.
    const auto others = has_hot_items_ ? std::set<std::string>() : instance_.tables_outside(items_);
    const auto skips = [&others](const std::filesystem::path& file) { return others.contains(file.filename()); };
    HF_TRY(left, search.first_hit(instance_.path(), skips));
    if (!left) {
      unproven_ = {};
      return {};
    }
  }
  return values_left(*left);
}

Result<void> RocksLockers::scrub(const LockerId& id) {
  HF_CHECK(instance_.flush());
  HF_CHECK(compact({&id, 1}));
  return instance_.purge();
}

Result<std::set<std::string>> RocksLockers::item_tables() const {
  const std::set<std::string> others = instance_.tables_outside(items_);
  std::set<std::string> out;
  std::error_code failed;
  for (std::filesystem::directory_iterator it(instance_.path(), failed), end; !failed && it != end;
       it.increment(failed)) {
    if (it->path().extension() == ".sst" && !others.contains(it->path().filename())) out.insert(it->path().filename());
  }
  if (failed) return std::unexpected<Error>(disk_error(failed.value(), instance_.path()));
  return out;
}

Result<bool> RocksLockers::scrub_all(const std::function<bool()>& stop) {
  HF_CHECK(instance_.flush());
  std::uint64_t bytes = 0;
  instance_.db().GetIntProperty(instance_.family(items_), rocksdb::DB::Properties::kLiveSstFilesSize, &bytes);
  const std::uint64_t ranges = std::min<std::uint64_t>(bytes / kBytesPerRange + 1, 256);
  const auto start_of = [ranges](std::uint64_t range) {
    return range % ranges == 0 ? Bytes() : Bytes(1, static_cast<char>(range * 256 / ranges));
  };
  for (std::uint64_t range = 0; range < ranges; ++range) {
    if (stop()) return false;
    HF_CHECK(compact(start_of(range), start_of(range + 1)));
  }
  HF_CHECK(instance_.purge());
  return true;
}

Result<bool> RocksLockers::shred_removed(const std::function<bool()>& stop) {
  HF_CHECK(instance_.flush());
  HF_TRY(const std::set<std::string> before, item_tables());
  HF_TRY(const bool is_rewritten, scrub_all(stop));
  if (!is_rewritten) return false;
  std::string left;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    if (attempt > 0) std::this_thread::sleep_for(std::chrono::milliseconds(10 << attempt));
    HF_CHECK(instance_.purge());
    HF_TRY(const std::set<std::string> now, item_tables());
    const auto found = std::ranges::find_first_of(now, before);
    if (found == now.end()) return true;
    left = *found;
  }
  return values_left(instance_.path() + "/" + left);
}

Result<void> RocksLockers::compact(ByteView first, ByteView last) {
  rocksdb::CompactRangeOptions options;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
  options.allow_write_stall = true;
  const rocksdb::Slice from = slice(first), to = slice(last);
  for (std::size_t family = items_; family <= (has_hot_items_ ? states_ : items_); ++family) {
    const rocksdb::Status status = instance_.db().CompactRange(
        options, instance_.family(family), first.empty() ? nullptr : &from, last.empty() ? nullptr : &to);
    if (!status.ok()) return std::unexpected<Error>(instance_.error(status));
  }
  return {};
}

Result<void> RocksLockers::compact(std::span<const LockerId> ids) {
  if (ids.size() > kRangesMax) return compact({}, {});
  for (const LockerId& id : ids) HF_CHECK(compact(id.view(), after_prefix(Bytes(id.view()))));
  return {};
}

}  // namespace holdfast::storage
