#include "vault/files/file_segments.h"
#include "vault/files/uploads.h"
#include "vault/index/queries.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/testing.h"

namespace holdfast::vault {
namespace {

class FilesTest : public VaultTest {
 protected:
  Result<void> declare() { return vault->queries().set_schema({{{long_kept(kProfile), {}, {}}}}); }

  /// Takes the steps of the trustee's upload into the field 1.
  Result<void> upload(std::string_view id, ByteView content) {
    FileWriter writer(store->files(), "video/mp4", "a.mp4");
    const StoredFileId file = writer.file().id;
    HF_TRY(const Subject owner, vault->open_or_create(id));
    HF_CHECK(vault->files().save_upload(owner, file, clock.now() + 1000, false, writer.state()));
    HF_CHECK(store->files().create(file, content.size()));
    HF_CHECK(writer.append(content));
    HF_CHECK(writer.finish());
    HF_CHECK(put(id, record_of({{1, writer.file().encode()}})));
    return vault->files().drop_uploads({&file, 1});
  }

  Result<Bytes> content_of(const StoredFile& file, std::uint64_t begin, std::uint64_t end) {
    FileReader reader(store->files(), file);
    Bytes out;
    while (begin + out.size() < end) {
      HF_TRY(const auto parts, reader.read(begin + out.size(), end));
      for (const Bytes& part : parts) out += part;
    }
    return out;
  }

  /// Does what the trustee's threads do after a start, once every upload has expired. Returns the files that are left.
  std::size_t collect() {
    const auto never = [] { return false; };
    EXPECT_TRUE(vault->lifecycle().finish_erasures(vault->lifecycle().unfinished_erasures()));
    vault->queries().maintain_records(never, [](CollectionId, const Subject&) {});
    EXPECT_TRUE(vault->files().visit_uploads([&](const UploadStatus& each) {
      return vault->files().drop_uploads({&each.id, 1});
    }));
    EXPECT_TRUE(vault->files().free_files(never));
    return store->files().list(std::nullopt, 100)->size();
  }

  Result<void> replace_and_erase() {
    HF_CHECK(upload("ann", "second"));
    HF_CHECK(vault->files().free_files([] { return false; }));
    HF_TRY(const Erasure erasure, vault->lifecycle().begin_erasure(subject("bob")));
    HF_CHECK(vault->lifecycle().finish_erasures({&erasure, 1}));
    return vault->files().free_files([] { return false; });
  }

  std::size_t count_readable() {
    std::size_t out = 0;
    for (const char* const id : {"ann", "bob"}) {
      const auto stored = read(id);
      if (!stored) continue;
      const StoredFile file = StoredFile::decode(*stored->record.find(1)).value_or(StoredFile());
      EXPECT_EQ(sha256(content_of(file, 0, file.size_bytes).value_or(Bytes())), file.sha256) << id;
      ++out;
    }
    return out;
  }
};

TEST_F(FilesTest, any_cut_and_resumption_gives_the_same_bytes_and_hash) {
  std::mt19937_64 random(printed_seed());
  for (int round = 0; round < 20; ++round) {
    const Bytes content = random_bytes(1 + random() % (6 * kSegmentBytes));
    auto writer = std::make_unique<FileWriter>(store->files(), "", "");
    for (ByteView rest = content; !rest.empty();) {
      const std::size_t size =
          std::min<std::size_t>(rest.size(), random() % 2 == 0 ? kSegmentBytes : random() % 150'000);
      ASSERT_TRUE(writer->append(rest.substr(0, size)));
      rest.remove_prefix(size);
      const Bytes saved = writer->state();
      ASSERT_TRUE(writer->append(Bytes(std::min<std::size_t>(rest.size(), 70'000), 'x')));  // A crash loses these.
      writer = std::make_unique<FileWriter>(store->files(), saved);
    }
    ASSERT_TRUE(writer->finish());
    EXPECT_EQ(writer->file().sha256, sha256(content));
    const std::size_t begin = random() % content.size(), end = begin + 1 + random() % (content.size() - begin);
    EXPECT_TRUE(content_of(writer->file(), begin, end).value() == content.substr(begin, end - begin));
  }
}

TEST_F(FilesTest, a_crash_at_any_write_neither_loses_nor_leaks_a_file) {
  for (const auto mode : {storage::MemoryFaults::Mode::before, storage::MemoryFaults::Mode::after}) {
    bool is_through = false;
    for (std::uint64_t nth = 1; !is_through; ++nth) {
      ASSERT_TRUE(declare());
      ASSERT_TRUE(upload("ann", "first"));
      ASSERT_TRUE(upload("bob", "other"));
      faults.fail_write(nth, mode, 1000);
      is_through = replace_and_erase().has_value();
      faults.fail_write(1'000'000, mode, 1);
      restart();
      ASSERT_TRUE(declare());
      const std::size_t files = collect();
      EXPECT_EQ(files, count_readable()) << "write " << nth;
    }
  }
}

TEST_F(FilesTest, a_file_is_freed_with_its_record_after_the_agreement_has_dropped_the_field) {
  ASSERT_TRUE(declare());
  ASSERT_TRUE(upload("ann", "first"));
  ASSERT_TRUE(vault->queries().set_schema({}));
  ASSERT_TRUE(put("ann", record_of({{1, *read("ann")->record.find(1)}, {2, "more"}})));
  EXPECT_EQ(collect(), 1u);
  EXPECT_EQ(count_readable(), 1u);
  ASSERT_TRUE(put("ann", record_of({{2, "more"}})));
  EXPECT_EQ(collect(), 0u);
  EXPECT_EQ(vault->files().has_files(), false);
}

}  // namespace
}  // namespace holdfast::vault
