#include <gtest/gtest.h>

#include "base/process.h"
#include "workload/filter/settling.h"
#include "workload/filter/tar_reader.h"

namespace holdfast::workload {
namespace {

Bytes member(const std::string& name, Bytes content = {}, char type = '0') {
  Bytes header = name.substr(0, 100);
  header.resize(512);
  for (std::size_t at = 134, size = content.size(); at >= 124; --at, size /= 8) header[at] = "01234567"[size % 8];
  header[156] = type;
  content.resize((content.size() + 511) / 512 * 512);
  return (name.size() > 100 ? member("././@LongLink", name + '\0', 'L') : "") + header + content;
}

struct Split {
  explicit Split(ByteView archive) {
    TarReader reader([this](const TarMember& each) { return names.push_back(each.name), Result<void>(); },
                     [this](ByteView each) { return bytes += each, Result<void>(); });
    for (std::size_t at = 0; at < archive.size(); at += 333) EXPECT_TRUE(reader.add(archive.substr(at, 333)));
    is_complete = reader.is_complete();
  }
  std::vector<std::string> names;
  Bytes bytes;
  bool is_complete = false;
};

TEST(TarReader, ReadsLongNamesAndLeavesUploadedArchivesAlone) {
  const Bytes name(700, 'a'), members = member(name, "x") + member("./b.tar", member("./c")) + member("./d/", {}, '5');
  const Split split(members + Bytes(2048, '\0'));
  EXPECT_EQ(split.names, (std::vector<std::string>{name, "./b.tar", "./d"}));
  EXPECT_EQ(split.bytes, members);
}

TEST(TarReader, ZerosInAFileAreNotTheEnd) {
  Bytes archive = member("./a", Bytes(4096, '\0'));
  EXPECT_FALSE(Split(archive).is_complete);
  archive.append(1024, '\0');
  EXPECT_TRUE(Split(archive).is_complete);
  Bytes size("\x80\0\0\0", 4);
  put_u64(size, 8ULL << 30);
  EXPECT_FALSE(Split(archive.replace(124, 12, size)).is_complete);
}

struct File {
  std::string name;
  int inode = 2, at = 1, size = 5;
};

Listing listing_at(int time, const std::vector<File>& files) {
  using std::to_string;
  Listing out;
  out.add(to_string(time) + ".000000000" + '\0' + "d 2 1 0 1.0000000000 1.0000000000 ." + '\0');
  for (const File& each : files) {
    out.add("f 1 " + to_string(each.inode) + " " + to_string(each.size));
    for (int i = 0; i < 2; ++i) out.add(" " + to_string(each.at) + ".0000000000");
    out.add(" ./" + each.name + '\0');
  }
  EXPECT_TRUE(out.finish());
  return out;
}

TEST(Listing, ADatabaseCountsOnlyWhileItIsInUse) {
  const std::pair<std::vector<File>, std::string_view> cases[] = {
      {{{"a/global/pg_control"}}, "PostgreSQL"},
      {{{"ibdata1"}}, "MySQL or MariaDB"},
      {{{"mongod.lock"}}, "MongoDB"},
      {{{"queue/CURRENT"}, {"queue/LOCK"}}, "LevelDB or RocksDB"},
      {{{"state.db"}}, "SQLite"},
      {{{"app"}, {"app-wal"}}, "SQLite"},
      {{{"7f3a"}, {"my-journal"}, {"CURRENT"}}, ""}};
  for (const auto& [files, kind] : cases) {
    EXPECT_EQ(find_database(listing_at(10, files), [](const auto&) { return true; }).kind, kind);
    EXPECT_EQ(find_database(listing_at(10, files), [](const auto&) { return false; }).kind, "");
  }
}

TEST(Settling, UploadsVanishedFilesAndLogsAreNormal) {
  Listing first = listing_at(10, {{"cache", 2}, {"log", 3, 1, 50'000}, {"session", 4}});
  first.entries[1].is_unread = true;
  EXPECT_EQ(Settling(first).find_doubt(first,
                                       listing_at(20, {{"log", 3, 15, 60'000}, {"session", 4, 15}, {"upload", 5, 15}})),
            "");
}

TEST(Settling, AMovedFileMustBeSavedUnderOneOfItsNames) {
  Listing first = listing_at(10, {{"ida/photo"}});
  const Listing moved = listing_at(20, {{"voss/photo"}}), missed = listing_at(30, {});
  Settling settling(first);
  EXPECT_EQ(settling.find_doubt(first, moved), "");
  first.entries[1].is_unread = true;
  EXPECT_EQ(settling.find_doubt(first, moved), "./voss/photo");
  for (int i = 0; i < 3; ++i) EXPECT_NE(settling.find_doubt(missed, missed), "");
  EXPECT_EQ(settling.find_doubt(missed, missed), "") << "it was deleted";
  EXPECT_EQ(settling.find_doubt(first, listing_at(20, {{"appended", 2, 15, 9}})), "./appended");
}

TEST(Settling, ARewrittenOrReplacedFileIsInDoubt) {
  const Listing first = listing_at(10, {{"refs/main"}}), during = listing_at(20, {{"refs/main", 3, 21}});
  Settling settling(first);
  EXPECT_EQ(settling.find_doubt(first, listing_at(20, {{"refs/main", 2, 15}})), "./refs/main");
  EXPECT_EQ(settling.find_doubt(first, listing_at(20, {{"refs/main", 3, 15, 9}})), "./refs/main");
  EXPECT_EQ(settling.find_doubt(during, during), "./refs/main");
}

TEST(Moves, AFileAtRestThatHasAnotherPathHasMoved) {
  const Listing before = listing_at(10, {{"a/scan", 2}, {"cache", 3}});
  const auto moved = [&](const std::vector<File>& later) { return find_moved_file({{before, listing_at(20, later)}}); };
  EXPECT_EQ(moved({{"b/scan", 2}, {"cache", 3}}), "./b/scan");
  EXPECT_EQ(moved({{"a/scan", 3}, {"cache", 2}}), "./a/scan") << "two files have changed places";
  EXPECT_EQ(moved({{"a/scan", 2}, {"upload", 3, 15}}), "") << "a new file has got a deleted one's inode";
  EXPECT_EQ(moved({{"a/scan", 2, 15, 9}}), "");
}

TEST(Moves, AMoveToAnotherVolumeIsACopy) {
  const Listing inbox = listing_at(10, {{"scan", 2}}), empty = listing_at(20, {});
  const Listing filed = listing_at(20, {{"2027/scan", 7, 15}});
  EXPECT_EQ(find_moved_file({{inbox, empty}, {empty, filed}}), "./2027/scan");
  EXPECT_TRUE(has_vanished_file({inbox, empty}) && !has_vanished_file({empty, filed}));
}

TEST(TarHeaders, GnuTarAndTheReaderAgreeWithThem) {
  const TarFile file{"./" + std::string(150, 'a'), 04750, 3'000'000, 77, 3, -5};
  const Bytes archive = tar_headers(file) + "abc" + tar_padding(3) + Bytes(kTarEndBytes, '\0');
  EXPECT_EQ(Split(archive).names, std::vector{file.name});
  const std::string listed =
      read_output({{"/bin/tar", "--list", "--verbose", "--utc", "--full-time"}}, archive).value();
  EXPECT_TRUE(listed.starts_with("-rwsr-x--- 3000000/77 ") &&
              listed.ends_with(" 3 1969-12-31 23:59:55 " + file.name + "\n"))
      << listed;
}

TEST(TarReader, ASparseFileWithManyHolesIsOneMember) {
  const TemporaryFolder folder = TemporaryFolder::create(testing::TempDir()).value();
  constexpr const char* kScript = R"sh(cd "$0"; echo >after
for n in $(seq 40); do echo data | dd of=index bs=64K seek=$n conv=notrunc status=none; done
tar --create --format=gnu --sparse index after)sh";
  const Bytes archive = read_output({{"/bin/sh", "-ec", kScript, folder.path()}}, "").value();
  const Split split(archive);
  EXPECT_EQ(split.names, (std::vector<std::string>{"index", "after"}));
  EXPECT_TRUE(split.is_complete && archive.starts_with(split.bytes) && split.bytes.size() < 1U << 20);
}

}  // namespace
}  // namespace holdfast::workload
