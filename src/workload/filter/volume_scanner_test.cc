#include "workload/filter/volume_scanner.h"

#include <gtest/gtest.h>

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

VolumeScanner scanned(ByteView archive) {
  VolumeScanner out;
  for (std::size_t at = 0; at < archive.size(); at += 333) out.add(archive.substr(at, 333));
  return out;
}

TEST(VolumeScanner, RecognisesDatabases) {
  EXPECT_EQ(scanned(member("./" + Bytes(700, 'a') + "/global/pg_control", "x")).database(), "PostgreSQL");
  EXPECT_EQ(scanned(member("./a", Bytes(5000, 'x')) + member("./ibdata1")).database(), "MySQL or MariaDB");
  EXPECT_EQ(scanned(member("./mongod.lock")).database(), "MongoDB");
  EXPECT_EQ(scanned(member("./queue/CURRENT", "MANIFEST-000004\n")).database(), "LevelDB or RocksDB");
  EXPECT_EQ(scanned(member("./state.db", "SQLite format 3")).database(), "SQLite");
  EXPECT_EQ(scanned(member("./app", "SQLite format 3") + member("./app-wal")).database(), "SQLite");
}

TEST(VolumeScanner, AcceptsUploadsThatResembleThem) {
  for (const Bytes& each : {member("./7f3a", "SQLite format 3"), member("./Thumbs.db", "x"), member("./my-journal"),
                            member("./upload.tar", member("./a") + member("./ibdata1"))})
    EXPECT_EQ(scanned(each).database(), "");
}

TEST(VolumeScanner, ZerosInAFileAreNotTheEnd) {
  Bytes archive = member("./a", Bytes(4096, '\0'));
  EXPECT_FALSE(scanned(archive).is_complete());
  archive.append(1024, '\0');
  EXPECT_TRUE(scanned(archive).is_complete());
  Bytes size("\x80\0\0\0", 4);
  put_u64(size, 8ULL << 30);
  EXPECT_FALSE(scanned(archive.replace(124, 12, size)).is_complete());
}

}  // namespace
}  // namespace holdfast::workload
