#include "trustee/files/file_set_cache.h"

#include <gtest/gtest.h>
#include <zip.h>

#include "storage/memory.h"

namespace holdfast::trustee {
namespace {

/// An archive of the files "0", "1" and so on, each of which has the text "segment".
Bytes numbered_archive(int count) {
  zip_source_t* const buffer = zip_source_buffer_create(nullptr, 0, 0, nullptr);
  zip_source_keep(buffer);
  zip_t* const archive = zip_open_from_source(buffer, ZIP_TRUNCATE, nullptr);
  for (int i = 0; i < count; ++i) {
    const zip_int64_t added =
        zip_file_add(archive, std::to_string(i).c_str(), zip_source_buffer(archive, "segment", 7, 0), 0);
    zip_set_file_compression(archive, static_cast<zip_uint64_t>(added), ZIP_CM_STORE, 0);
  }
  zip_close(archive);
  Bytes out(2u << 20, '\0');
  zip_source_open(buffer);
  out.resize(static_cast<std::size_t>(zip_source_read(buffer, out.data(), out.size())));
  zip_source_close(buffer);
  zip_source_free(buffer);
  return out;
}

class FileSetCacheTest : public testing::Test {
 protected:
  StoredFile stored(ByteView archive) {
    vault::FileWriter writer(store_->files(), "application/zip", "set.zip");
    HF_ASSERT(store_->files().create(writer.file().id, archive.size()));
    HF_ASSERT(writer.append(archive) && writer.finish());
    return writer.file();
  }

  /// Returns the member's text from `offset` on, or the error's code.
  std::string download(const storage::Store& store, const StoredFile& archive, std::string_view name,
                       std::uint64_t offset = 0) {
    auto set = cache_.acquire(store.files(), archive);
    if (!set) return "not opened";
    const Result<void> selected = (*set)->select(name);
    const auto parts = selected ? (*set)->read(offset, 7) : std::unexpected<Error>(selected.error());
    std::string out = parts ? parts->front() : std::string(parts.error().slug);
    cache_.release(archive.id, *std::move(set), start_);
    return out;
  }

  /// Only an idle set can be acquired from a store that lacks the archive.
  bool is_cached(const StoredFile& archive) { return cache_.acquire(empty_->files(), archive).has_value(); }

  std::unique_ptr<storage::Store> store_ = storage::open_memory(), empty_ = storage::open_memory();
  FileSetCache cache_;
  FileSetCache::Time start_;
};

TEST_F(FileSetCacheTest, AReusedSetReadsAnyMemberFromAnyOffset) {
  const StoredFile archive = stored(numbered_archive(3));
  EXPECT_EQ(download(*store_, archive, "2", 3), "ment");
  EXPECT_EQ(download(*store_, archive, "3"), "file.set.member");
  EXPECT_EQ(download(*store_, archive, "0"), "segment");
  EXPECT_TRUE(is_cached(archive));
  EXPECT_FALSE(is_cached(archive)) << "two downloads must not share a set";
}

TEST_F(FileSetCacheTest, AnIdleSetKeepsNeitherKeyNorContents) {
  StoredFile archive = stored(numbered_archive(1));
  ASSERT_EQ(download(*store_, archive, "0"), "segment");
  archive.key.assign(archive.key.size(), 'x');
  EXPECT_EQ(download(*store_, archive, "0"), "vault.file.damaged");
  EXPECT_FALSE(is_cached(archive)) << "a set whose read failed must not be reused";
}

TEST_F(FileSetCacheTest, IdleSetsExpire) {
  const StoredFile first = stored(numbered_archive(1)), second = stored(numbered_archive(1));
  for (const StoredFile& archive : {first, second}) download(*store_, archive, "0");
  cache_.expire(start_ + FileSetCache::kIdleMax - std::chrono::seconds(1));
  EXPECT_TRUE(is_cached(first));
  cache_.expire(start_ + FileSetCache::kIdleMax);
  EXPECT_FALSE(is_cached(second));
}

TEST_F(FileSetCacheTest, TheOldestSetsAreEvictedAtTheMemoryLimit) {
  const Bytes largest = numbered_archive(10'000);
  std::vector<StoredFile> archives;
  for (int i = 0; i < 8; ++i) ASSERT_EQ(download(*store_, archives.emplace_back(stored(largest)), "9999"), "segment");
  EXPECT_FALSE(is_cached(archives.front()));
  EXPECT_TRUE(is_cached(archives.back()));
}

}  // namespace
}  // namespace holdfast::trustee
