// What is missing of a store's parts though all their files are there, and what a repair drops.
#include "storage/rocksdb/parts.h"

#include "storage/local/disk.h"
#include "storage/rocksdb/killed_test.h"
#include "storage/rocksdb/wal_end.h"

namespace holdfast::storage {
namespace {

std::filesystem::path log_of(const std::string& part) {
  const auto logs = files(part, ".log");
  EXPECT_EQ(logs.size(), 1u);
  return logs.front();
}

/// Zeros in the place of what was written from a part of its bytes on, as if nothing had been.
void forget(const std::filesystem::path& log, double from) {
  std::string bytes = slurp(log);
  const std::size_t end = bytes.find_last_not_of('\0') + 1;
  const auto begin = static_cast<std::size_t>(static_cast<double>(end) * from);
  std::ofstream(log, std::ios::binary) << bytes.replace(begin, end - begin, end - begin, '\0');
}

TEST(Parts, what_a_log_of_zeros_has_lost_is_missed_if_evidence_followed_it) {
  const Scratch scratch;
  run_and_kill(scratch / "store", 40);
  for (const auto& part : parts_in(scratch / "store")) {
    for (const double from : {0.0, 0.5, 0.9}) {
      std::filesystem::remove_all(scratch / "copy");
      std::filesystem::copy(scratch / "store", scratch / "copy", std::filesystem::copy_options::recursive);
      const std::string copy = scratch / "copy" + part.substr((scratch / "store").size());
      forget(log_of(copy), from);
      for (const bool read_only : {true, false, false}) {
        const auto opened = open_rocksdb(scratch / "copy", {.read_only = read_only});
        ASSERT_TRUE(fails(opened, Code::corrupt, "storage.changes.lost")) << copy << " " << from;
        EXPECT_EQ(opened.error().where, copy);
        EXPECT_TRUE(is_mendable(opened.error()));
      }
      ASSERT_EQ(losses_of(scratch / "copy")->size(), 1u);
      EXPECT_EQ(losses_of(scratch / "copy")->front().where, copy);
      EXPECT_EQ(*must_open(scratch / "copy", {.drop_damaged_tail = true})->get(Shelf::keys, locker(999), "k"),
                std::nullopt);
      must_open(scratch / "copy").reset();
    }
  }
  EXPECT_TRUE(losses_of(scratch / "store")->empty());
}

TEST(Parts, what_a_journal_of_zeros_has_lost_is_missed_if_its_lease_was_written_after_it) {
  const Scratch scratch;
  {
    const auto store = must_open(scratch / "store");
    const auto lease = store->acquire("log", "me", std::chrono::hours(1));
    for (std::uint64_t n = 0; n < 20; ++n) ASSERT_TRUE(store->append("log", n, 1, value_of(n), *lease));
    ASSERT_TRUE(store->release("log", *lease));
  }
  const std::string journals = scratch / "store/log/journals", journal = journals + "/" + files_of(journals).at(0);
  forget(journal, 0.5);
  for (const bool read_only : {true, false, false}) {
    const auto opened = open_rocksdb(scratch / "store", {.read_only = read_only});
    ASSERT_TRUE(fails(opened, Code::corrupt, "storage.changes.lost"));
    EXPECT_EQ(opened.error().where, journals + "/log.*");
    EXPECT_TRUE(is_mendable(opened.error()));
  }
  ASSERT_EQ(losses_of(scratch / "store")->size(), 1u);
  EXPECT_EQ(losses_of(scratch / "store")->front().what, "entries from 10 to 20, which are already lost");
  must_open(scratch / "store", {.drop_damaged_tail = true}).reset();
  EXPECT_EQ(*must_open(scratch / "store")->end("log"), 10u);
}

TEST(Parts, changes_count_what_is_on_disk_before_and_after_a_start) {
  const Scratch scratch;
  std::uint64_t known = 0;
  for (int round = 0; round < 3; ++round) {
    auto parts = open_parts(scratch / "store", {});
    ASSERT_TRUE(parts) << parts.error().text();
    EXPECT_EQ(parts->log->changes(), known);
    rocksdb::WriteBatch batch;
    batch.Put("a", "1");
    batch.Delete("b");
    ASSERT_TRUE(parts->log->write(batch));
    known += 2;
    EXPECT_EQ(parts->log->changes(), known);
    EXPECT_EQ(parts->log->db().GetLatestSequenceNumber(), known) << "as the engine numbers them";
    if (round == 1) {
      ASSERT_TRUE(parts->log->flush());
    }
  }
}

/// Changes both families, as a change of a locker does.
void put(RocksInstance& part, const char* key) {
  rocksdb::WriteBatch batch;
  batch.Put(part.family(0), std::string(32, key[0]), key);
  batch.Put(part.family(1), std::string(16, key[0]), key);
  ASSERT_TRUE(part.write(batch));
}

TEST(Parts, zeros_over_a_log_that_another_follows_are_noticed) {
  const Scratch scratch;
  const std::string store = scratch / "store";
  {
    auto parts = open_parts(store, {});
    ASSERT_TRUE(parts) << parts.error().text();
    RocksInstance& keys = *parts->keys;
    put(keys, "a");
    // One family alone, as when somebody writes while an erasure flushes one after the other: the log stays needed.
    ASSERT_TRUE(keys.db().Flush(rocksdb::FlushOptions(), keys.family(1)).ok());
    put(keys, "b");
  }
  auto logs = files(store + "/keys", ".log");
  ASSERT_EQ(logs.size(), 2u);
  std::sort(logs.begin(), logs.end());
  const std::string whole = slurp(logs[0]);
  ASSERT_NE(whole.find_first_not_of('\0'), whole.npos);
  std::ofstream(logs[0], std::ios::binary) << std::string(whole.size(), '\0');
  for (const bool read_only : {true, false}) {
    const auto opened = open_parts(store, {.read_only = read_only});
    ASSERT_TRUE(fails(opened, Code::corrupt, "storage.corrupt"));
    EXPECT_EQ(opened.error().where, logs[0]);
  }
  EXPECT_EQ(losses_of(store)->size(), 2u) << "it and what follows it";
  std::ofstream(logs[0], std::ios::binary) << whole;
  const auto parts = open_parts(store, {});
  ASSERT_TRUE(parts) << parts.error().text();
  EXPECT_EQ(*parts->keys->get(0, std::string(32, 'a')), "a");
  EXPECT_EQ(*parts->keys->get(0, std::string(32, 'b')), "b");
}

TEST(Parts, zeros_over_the_newest_log_are_noticed_though_a_manifest_counts_its_changes) {
  const Scratch scratch;
  const std::string store = scratch / "store";
  {
    auto parts = open_parts(store, {});
    ASSERT_TRUE(parts) << parts.error().text();
    RocksInstance& records = *parts->records;
    put(records, "a");
    ASSERT_TRUE(records.flush());
    put(records, "b");
    const auto tables = records.live_files();
    ASSERT_TRUE(records.db().CompactFiles(rocksdb::CompactionOptions(), records.family(0), {tables.at(0)}, 6).ok());
  }
  const auto log = log_of(store + "/records");
  const std::string whole = slurp(log);
  std::ofstream(log, std::ios::binary) << std::string(whole.size(), '\0');
  EXPECT_TRUE(fails(open_parts(store, {}), Code::corrupt, "storage.corrupt"));
}

TEST(Parts, what_a_repair_dropped_is_not_missed_by_the_next_start) {
  const Scratch scratch;
  const std::string store = scratch / "store";
  {
    auto parts = open_parts(store, {});
    ASSERT_TRUE(parts) << parts.error().text();
    put(*parts->keys, "a");
    ASSERT_TRUE(parts->keys->db().Flush(rocksdb::FlushOptions(), parts->keys->family(1)).ok());
  }
  const auto log = std::ranges::min(files(store + "/keys", ".log"));
  const std::string zeros(slurp(log).size(), '\0');
  std::ofstream(log, std::ios::binary) << zeros;
  ASSERT_TRUE(fails(open_parts(store, {}), Code::corrupt, "storage.corrupt"));
  // The log is still there afterwards, as when the engine keeps it or the repair is killed.
  ASSERT_TRUE(end_logs(store + "/keys", true));
  const auto parts = open_parts(store, {});
  EXPECT_TRUE(parts) << parts.error().text();
}

TEST(Parts, all_that_a_repair_drops_is_known_before) {
  const Scratch scratch;
  run_and_kill(scratch / "store", 40);
  const std::string store = scratch / "store", journals = store + "/log/journals";
  const auto of_records = log_of(store + "/records"), of_keys = log_of(store + "/keys");
  const std::string journal = journals + "/" + files_of(journals).at(0);
  for (const std::string& file : {of_records.string(), of_keys.string(), journal}) {
    damage(file, slurp(file).find("value 20"));
  }
  const auto losses = losses_of(store);
  ASSERT_TRUE(losses) << losses.error().text();
  std::vector<std::string> where;
  for (const Loss& loss : *losses) where.push_back(loss.where);
  EXPECT_EQ(where, (std::vector<std::string>{of_records, of_keys, journal}));
  EXPECT_NE(losses->at(0).what.find("after byte"), std::string::npos) << losses->at(0).what;
  must_open(store, {.drop_damaged_tail = true}).reset();
  EXPECT_TRUE(losses_of(store)->empty());
}

}  // namespace
}  // namespace holdfast::storage
