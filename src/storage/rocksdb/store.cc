#include "storage/rocksdb/store.h"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <optional>
#include <utility>

#include "storage/errors.h"
#include "storage/movable.h"
#include "storage/rocksdb/backup.h"
#include "storage/rocksdb/file_monitor.h"
#include "storage/rocksdb/format.h"
#include "storage/rocksdb/history.h"
#include "storage/rocksdb/lockers.h"
#include "storage/rocksdb/log.h"
#include "storage/rocksdb/parts.h"
#include "storage/rocksdb/snapshot.h"
#include "storage/rocksdb/watch.h"

namespace holdfast::storage {
namespace {

std::uint64_t bytes_beneath(const std::string& directory) {
  std::uint64_t sum = 0;
  std::error_code failed;
  for (auto it = std::filesystem::recursive_directory_iterator(directory, failed);
       !failed && it != std::filesystem::recursive_directory_iterator(); it.increment(failed)) {
    std::error_code vanished;
    const auto size = it->is_regular_file(vanished) ? it->file_size(vanished) : 0;
    if (!vanished) sum += size;
  }
  return sum;
}

class RocksStore final : public MovableStore {
 public:
  RocksStore(RocksParts parts, const RocksOptions& options)
      : parts_(std::move(parts)),
        record_lockers_(*parts_.records, Shelf::records),
        key_lockers_(*parts_.keys, Shelf::keys),
        tree_lockers_(*parts_.keys, Shelf::key_tree),
        log_shelf_(*parts_.log, options.clock ? *options.clock : system_clock_, std::move(parts_.journals),
                   parts_.journal_options, [this] { return parts_.marks(); }),
        uploads_(std::filesystem::path(parts_.records->path()).parent_path() / kFilesFolder),
        begun_(options.read_only) {}

  ~RocksStore() override {
    if (!watch_) return;
    watch_.reset();
    files_->finish();
  }

  /// Before the store is handed out.
  Result<void> start(const std::function<void(const Notice&)>& notice) {
    files_.emplace(FileMonitor::Parts{parts_.records.get(), parts_.keys.get(), parts_.log.get()}, log_shelf_, notice);
    HF_CHECK(log_shelf_.end_leases());
    if (notice) watch_.emplace(*files_, upkeep_, parts_.records->path(), notice);
    return {};
  }

  bool is_embedded() const override { return true; }

  Result<std::optional<Bytes>> get(Shelf shelf, const LockerId& id, ByteView key) const override {
    return lockers(shelf).get(id, key);
  }

  Result<Version> version(Shelf shelf, const LockerId& id) const override {
    HF_TRY(const LockerState state, lockers(shelf).state(id));
    return state.version();
  }

  std::vector<Result<LockerContent>> fetch(Shelf shelf, std::span<const LockerRead> reads) const override {
    const bool names_keys = std::ranges::all_of(reads, [](const LockerRead& read) { return read.keys.has_value(); });
    return names_keys && reads.size() > 1 ? lockers(shelf).fetch(reads) : Store::fetch(shelf, reads);
  }

  std::vector<Result<Version>> apply(std::span<const LockerChange> changes) override { return apply(changes, false); }
  std::vector<Result<Version>> place(std::span<const LockerChange> changes) override { return apply(changes, true); }
  std::vector<Result<Version>> apply_with_summary(std::span<const LockerChange> changes,
                                                  const Summary& summary) override {
    for (const LockerChange& change : changes) HF_ASSERT(change.shelf == Shelf::records);
    return apply(changes, false, &summary);
  }
  std::vector<Result<Version>> apply(std::span<const LockerChange> changes, bool places,
                                     const Summary* summary = nullptr) {
    if (const auto begun = begin(); !begun) {
      return std::vector<Result<Version>>(changes.size(), std::unexpected<Error>(begun.error()));
    }
    std::vector<Result<Version>> results(changes.size(), Version{0});
    // Keys first: a crash between the two leaves a key without records rather than records without their key.
    for (const Shelf shelf : {Shelf::keys, Shelf::key_tree, Shelf::records}) {
      std::vector<std::size_t> which;
      for (std::size_t i = 0; i < changes.size(); ++i) {
        if (changes[i].shelf == shelf) which.push_back(i);
      }
      if (!which.empty()) lockers(shelf).apply(changes, which, results, places, summary);
    }
    return results;
  }

  Result<void> scan(Shelf shelf, const LockerId& id, ByteView prefix, ByteView from,
                    const std::function<bool(ByteView, ByteView)>& visit) const override {
    return lockers(shelf).scan(id, prefix, from, visit);
  }

  Result<void> remove(Shelf shelf, std::span<const LockerId> ids) override {
    HF_CHECK(begin());
    return lockers(shelf).remove(ids);
  }

  Result<void> shred(Shelf shelf, std::span<const LockerId> ids) override {
    HF_CHECK(begin());
    const std::lock_guard lock(upkeep_);  // a backup keeps obsolete files while it links them
    return lockers(shelf).shred(ids);
  }

  Result<bool> shred_removed_keys(const std::function<bool()>& stop) override {
    HF_CHECK(begin());
    return key_lockers_.shred_removed(stop);
  }

  Result<void> scrub(Shelf shelf, const LockerId& id) override {
    HF_CHECK(begin());
    return lockers(shelf).scrub(id);
  }

  Result<bool> scrub_key_tree(const std::function<bool()>& stop) override {
    HF_CHECK(begin());
    return tree_lockers_.scrub_all(stop);
  }

  Result<std::vector<ListedLocker>> list_versions(Shelf shelf, std::optional<LockerId> after,
                                                  std::size_t count) const override {
    return lockers(shelf).list(after, count);
  }

  Result<void> put_blobs(std::span<const Blob> blobs) override {
    HF_CHECK(begin());
    return log_shelf_.put_blobs(blobs);
  }
  Result<std::optional<Bytes>> get_blob(std::string_view name) const override { return log_shelf_.get_blob(name); }
  Result<std::vector<std::string>> list_blobs(std::string_view prefix, std::string_view after,
                                              std::size_t count) const override {
    return log_shelf_.list_blobs(prefix, after, count);
  }
  Result<void> delete_blobs(std::span<const std::string> names) override {
    HF_CHECK(begin());
    return log_shelf_.delete_blobs(names);
  }

  FileStore& files() override { return uploads_; }

  Result<void> append(std::string_view journal, std::uint64_t position, std::uint32_t count, ByteView packed,
                      std::uint64_t lease) override {
    HF_CHECK(begin());
    return log_shelf_.append(journal, position, count, packed, lease);
  }
  Result<void> read(std::string_view journal, std::uint64_t from,
                    const std::function<bool(std::uint64_t, std::uint32_t, ByteView)>& visit) const override {
    return log_shelf_.read(journal, from, visit);
  }
  Result<std::uint64_t> end(std::string_view journal) const override { return log_shelf_.end(journal); }
  Result<void> begin_at(std::string_view journal, std::uint64_t position, std::uint64_t lease) override {
    HF_CHECK(begin());
    return log_shelf_.begin_at(journal, position, lease);
  }
  Result<void> trim(std::string_view journal, std::uint64_t position) override {
    return log_shelf_.trim(journal, position);
  }

  Result<std::uint64_t> acquire(std::string_view name, std::string_view owner, std::chrono::milliseconds ttl) override {
    return log_shelf_.acquire(name, owner, ttl);
  }
  Result<void> renew(std::string_view name, std::uint64_t token, std::chrono::milliseconds ttl) override {
    return log_shelf_.renew(name, token, ttl);
  }
  Result<void> release(std::string_view name, std::uint64_t token) override { return log_shelf_.release(name, token); }

  Result<void> prepare_backup(const std::string& directory, const std::string& keys_directory) override {
    return prepare_backup_places(*parts_.records, directory, keys_directory);
  }
  Result<void> backup(const std::string& directory, const std::string& keys_directory) override {
    // Every file that the copied records name must stay. A second backup waits here, where no erasure waits for it.
    const auto paused = uploads_.pause_removals();
    std::unique_lock lock(upkeep_);
    if (files_) {
      files_->look();  // what is gone and open still is put back first, and copied with the rest
      HF_CHECK(files_->health());
    }
    return backup_parts(*parts_.records, *parts_.keys, log_shelf_, uploads_, lock, directory, keys_directory);
  }

  Result<void> read_snapshot(const std::function<Result<void>(Snapshot&)>& read) override {
    HF_CHECK(begin());  // A store of an older format lacks the key tree's families until then.
    const auto paused = uploads_.pause_removals();
    std::unique_lock lock(upkeep_);
    RocksSnapshot snapshot(*this, *parts_.records, *parts_.keys);
    lock.unlock();
    return read(snapshot);
  }

  Result<void> health() const override {
    HF_CHECK(parts_.records->health());
    HF_CHECK(parts_.keys->health());
    HF_CHECK(log_shelf_.health());
    return files_ ? files_->health() : Result<void>();
  }

  std::optional<std::uint64_t> room() const override {
    std::error_code unknown;
    const auto space = std::filesystem::space(parts_.records->path(), unknown);
    return unknown ? std::nullopt : std::optional<std::uint64_t>(space.available);
  }

  std::vector<std::pair<std::string, std::uint64_t>> statistics() const override {
    std::uint64_t disk = 0, memtables = 0, pending = 0;
    for (const RocksInstance* instance : {parts_.records.get(), parts_.keys.get(), parts_.log.get()}) {
      disk += bytes_beneath(instance->path());
      memtables += instance->property("rocksdb.size-all-mem-tables");
      pending += instance->property("rocksdb.estimate-pending-compaction-bytes");
    }
    std::vector<std::pair<std::string, std::uint64_t>> out{
        {"bytes_on_disk", disk},
        {"bytes_free", room().value_or(0)},
        {"records_bytes_on_disk", bytes_beneath(parts_.records->path())},
        {"keys_bytes_on_disk", bytes_beneath(parts_.keys->path())},
        {"log_bytes_on_disk", bytes_beneath(parts_.log->path())},
        {"memtable_bytes", memtables},
        {"cache_bytes", parts_.shared.cache->GetUsage()},
        {"compaction_pending_bytes", pending},
        {"files_lost", files_ ? files_->lost() : 0},
        {"files_put_back", files_ ? files_->put_back() : 0}};
    if (const auto days = watch_ ? watch_->days_left() : std::nullopt) out.emplace_back("disk_days_left", *days);
    return out;
  }

 private:
  const RocksLockers& lockers(Shelf shelf) const {
    if (shelf == Shelf::records) return record_lockers_;
    return shelf == Shelf::keys ? key_lockers_ : tree_lockers_;
  }
  RocksLockers& lockers(Shelf shelf) { return const_cast<RocksLockers&>(std::as_const(*this).lockers(shelf)); }

  /// For before the first change, leases apart: a start that changes nothing leaves the parts as old as they were.
  Result<void> begin() {
    if (begun_) return {};
    const std::lock_guard lock(begin_);
    if (begun_) return {};
    const std::string parts[] = {parts_.records->path(), parts_.keys->path(), parts_.log->path()};
    for (const std::string& part : parts) HF_CHECK(upgrade_format(part));
    HF_CHECK(begin_together(parts));
    HF_CHECK(parts_.keys->add_missing_families());
    begun_ = true;
    return {};
  }

  SystemClock system_clock_;
  RocksParts parts_;
  RocksLockers record_lockers_, key_lockers_, tree_lockers_;
  RocksLog log_shelf_;
  FileFolder uploads_;
  std::mutex upkeep_, begin_;
  std::atomic<bool> begun_;
  std::optional<FileMonitor> files_;  ///< not of one who only looks
  std::optional<Watch> watch_;        ///< of a store that is served
};

/// As one who only looks would open it. What keeps one from looking, the opening itself will say.
Result<void> look_at(const std::string& directory, RocksOptions options) {
  options.read_only = true;
  const auto parts = open_parts(directory, options);
  if (parts) return parts->require_marks();
  const bool tells = !is_never_made(parts.error()) && parts.error().code != Code::unavailable;
  return tells ? std::unexpected<Error>(parts.error()) : Result<void>();
}

}  // namespace

Result<std::unique_ptr<Store>> open_rocksdb(const std::string& directory, RocksOptions options) {
  // A start that is refused changes nothing, so that a file or part which is put back afterwards belongs to the others.
  if (!options.read_only && !options.drop_damaged_tail) HF_CHECK(look_at(directory, options));
  HF_TRY(RocksParts parts, open_parts(directory, options));
  if (!options.drop_damaged_tail) {
    HF_CHECK(parts.require_marks());
  } else if (!options.read_only) {
    HF_CHECK(parts.take_marks());
  }
  auto store = std::make_unique<RocksStore>(std::move(parts), options);
  if (!options.read_only) HF_CHECK(store->start(options.notice));
  return store;
}

Result<std::unique_ptr<Store>> open_backup(const std::string& directory, const std::string& keys_directory) {
  const RocksOptions options{.cache_bytes = 16u << 20, .read_only = true};
  HF_TRY(RocksParts parts, open_backup_parts(directory, keys_directory, options));
  return std::make_unique<RocksStore>(std::move(parts), options);
}

Result<void> verify_rocksdb(const std::string& directory, RocksOptions options) {
  HF_TRY(const RocksParts parts, open_parts(directory, options));
  if (!options.drop_damaged_tail) HF_CHECK(parts.require_marks());
  return parts.verify();
}

}  // namespace holdfast::storage
