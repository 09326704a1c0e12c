#include "storage/rocksdb/table_reader.h"

#include <rocksdb/file_system.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <thread>

#include "storage/local/disk.h"
#include "storage/rocksdb/tables.h"

namespace holdfast::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

constexpr double kBytesPerSecond = 8 << 20;

class SlowFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  SlowFile(std::unique_ptr<rocksdb::FSRandomAccessFile> file, const std::function<bool()>& stopping)
      : FSRandomAccessFileOwnerWrapper(std::move(file)), stopping_(stopping) {}
  IOStatus Read(std::uint64_t at, std::size_t size, const IOOptions& options, rocksdb::Slice* out, char* scratch,
                IODebugContext* debug) const override {
    if (stopping_()) return IOStatus::Aborted();
    std::this_thread::sleep_for(std::chrono::duration<double>(static_cast<double>(size) / kBytesPerSecond));
    return FSRandomAccessFileOwnerWrapper::Read(at, size, options, out, scratch, debug);
  }
  /// Would read without a pause.
  IOStatus Prefetch(std::uint64_t, std::size_t, const IOOptions&, IODebugContext*) override {
    return IOStatus::NotSupported();
  }

 private:
  const std::function<bool()>& stopping_;
};

class SlowFiles final : public rocksdb::FileSystemWrapper {
 public:
  explicit SlowFiles(const std::function<bool()>& stopping)
      : FileSystemWrapper(rocksdb::FileSystem::Default()), stopping_(stopping) {}
  const char* Name() const override { return "holdfast.slow"; }
  IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& options,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* out, IODebugContext* debug) override {
    IOStatus opened = FileSystemWrapper::NewRandomAccessFile(path, options, out, debug);
    if (opened.ok()) *out = std::make_unique<SlowFile>(std::move(*out), stopping_);
    return opened;
  }

 private:
  const std::function<bool()>& stopping_;
};

}  // namespace

Result<std::string> TableReader::read_next(const std::vector<std::string>& tables) {
  if (tables.empty()) return std::string();
  auto next = std::ranges::upper_bound(tables, last_);
  if (next == tables.end()) next = tables.begin();
  last_ = *next;
  if (would_end_the_engine(last_)) return std::unexpected<Error>(damage(last_));
  const auto env = rocksdb::NewCompositeEnv(std::make_shared<SlowFiles>(stopping_));
  rocksdb::BlockBasedTableOptions uncached;
  uncached.no_block_cache = true;
  rocksdb::Options options;
  options.env = env.get();
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(uncached));
  rocksdb::SstFileReader reader(options);
  rocksdb::Status status = reader.Open(last_);
  if (status.ok()) status = reader.VerifyChecksum();
  if (status.IsCorruption()) return std::unexpected<Error>(damage(last_));
  return status.ok() ? last_ : std::string();
}

}  // namespace holdfast::storage
