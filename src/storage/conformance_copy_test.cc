// A store that comes from another engine, and goes to another one.
#include "base/secret.h"
#include "storage/conformance_test.h"
#include "storage/copy.h"
#include "storage/file_store.h"
#include "storage/memory.h"
#include "storage/movable.h"
#include "storage/snapshot.h"

namespace holdfast::storage {

TEST_P(Conformance, lockers_are_listed_with_their_versions) {
  ASSERT_TRUE(apply(put(id(1), "k", "1")));
  ASSERT_TRUE(apply(put(id(1), "k", "2")));
  ASSERT_TRUE(apply(put(id(2), "k", "1")));
  ASSERT_TRUE(apply(put(id(3), "k", "1")));
  ASSERT_TRUE(store_->remove(Shelf::records, id(3)));
  EXPECT_EQ(*movable(*store_).list_versions(Shelf::records, std::nullopt, 9),
            (std::vector<ListedLocker>{{id(1), 2}, {id(2), 1}}));
  EXPECT_EQ(*movable(*store_).list_versions(Shelf::records, id(1), 9), (std::vector<ListedLocker>{{id(2), 1}}));
}

TEST_P(Conformance, a_snapshot_has_each_lockers_hot_items_after_its_others) {
  ASSERT_TRUE(apply({Shelf::records, id(1), 0, {{hot("k"), "b"}, {"k", "a"}}, {}}));
  ASSERT_TRUE(apply(put(id(2), hot("k"), "removed")) && store_->remove(Shelf::records, id(2)));
  ASSERT_TRUE(apply(put(id(3), hot("k"), "c")) && apply(put(id(4), "k", "d")));
  Bytes seen;
  const Snapshot::Visitor visitor{[&](const ListedLocker&) { return seen += '|', Result<void>(); },
                                  [&](ByteView, ByteView value) { return seen += value, Result<void>(); }};
  ASSERT_TRUE(movable(*store_).read_snapshot([&](Snapshot& all) { return all.walk(Shelf::records, visitor); }));
  EXPECT_EQ(seen, "|ab|c|d");
}

TEST_P(Conformance, a_locker_from_elsewhere_keeps_its_version_and_goes_on_from_it) {
  for (const Shelf shelf : {Shelf::records, Shelf::keys}) {
    const auto place = [this](const LockerChange& change) { return movable(*store_).place({&change, 1})[0].value(); };
    EXPECT_EQ(place(put(id(1), "a", "1", 0, shelf)), 0u);
    EXPECT_EQ(version(id(1), shelf), 0u) << "not whole yet";
    EXPECT_EQ(place(put(id(1), "b", "2", 41, shelf)), 41u);
    EXPECT_EQ(place({shelf, id(2), 7, {}, {}}), 7u);
  }
  reopen();
  for (const Shelf shelf : {Shelf::records, Shelf::keys}) {
    EXPECT_EQ(*movable(*store_).list_versions(shelf, std::nullopt, 9),
              (std::vector<ListedLocker>{{id(1), 41}, {id(2), 7}}));
    EXPECT_EQ(get(id(1), "a", shelf), "1");
    EXPECT_TRUE(fails(apply(put(id(1), "c", "3", 40, shelf)), Code::conflict, "storage.version.conflict"));
    EXPECT_EQ(apply(put(id(1), "c", "3", 41, shelf)).value(), 42u);
    EXPECT_EQ(apply(put(id(2), "c", "3", 7, shelf)).value(), 8u);
  }
}

TEST_P(Conformance, a_journal_begins_where_it_was_trimmed_elsewhere) {
  const auto token = lease("log/a");
  EXPECT_TRUE(fails(movable(*store_).begin_at("log/a", 300, token + 1), Code::conflict, "storage.lease.lost"));
  ASSERT_TRUE(movable(*store_).begin_at("log/a", 300, token));
  EXPECT_TRUE(movable(*store_).begin_at("log/a", 300, token)) << "again is fine";
  EXPECT_TRUE(fails(movable(*store_).begin_at("log/a", 301, token), Code::conflict, "storage.journal.position"));
  EXPECT_EQ(*store_->end("log/a"), 300u);
  reopen();
  EXPECT_EQ(*store_->end("log/a"), 300u);
  EXPECT_TRUE(read("log/a", 0).empty());
  const auto next = lease("log/a");
  EXPECT_TRUE(fails(store_->append("log/a", 0, 1, "a", next), Code::conflict, "storage.journal.position"));
  ASSERT_TRUE(store_->append("log/a", 300, 2, "ab", next));
  EXPECT_TRUE(fails(movable(*store_).begin_at("log/a", 300, next), Code::conflict, "storage.journal.position"));
  reopen();
  EXPECT_EQ(read("log/a", 0), (std::vector<Read>{{300, 2, "ab"}}));
  EXPECT_EQ(*store_->end("log/a"), 302u);
}

TEST_P(Conformance, files_are_synced_in_batches) {
  ASSERT_TRUE(store_->files().sync_all({}));
  const std::vector<StoredFileId> batch{StoredFileId{id(1).bytes}, StoredFileId{id(2).bytes}};
  for (const StoredFileId& each : batch) ASSERT_TRUE(store_->files().create(each, 4) && store_->files().write(each, 0, "data"));
  ASSERT_TRUE(store_->files().sync_all(batch));
  reopen();
  EXPECT_EQ(*store_->files().list(std::nullopt, 9), (std::vector<ListedFile>{{batch[0], 4}, {batch[1], 4}}));
}

TEST_P(Conformance, files_are_written_in_parts_copied_and_removed) {
  const StoredFileId large{id(1).bytes}, empty{id(2).bytes};
  Bytes content = random_bytes((4u << 20) + 100), got;  // It crosses a stripe.
  ASSERT_TRUE(store_->files().create(large, content.size()));
  ASSERT_TRUE(store_->files().create(empty, 0));
  ASSERT_TRUE(store_->files().write(large, 0, Bytes(50, 'x')));
  ASSERT_TRUE(store_->files().write(large, 0, ByteView(content).substr(0, 10)));
  ASSERT_TRUE(store_->files().write(large, 10, ByteView(content).substr(10)));
  ASSERT_TRUE(store_->files().sync(large));
  ASSERT_TRUE(store_->files().sync(empty));
  reopen();
  ASSERT_TRUE(store_->files().read(large, (4u << 20) - 5, 1000, got));
  EXPECT_EQ(got, content.substr((4u << 20) - 5));
  const std::vector<ListedFile> both{{large, content.size()}, {empty, 0}};
  EXPECT_EQ(*store_->files().list(std::nullopt, 9), both);
  EXPECT_EQ(*store_->files().list(std::nullopt, 1), std::vector{both[0]});
  EXPECT_EQ(*store_->files().list(large, 9), std::vector{both[1]});

  const auto target = open_memory();
  const CopyOptions options{.name = "a", .journals = {}};
  const CopySize size = *begin_copy(*store_, *target, options);
  ASSERT_TRUE(target->files().create(large, 0));  // An earlier copy was interrupted here.
  EXPECT_EQ(copy_store(*store_, *target, size, options).value().uploads.count, 2u);
  ASSERT_TRUE(target->files().read(large, 0, content.size() + 1, got));
  EXPECT_TRUE(got == content);

  ASSERT_TRUE(store_->files().remove(large));
  ASSERT_TRUE(store_->files().remove(large));
  ASSERT_TRUE(store_->files().read(large, 0, 10, got));
  EXPECT_EQ(got, "");
  EXPECT_EQ(*store_->files().list(std::nullopt, 9), std::vector{both[1]});
}

TEST_P(Conformance, a_whole_store_comes_and_goes_with_all_that_it_has) {
  const CopyOptions options{.name = "a", .journals = {"log"}};
  const auto source = open_memory();
  std::vector<LockerChange> changes;
  for (std::uint64_t n = 0; n < 600; ++n) {
    changes.push_back(put(id(n * 0x9E3779B97F4A7C15u), "k", "record " + std::to_string(n)));
    if (n % 3 == 0) {
      changes.push_back(put(changes.back().locker, hot("k"), "head " + std::to_string(n)));
      changes.push_back(put(id(n * 0x9E3779B97F4A7C15u), "k", "key " + std::to_string(n), kAnyVersion, Shelf::keys));
    }
  }
  LockerChange large{Shelf::records, id(1), kAnyVersion, {}, {}};
  for (int n = 0; n < 90; ++n) large.puts.push_back({"item " + std::to_string(n), Bytes(100'000, 'v')});
  changes.push_back(large);
  for (const auto& done : source->apply(changes)) ASSERT_TRUE(done);
  const std::vector<Blob> blobs{{"tile/0/x001/234", Bytes(1000, 't')}, {"tile/0/x001", "t"}, {"lived/1", ""}};
  ASSERT_TRUE(source->put_blobs(blobs));
  const auto token = *source->acquire("log", "writer", std::chrono::seconds(10));
  ASSERT_TRUE(movable(*source).begin_at("log", 256, token));
  ASSERT_TRUE(source->append("log", 256, 3, "abc", token));

  const auto size = begin_copy(*source, *store_, options);
  ASSERT_TRUE(size) << size.error().text();
  EXPECT_EQ(size->lockers, 801u);
  EXPECT_EQ(size->blobs, 3u);
  const auto there = copy_store(*source, *store_, *size, options);
  ASSERT_TRUE(there) << there.error().text();
  EXPECT_EQ(there->records.count, 601u);
  EXPECT_EQ(there->keys.count, 200u);
  EXPECT_EQ(there->entries.count, 259u);
  reopen();
  EXPECT_TRUE(require_whole(*store_));
  const auto other = open_memory();
  const auto back = copy_store(*store_, *other, *begin_copy(*store_, *other, options), options);
  ASSERT_TRUE(back) << back.error().text();
  EXPECT_EQ(*back, *there);
  EXPECT_EQ(*other->get(Shelf::records, id(0), hot("k")), "head 0");
}

}  // namespace holdfast::storage
