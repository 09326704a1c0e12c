#include "storage/rocksdb/instance.h"

#include <fcntl.h>
#include <rocksdb/compaction_filter.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/memtablerep.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/checkpoint.h>
#include <rocksdb/utilities/stackable_db.h>
#include <unistd.h>

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>
#include <thread>

#include "base/priority.h"
#include "storage/bulk_read.h"
#include "storage/local/disk.h"
#include "storage/rocksdb/files.h"
#include "storage/rocksdb/format.h"
#include "storage/rocksdb/look.h"
#include "storage/rocksdb/memtable.h"
#include "storage/rocksdb/tables.h"
#include "storage/rocksdb/wal.h"
#include "storage/rocksdb/wal_end.h"

namespace holdfast::storage {
namespace {

constexpr std::size_t kMemtableBuckets = 16'384;
/// One for each database's automatic compactions, two for scrubs, and one for a shred.
constexpr int kCompactionThreads = 6;
constexpr int kReasonsMax = 133;  // of Linux's errno

/// The sizes in this file suit the default budget of the memtables, and follow the configured one.
std::size_t scaled(std::size_t size, const RocksShared& shared) {
  return size / 1024 * shared.write_buffers->buffer_size() / (RocksOptions().write_buffer_bytes / 1024);
}

std::size_t memtable_bytes(FamilyKind kind, const RocksShared& shared) {
  if (kind == FamilyKind::states) return 1u << 20;  // stays in the processor's caches
  return scaled(kind == FamilyKind::keys || kind == FamilyKind::key_tree ? 4u << 20 : 16u << 20, shared);
}

/// Compactions of keys run while requests are served. A filter is the one thing that the engine calls all along that
/// way; this one keeps every key.
class YieldingFilter final : public rocksdb::CompactionFilter {
 public:
  const char* Name() const override { return "holdfast.yielding"; }
  bool Filter(int, const rocksdb::Slice&, const rocksdb::Slice&, std::string*, bool*) const override {
    yield_now_and_then();
    return false;
  }
};

rocksdb::ColumnFamilyOptions family_options(FamilyKind kind, const RocksShared& shared) {
  const bool has_keys = kind == FamilyKind::keys || kind == FamilyKind::key_tree;
  const bool by_locker = kind == FamilyKind::items || has_keys;
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = shared.cache;
  table.cache_index_and_filter_blocks = true;
  table.cache_index_and_filter_blocks_with_high_priority = true;
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  table.data_block_index_type = rocksdb::BlockBasedTableOptions::kDataBlockBinaryAndHash;
  table.format_version = 5;
  // A whole table's filter or index can exceed a shard of the cache, and would then be read again for every lookup.
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.partition_filters = true;
  if (has_keys) {
    table.metadata_cache_options.top_level_index_pinning = rocksdb::PinningTier::kAll;
    table.metadata_cache_options.unpartitioned_pinning = rocksdb::PinningTier::kAll;
  }

  rocksdb::ColumnFamilyOptions options;
  options.compression = rocksdb::kNoCompression;  // ciphertext does not shrink, and shred searches files for bytes
  options.write_buffer_size = memtable_bytes(kind, shared);
  options.target_file_size_base = kind == FamilyKind::keys ? 2u << 20 : 32u << 20;
  options.level_compaction_dynamic_level_bytes = true;
  static const YieldingFilter yielding;
  if (has_keys) options.compaction_filter = &yielding;
  // Every few shreds, their small tables are merged into the base level. Its size bounds what that costs.
  if (kind == FamilyKind::key_tree) options.max_bytes_for_level_base = 32u << 20;
  if (by_locker) {
    options.prefix_extractor.reset(rocksdb::NewFixedPrefixTransform(LockerId::kSize));
    // In one skip list of all items nearly each step is a cache miss; here each locker has a list of its own behind a
    // hash table, which is put in order when it is flushed.
    // The lookup index is one locker. With the default height of 4, each insert would walk a 64th of its list.
    constexpr int kListHeight = 9;
    options.memtable_factory.reset(rocksdb::NewHashSkipListRepFactory(scaled(kMemtableBuckets, shared), kListHeight));
  } else if (kind == FamilyKind::hot_states) {
    // Most lookups miss the memtable, and a filter saves them the walk through its skip list.
    options.memtable_whole_key_filtering = true;
    options.memtable_prefix_bloom_size_ratio = 0.02;
    options.level0_file_num_compaction_trigger = 8;
  } else {
    // Hardly anything of these is read again, and each backup flushes a small table of the log: merged in larger lots.
    options.level0_file_num_compaction_trigger = 12;
  }
  options.memtable_factory = with_direct_comparison(options.memtable_factory);
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

/// In place of RocksDB's file LOG: Debian's build ends the process when it writes there again after a write that
/// failed. What matters of it, the statuses of calls say.
class NoLog final : public rocksdb::Logger {
 public:
  using Logger::Logv;
  void Logv(const char*, va_list) override {}
};

/// What the engine does behind requests does not keep them waiting for milliseconds.
class ShortTurns final : public rocksdb::EventListener {
 public:
  void OnFlushBegin(rocksdb::DB*, const rocksdb::FlushJobInfo&) override { take_short_turns(); }
  void OnCompactionBegin(rocksdb::DB*, const rocksdb::CompactionJobInfo&) override { take_short_turns(); }
};

rocksdb::DBOptions database_options(const RocksShared& shared) {
  rocksdb::DBOptions options;
  options.env = shared.read_only ? ended_logs_env(shared.drop_damaged_tail) : logs_env();
  options.create_if_missing = options.create_missing_column_families = !shared.read_only;
  options.paranoid_checks = true;
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;  // it finds none (end_logs)
  options.recycle_log_file_num = 0;  // a recycled log would keep what shred removes
  options.max_total_wal_size = scaled(32u << 20, shared);
  options.write_buffer_manager = shared.write_buffers;
  options.max_open_files = 512;
  options.allow_concurrent_memtable_write = false;  // the memtables of lockers are not made for that
  // By default, a write of up to 128 KiB shares its sync with only 128 KiB more, which is less than a part of a batch
  // (WriteThread::EnterAsBatchGroupLeader).
  options.max_write_batch_group_size_bytes = 16u << 20;
  options.max_background_jobs = 2;
  // The databases share their compaction threads. With a single one, an erasure waits for any long compaction.
  options.env->IncBackgroundThreadsIfNeeded(kCompactionThreads, rocksdb::Env::LOW);
  options.listeners.push_back(std::make_shared<ShortTurns>());
  options.bytes_per_sync = 1u << 20;
  options.info_log = std::make_shared<NoLog>();
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  return options;
}

/// Are there files past the page cache in `directory`, which has one? Not on every file system (open(2)).
bool has_direct_files(const std::string& directory) {
  std::error_code failed;
  for (std::filesystem::directory_iterator it(directory, failed), end; !failed && it != end; it.increment(failed)) {
    if (!it->is_regular_file(failed)) continue;
    const int file = ::open(it->path().c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC);
    if (file >= 0) ::close(file);
    return file >= 0;
  }
  return false;
}

/// Of the log's: tables are written past the page cache, in small steps. The sync at a table's end met megabytes
/// otherwise, and requests waited behind it for their own. Records are written faster through the page cache.
void write_in_steps(rocksdb::DBOptions& options, const std::string& directory) {
  options.use_direct_io_for_flush_and_compaction = has_direct_files(directory);
  options.writable_file_max_buffer_size = 128u << 10;
}

/// The file that RocksDB's message names.
std::optional<std::string> named_file(const std::string& message, const std::string& path) {
  const auto word_at = [&](std::size_t at) {
    const std::size_t start = message.find_last_of("/ :\"'", at) + 1;  // npos + 1 is 0
    std::string word = message.substr(start, message.find_first_of(" :\"',", at) - start);
    if (word.ends_with('.')) word.pop_back();  // of the sentence
    return word;
  };
  // A table that is gone is looked for by its older name too.
  for (const char* mark : {".sst", ".ldb", ".log", "MANIFEST-", "CURRENT"}) {
    const std::size_t at = message.find(mark);
    if (at == std::string::npos) continue;
    const std::filesystem::path file = path + "/" + word_at(at);
    return file.extension() == ".ldb" ? std::filesystem::path(file).replace_extension(".sst") : file;
  }
  return std::nullopt;
}

/// Of an I/O error: what it names, if that is there, and why it failed, with which the message ends.
Error io_error(const std::string& message, const std::string& path) {
  std::error_code unknown;
  std::string file = named_file(message, path).value_or(path);
  if (!std::filesystem::exists(file, unknown)) file = path;
  for (int reason = 1; reason <= kReasonsMax; ++reason) {
    if (message.ends_with(": " + std::string(std::strerror(reason)))) return disk_error(reason, file);
  }
  return disk_error(EIO, file);
}

Error none_yet(const std::string& path) {
  return {Code::not_found, "storage.none", path, "no store exists here yet; the server creates it at its first start"};
}

Error busy(const std::string& path) {
  const std::string directory = std::filesystem::path(path).parent_path().string();
  return {Code::unavailable, "storage.busy", directory,
          "another holdfast process holds " + directory + "; stop it first"};
}

/// By another process, as RocksDB locks: not for one that has the file open itself, as this would end its lock.
bool is_locked(const std::string& file) {
  const int fd = ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  const bool held = fd >= 0 && ::fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
  if (fd >= 0) ::close(fd);
  return held;
}

/// Of one that was written: it begins with the number that its first change got (rocksdb/db/write_batch.cc).
std::uint64_t last_change_of(const rocksdb::WriteBatch& batch) {
  const auto* const begin = reinterpret_cast<const unsigned char*>(batch.Data().data());
  return boost::endian::load_little_u64(begin) + batch.Count() - 1;
}

std::vector<rocksdb::ColumnFamilyDescriptor> describe(const std::vector<FamilySpec>& families,
                                                      const RocksShared& shared) {
  std::vector<rocksdb::ColumnFamilyDescriptor> descriptors;
  for (const FamilySpec& spec : families) {
    descriptors.emplace_back(descriptors.empty() ? rocksdb::kDefaultColumnFamilyName : spec.name,
                             family_options(spec.kind, shared));
  }
  return descriptors;
}

/// Removes the optional families that an existing database lacks.
std::vector<rocksdb::ColumnFamilyDescriptor> without_missing(std::vector<rocksdb::ColumnFamilyDescriptor> descriptors,
                                                             const std::vector<FamilySpec>& families,
                                                             const rocksdb::DBOptions& options,
                                                             const std::string& path) {
  std::vector<std::string> names;
  // If the database is new or damaged, opening it creates the families or reports the damage.
  if (!families.back().is_optional || !rocksdb::DB::ListColumnFamilies(options, path, &names).ok()) return descriptors;
  for (std::size_t i = families.size(); i-- > 0;) {
    if (!families[i].is_optional || std::ranges::find(names, descriptors[i].name) != names.end()) continue;
    descriptors.erase(descriptors.begin() + static_cast<std::ptrdiff_t>(i));
  }
  return descriptors;
}

/// What was asked for as often as deletions were stopped. RocksDB 9 has no other way.
rocksdb::Status delete_files_again(rocksdb::DB& db) {
#if ROCKSDB_MAJOR < 9
  return db.EnableFileDeletions(false);
#else
  return db.EnableFileDeletions();
#endif
}

/// Each open begins a write-ahead log, and RocksDB 7 deletes the older ones only after a flush, which an idle database
/// never has (facebook/rocksdb, pull request 11409). A log that cannot be deleted now is deleted by the next start.
void delete_empty_logs(const std::string& directory) {
  for (const std::string& log : empty_older_logs(directory).value_or(std::vector<std::string>())) {
    if (!logs_env()->DeleteFile(log).ok()) return;
  }
}

}  // namespace

RocksInstance::KeptFiles::~KeptFiles() { static_cast<void>(delete_files_again(db_)); }

RocksShared RocksShared::create(const RocksOptions& options) {
  return {rocksdb::NewLRUCache(options.cache_bytes),
          std::make_shared<rocksdb::WriteBufferManager>(options.write_buffer_bytes), options.drop_damaged_tail,
          options.read_only};
}

Result<void> RocksInstance::look(const std::string& path, const RocksShared& shared) {
  if (shared.read_only) {
    if (is_locked(path + "/LOCK")) return std::unexpected<Error>(busy(path));
    std::error_code unknown;
    const bool is_made = std::filesystem::exists(path + "/CURRENT", unknown);
    if (is_made) HF_CHECK(check_format(path));
    HF_CHECK(require_files(path));
    if (!is_made) return std::unexpected<Error>(none_yet(path));
    HF_CHECK(ends_of(path, shared.drop_damaged_tail));
    return {};
  }
  std::error_code failed;
  std::filesystem::create_directories(path, failed);
  if (!failed) std::filesystem::permissions(path, std::filesystem::perms::owner_all, failed);
  if (failed) {
    return fail(Code::unavailable, "storage.directory", path,
                "the directory cannot be created or made private (" + failed.message() +
                    "); give the server's user write access, or set data: in holdfast.yaml to another location");
  }
  HF_CHECK(check_format(path));
  // Not while another process writes them; one that begins to before the database is opened has the lock then.
  rocksdb::FileLock* lock = nullptr;
  const rocksdb::Status locked = rocksdb::Env::Default()->LockFile(path + "/LOCK", &lock);
  if (!locked.ok()) return std::unexpected<Error>(open_error(locked, path));
  Result<void> ended = require_files(path);
  if (ended) ended = end_logs(path, shared.drop_damaged_tail);
  const rocksdb::Status unlocked = rocksdb::Env::Default()->UnlockFile(lock);
  if (ended && !unlocked.ok()) return std::unexpected<Error>(error(unlocked, path));
  return ended;
}

Result<std::unique_ptr<RocksInstance>> RocksInstance::open(const std::string& path, const RocksShared& shared,
                                                           const std::vector<FamilySpec>& families) {
  rocksdb::DBOptions options = database_options(shared);
  if (families.front().kind == FamilyKind::blobs) write_in_steps(options, path);
  // A page of records needs one small item from each of many blocks, so items fit a cache far better than blocks do.
  // A read-only database reports an item that it finds in this cache as absent.
  if (families.front().kind == FamilyKind::items && !shared.read_only) options.row_cache = shared.cache;
  // One compaction thread would limit the rate of events on a large machine (docs/reference/performance.md).
  if (options.row_cache) options.max_subcompactions = std::max(1u, std::thread::hardware_concurrency() / 3);
  const auto all = describe(families, shared);
  const auto descriptors = without_missing(all, families, options, path);
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* db = nullptr;
  const rocksdb::Status status = shared.read_only
                                     ? rocksdb::DB::OpenForReadOnly(options, path, descriptors, &handles, &db)
                                     : rocksdb::DB::Open(options, path, descriptors, &handles, &db);
  // The families come last, and before anything is written.
  if (shared.read_only && status.IsInvalidArgument()) return std::unexpected<Error>(none_yet(path));
  if (!status.ok()) return std::unexpected<Error>(open_error(status, path));
  std::unique_ptr<RocksInstance> out(new RocksInstance(path, db, all));
  for (rocksdb::ColumnFamilyHandle* handle : handles) {
    const auto described = std::ranges::find(all, handle->GetName(), &rocksdb::ColumnFamilyDescriptor::name);
    out->families_[static_cast<std::size_t>(described - all.begin())] = handle;
  }
  if (!shared.read_only) delete_empty_logs(path);
  return out;
}

std::vector<rocksdb::ColumnFamilyHandle*> RocksInstance::present_families() const {
  std::vector<rocksdb::ColumnFamilyHandle*> out(families_.begin(), families_.end());
  std::erase(out, nullptr);
  return out;
}

Result<void> RocksInstance::add_missing_families() {
  for (std::size_t i = 0; i < families_.size(); ++i) {
    if (families_[i] != nullptr) continue;
    rocksdb::ColumnFamilyHandle* created = nullptr;
    const rocksdb::Status status = db_->CreateColumnFamily(descriptors_[i].options, descriptors_[i].name, &created);
    // The family exists even if only the options file could not be written.
    if (created != nullptr) families_[i] = created;
    if (!status.ok()) return std::unexpected<Error>(error(status));
  }
  return {};
}

RocksInstance::~RocksInstance() {
  for (rocksdb::ColumnFamilyHandle* family : present_families()) db_->DestroyColumnFamilyHandle(family);
  db_->Close();  // what was acknowledged is synced already, so there is nothing left to fail
}

Result<std::optional<Bytes>> RocksInstance::get(std::size_t family, ByteView key) const {
  if (families_[family] == nullptr) return std::optional<Bytes>();
  rocksdb::PinnableSlice value;
  rocksdb::ReadOptions options;
  options.fill_cache = !BulkRead::is_active();
  const rocksdb::Status status = db_->Get(options, families_[family], slice(key), &value);
  if (status.IsNotFound()) return std::optional<Bytes>();
  if (!status.ok()) return std::unexpected<Error>(error(status));
  return std::optional<Bytes>(Bytes(value.data(), value.size()));
}

std::vector<Result<std::optional<Bytes>>> RocksInstance::get_many(std::size_t family,
                                                                  const std::vector<Bytes>& keys) const {
  std::vector<Result<std::optional<Bytes>>> out(keys.size());
  if (families_[family] == nullptr || keys.empty()) return out;
  const std::vector<rocksdb::Slice> slices(keys.begin(), keys.end());
  std::vector<rocksdb::PinnableSlice> values(keys.size());
  std::vector<rocksdb::Status> statuses(keys.size());
  db_->MultiGet(rocksdb::ReadOptions(), families_[family], keys.size(), slices.data(), values.data(), statuses.data());
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (statuses[i].ok()) {
      out[i]->emplace(values[i].data(), values[i].size());
    } else if (!statuses[i].IsNotFound()) {
      out[i] = get(family, keys[i]);  // One damaged block can fail the keys of other blocks too.
    }
  }
  return out;
}

Result<void> RocksInstance::write(rocksdb::WriteBatch& batch) {
  HF_CHECK(health());
  rocksdb::WriteOptions options;
  options.sync = true;
  rocksdb::Status status = batch.PutLogData(slice(kRecordEnd));
  if (status.ok()) status = db_->Write(options, &batch);
  if (!status.ok()) {
    failed_.set(error(status));
    return std::unexpected<Error>(error(status));
  }
  // Not the number of the database, which one that fails after this may have raised.
  const std::uint64_t last = last_change_of(batch);
  for (std::uint64_t known = changes_; known < last && !changes_.compare_exchange_weak(known, last);) {
  }
  return {};
}

Result<void> RocksInstance::health() const { return failed_.health(path_); }

Result<void> RocksInstance::flush() {
  rocksdb::FlushOptions options;
  options.allow_write_stall = true;
  const rocksdb::Status status = db_->Flush(options, present_families());
  if (!status.ok()) return std::unexpected<Error>(error(status));
  return {};
}

std::vector<std::string> RocksInstance::live_files() const {
  std::vector<std::string> out;
  std::uint64_t manifest_bytes = 0;
  if (!db_->GetLiveFiles(out, &manifest_bytes, false).ok()) return {};
  return out;
}

std::vector<std::pair<std::string, std::uint64_t>> RocksInstance::table_sizes() const {
  std::vector<rocksdb::LiveFileMetaData> tables;
  db_->GetLiveFilesMetaData(&tables);
  std::vector<std::pair<std::string, std::uint64_t>> out;
  for (const auto& table : tables) out.emplace_back(table.name, table.size);
  return out;
}

std::set<std::string> RocksInstance::tables_outside(std::size_t family) const {
  std::vector<rocksdb::LiveFileMetaData> tables;
  db_->GetLiveFilesMetaData(&tables);
  std::set<std::string> out;
  for (const auto& table : tables) {
    if (table.column_family_name != descriptors_[family].name) out.insert(table.relative_filename);
  }
  return out;
}

Result<void> RocksInstance::purge() {
  // The two count, so that a backup that forbids deletions meanwhile goes on forbidding them.
  rocksdb::Status status = db_->DisableFileDeletions();
  if (status.ok()) status = delete_files_again(*db_);
  if (!status.ok()) return std::unexpected<Error>(error(status));
  return {};
}

Result<void> RocksInstance::verify() const {
  const rocksdb::Status status = db_->VerifyChecksum();
  if (!status.ok()) return std::unexpected<Error>(error(status));
  return {};
}

namespace {

/// A checkpoint has what the database has when it lists its files.
class CheckpointSource final : public rocksdb::StackableDB {
 public:
  CheckpointSource(rocksdb::DB* borrowed, const RocksInstance::Around& around)
      : StackableDB(std::shared_ptr<rocksdb::DB>(borrowed, [](rocksdb::DB*) {})), around_(around) {}

  rocksdb::Status GetLiveFilesStorageInfo(const rocksdb::LiveFilesStorageInfoOptions& options,
                                          std::vector<rocksdb::LiveFileStorageInfo>* files) override {
    rocksdb::Status status;
    around_([&] { status = db_->GetLiveFilesStorageInfo(options, files); });
    return status;
  }

 private:
  const RocksInstance::Around& around_;
};

}  // namespace

Result<void> RocksInstance::checkpoint(const std::string& path, const Around& around) {
  CheckpointSource source(db_.get(), around);
  rocksdb::Checkpoint* created = nullptr;
  rocksdb::Status status = rocksdb::Checkpoint::Create(around ? &source : db_.get(), &created);
  const std::unique_ptr<rocksdb::Checkpoint> checkpoint(created);
  if (status.ok()) status = checkpoint->CreateCheckpoint(path);
  if (!status.ok()) return std::unexpected<Error>(error(status, status.IsCorruption() ? path_ : path));
  std::error_code failed;
  std::filesystem::copy_file(path_ + "/" + kFormatFile, path + "/" + kFormatFile, failed);
  if (failed) return std::unexpected<Error>(disk_error(failed.value(), path));
  return {};
}

std::uint64_t RocksInstance::property(const char* name) const {
  std::uint64_t sum = 0;
  for (rocksdb::ColumnFamilyHandle* family : present_families()) {
    std::uint64_t value = 0;
    if (db_->GetIntProperty(family, name, &value)) sum += value;
  }
  return sum;
}

Error RocksInstance::open_error(const rocksdb::Status& status, const std::string& path) {
  const std::string text = status.ToString();
  const bool held = text.find("hile lock file") != text.npos || text.find("lock hold by") != text.npos;
  return held ? busy(path) : error(status, path);
}

Error RocksInstance::error(const rocksdb::Status& status, const std::string& path) {
  const std::string text = status.ToString();  // may quote stored bytes, so it is read but not shown
  if (status.IsCorruption()) {
    std::string file = named_file(text, path).value_or(path);
    // Of a table's footer it says that it is the manifest's, which was found whole before (end_logs).
    if (file.find("MANIFEST-") != file.npos) file = damaged_table(path).value_or(file);
    std::error_code unknown;
    const bool gone = file.ends_with(".sst") && !std::filesystem::exists(file, unknown) && !unknown;
    return gone ? part_missing(file) : damage(file);
  }
  if (status.IsNoSpace()) return disk_error(ENOSPC, path);
  if (status.IsIOError()) return io_error(text, path);
  return {Code::unavailable, "storage.io", path,
          "the storage engine cannot accept this request now, and nothing was acknowledged; try again"};
}

Bytes after_prefix(Bytes prefix) {
  while (!prefix.empty() && static_cast<unsigned char>(prefix.back()) == 0xff) prefix.pop_back();
  if (!prefix.empty()) prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
  return prefix;
}

}  // namespace holdfast::storage
