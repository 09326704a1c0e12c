#include "importer/mysql/binlog_events.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace holdfast::importer::mysql {
namespace {

using Key = std::vector<std::string>;

/// The table is notes (id int, body blob, name varchar(9), PRIMARY KEY (id, name)), with the id 7.
constexpr std::string_view kTableMap =
    "0700000000000100"
    "0473686f7000"
    "056e6f74657300"
    "0303fc0f"
    "03020900"
    "02";

class BinlogEvents : public testing::Test {
 protected:
  BinlogReader::Outcome read(char type, std::string_view hex) {
    return reader.read(std::string(4, '\0') + type + std::string(14, '\0') + from_hex(hex).value_or(""), changes);
  }
  void SetUp() override { ASSERT_TRUE(read(19, kTableMap).is_understood); }

  BinlogReader reader{"shop", {{"notes", {1, 3, {{0, false, true}, {2, false, true}}}}}, false};
  std::vector<RowChange> changes;
};

TEST_F(BinlogEvents, AnInsertGivesKeysAndSkipsOtherColumns) {
  ASSERT_TRUE(read(23,
                   "0700000000000100"
                   "0307"
                   "00feffffff0200ffff0161"
                   "02050000000162")
                  .is_understood);
  ASSERT_EQ(changes.size(), 2U);
  EXPECT_EQ(changes[0].after, (Key{"-2", "a"}));
  EXPECT_EQ(changes[1].after, (Key{"5", "b"}));
  EXPECT_TRUE(changes[1].before.empty());
  EXPECT_TRUE(read(16, "0000000000000000").ends_transaction);
}

TEST_F(BinlogEvents, AMinimalUpdateKeepsTheRestOfItsKey) {
  ASSERT_TRUE(read(31,
                   "07000000000001000200"
                   "030501"
                   "00050000000162"
                   "0006000000")
                  .is_understood);
  ASSERT_EQ(changes.size(), 1U);
  EXPECT_EQ(changes[0].before, (Key{"5", "b"}));
  EXPECT_EQ(changes[0].after, (Key{"6", "b"}));
}

TEST_F(BinlogEvents, WhatItCannotReadIsReported) {
  EXPECT_FALSE(read(25,
                    "0700000000000100"
                    "0307"
                    "020500000002c3a9")
                   .is_understood)
      << "a text outside ASCII";
  EXPECT_FALSE(read(25,
                    "0700000000000100"
                    "0307"
                    "0205000000")
                   .is_understood)
      << "a row that is cut short";
  EXPECT_FALSE(read(25,
                    "0700000000000100"
                    "0407"
                    "02050000000162")
                   .is_understood)
      << "another number of columns";
  EXPECT_FALSE(read(40, "00").is_understood) << "a compressed transaction";
  EXPECT_FALSE(read(2,
                    "00000000000000000000000000"
                    "00"
                    "44524f50")
                   .is_understood)
      << "a statement";
  EXPECT_TRUE(read(25,
                   "0800000000000100"
                   "ff")
                  .is_understood)
      << "another table";
  EXPECT_TRUE(changes.empty());
}

}  // namespace
}  // namespace holdfast::importer::mysql
