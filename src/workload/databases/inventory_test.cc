#include <gtest/gtest.h>

#include "base/plain.h"
#include "workload/databases/dump_readers.h"
#include "workload/databases/mysql.h"
#include "workload/databases/postgres.h"

namespace holdfast::workload {
namespace {

using namespace std::string_literals;

constexpr std::string_view kDump = R"(-- Name: shop; Type: DATABASE; Schema: -; Owner: postgres
\connect shop
SELECT pg_catalog.set_config('search_path', '', false);
-- Name: audit; Type: SCHEMA; Schema: -; Owner: postgres
-- Name: slug(text); Type: FUNCTION; Schema: public; Owner: postgres
--
-- Data for Name: Zoë's notes; Type: TABLE DATA; Schema: public; Owner: postgres
COPY public."Zoë's notes" (body) FROM stdin;
SELECT pg_catalog.set_config('search_path', '', false);
-- Name: trap; Type: DATABASE; Schema: -; Owner: postgres

\.
-- Data for Name: part; Type: TABLE DATA; Schema: audit; Owner: postgres
-- load via partition root audit.events
COPY audit.events (id) FROM stdin;
\.
)";

TEST(PostgresDumpReader, CountsRowsAndChangesNoneHoweverTheDumpIsCut) {
  for (const std::size_t step : {1U, 7U, 4096U}) {
    PostgresDumpReader reader;
    Bytes adapted;
    for (std::size_t at = 0; at < kDump.size(); at += step) reader.add(kDump.substr(at, step), &adapted);
    EXPECT_EQ(reader.tables(), (Tables{{"shop", {{"public.Zoë's notes", 3}, {"audit.part", 0}}}}));
    EXPECT_EQ(reader.counted_tables().at("shop").size(), 1U);
    const std::size_t before = kDump.find("--\n-- Data"), added = adapted.size() - kDump.size();
    EXPECT_TRUE(adapted.substr(before).starts_with("SELECT pg_catalog.set_config('search_path', concat_ws"));
    EXPECT_EQ(adapted.erase(before, added), kDump);
  }
}

TEST(PostgresDumpReader, ALongRowIsOneRow) {
  PostgresDumpReader reader;
  reader.add(kDump.substr(0, kDump.find("stdin;\n") + 7));
  for (const Bytes& part : {Bytes(300'000, 'x'), "\\.\n"s, "\\.\n"s}) reader.add(part);
  EXPECT_EQ(reader.tables().at("shop").at("public.Zoë's notes"), 1U);
}

TEST(PostgresOwner, IsTheNewestServerThatListensOnTcp) {
  const auto file = [](const char* start, const char* address) {
    return "\0007\n/data\n"s + start + "\n5433\n/run\n" + address + "\n  91  4\nready\n";
  };
  EXPECT_EQ(parse_postgres_owner(file("200", "*") + file("100", "*")).value_or(PostgresOwner()).identity,
            "7 200 5433 91");
  EXPECT_FALSE(parse_postgres_owner(file("200", "")));
  EXPECT_FALSE(parse_postgres_owner(file("200; reboot", "*")));
  EXPECT_FALSE(parse_postgres_owner("\0007\n/data\n200\n"s));
}

TEST(PostgresInventory, NeedsItsLastLineAndHoldsNoTemplate) {
  const std::string lines =
      "S 0 7411\nC 0 closed\nD 5 postgres\nD 16384 my shop\nT 9 public.a b\nD 0 new\nT 8 public.c\n";
  EXPECT_FALSE(parse_listed_server(kPostgresWord, lines));
  const ListedServer parsed = parse_listed_server(kPostgresWord, lines + "E 0 \n").value_or(ListedServer());
  EXPECT_EQ(parsed.server.tables,
            (Tables{{"postgres", {}}, {"my shop", {{"public.a b", 9}}}, {"new", {{"public.c", 8}}}}));
  EXPECT_EQ(parsed.server.closed, std::set<std::string>{"closed"});
  EXPECT_EQ(parsed.used, std::vector<std::string>{"16384"});
}

TEST(Tables, DifferencesAreNamed) {
  const Tables saved{{"empty", {}}, {"shop", {{"users", 2}, {"dropped", 0}}}};
  const Tables restored{{"shop", {{"users", 1}}}};
  EXPECT_EQ(find_missing_table(saved, restored), "empty");
  EXPECT_EQ(find_missing_table({*saved.rbegin()}, restored), "shop: dropped");
  EXPECT_EQ(find_missing_table(common_tables(saved, restored), restored), "");
  EXPECT_EQ(find_other_count(saved, restored), "shop: users has 1 rows, but its dump has 2");
}

TEST(MysqlFiles, ShowTheAppsTablesAndThoseWithoutTransactions) {
  std::string printed;
  for (const char* path : {"ibdata1", "aria_log.00000001", "mysql/user.MAD", "shop/orders.frm", "shop/orders.MYD",
                           "shop/log#P#p0.ibd", "shop/FTS_0001_CONFIG.ibd", "shop/#sql-1.frm"})
    printed += "1:2.5 ./data/"s + path + '\0';
  const MysqlFiles files = parse_mysql_files(printed).value_or(MysqlFiles());
  EXPECT_EQ(files.server.tables, (Tables{{"shop", {{"log", 0}, {"orders", 0}}}}));
  EXPECT_EQ(files.unversioned.size(), 1U);
  EXPECT_EQ(parse_mysql_files(printed + "0:1 ./data/shop/cart.MAD\0"s).value_or(MysqlFiles()).unversioned.size(), 3U);
  EXPECT_FALSE(parse_mysql_files("1:2.5 ./shop/orders.frm\0"s));
}

TEST(SavedMysqlReader, CountsRowsOfBothServersHoweverTheDumpIsCut) {
  constexpr std::string_view kSaved = R"(-- Holdfast: MySQL 1 unlocked
USE `my``shop`;
CREATE TABLE `Zoë's\` (
INSERT INTO `Zoë's\` VALUES (1,'a\'),(;'),(2,_binary '\\');
INSERT INTO `Zoë's\` (`a`, `b`) VALUES
(3,NULL),
(4,'it''s');
DELIMITER ;;
INSERT INTO `log` VALUES (1);
CREATE TABLE `trap` (n int);
DELIMITER ;
CREATE TABLE `empty` (
USE `other`;
)";
  for (const std::size_t step : {1U, 7U, 4096U}) {
    SavedMysqlReader reader(true);
    for (std::size_t at = 0; at < kSaved.size(); at += step) reader.add(kSaved.substr(at, step));
    EXPECT_EQ(reader.tables(), (Tables{{"my`shop", {{to_plain("Zoë's\\"), 4}, {"empty", 0}}}, {"other", {}}}));
    EXPECT_TRUE(reader.is_unlocked());
  }
}

template <typename Reader>
DumpedValues values_of(std::string_view dump, std::size_t step = 4096) {
  Reader reader(true);
  for (std::size_t at = 0; at < dump.size(); at += step) reader.add(dump.substr(at, step));
  return reader.values();
}

TEST(DumpedValues, OfPostgresDependOnEachByteButNotOnOrderOrCuts) {
  const std::string start(kDump.substr(0, kDump.find("stdin;\n") + 7)), large(600'000, 'x');
  const auto saved = values_of<PostgresDumpReader>(start + "1\ta\n2\t" + large + "b\n\\.\n");
  const auto compared = [&](const std::string& dump) {
    return compare_values(saved, values_of<PostgresDumpReader>(dump + "\\.\n", 70'001));
  };
  const ValueComparison reordered = compared(start + "2\t" + large + "b\n1\ta\n");
  EXPECT_EQ(reordered.different + reordered.uncompared, "");
  EXPECT_EQ(compared(start + "1\ta\n2\t" + large + "c\n").different, "shop: public.Zoë's notes");
  const ValueComparison upgraded = compared("-- Dumped from database version 18.0\n" + start + "1\tA\n");
  EXPECT_TRUE(upgraded.different.empty() && !upgraded.uncompared.empty());
}

TEST(DumpedValues, OfMysqlAreUnknownIfRoundedOrComputed) {
  const auto compared = [](const std::string& column, const std::string& between, const std::string& rows) {
    const std::string start = "USE `shop`;\nCREATE TABLE `t` (\n  `n` " + column + "\n);\n" + between;
    const ValueComparison found =
        compare_values(values_of<SavedMysqlReader>(start + "INSERT INTO `t` VALUES (1,'a\n)'),(2,'b');\n"),
                       values_of<SavedMysqlReader>(start + "INSERT INTO `t` VALUES\n" + rows + ";\n", 3));
    return !found.different.empty() ? "different"s : found.uncompared.empty() ? "equal" : "unknown";
  };
  const std::string same = "(2,'b');\nINSERT INTO `t` VALUES (1,'a\n)')", other = "(2,'a\n)'),(1,'b')";
  EXPECT_EQ(compared("int", "", same), "equal");
  EXPECT_EQ(compared("int", "", other), "different");
  EXPECT_EQ(compared("float(8,2)", "", same), "equal");
  EXPECT_EQ(compared("float", "", same), "unknown");
  EXPECT_EQ(compared("float", "-- Holdfast: exact rows of `t`\n", same), "equal");
  EXPECT_EQ(compared("int GENERATED ALWAYS AS (rand()) VIRTUAL", "", other), "unknown");
}

TEST(MysqlDumpReader, OnlyCommentsMayDiffer) {
  const auto digest = [](const std::string& row, const std::string& time) {
    MysqlDumpReader reader;
    reader.add("CREATE TABLE `orders` (id int);\nINSERT INTO `orders` VALUES (" + row + ");\n-- Dump completed on " +
               time + "\n");
    EXPECT_TRUE(reader.has_begun() && reader.tables().contains("orders"));
    return reader.digest();
  };
  EXPECT_EQ(digest("1", "Monday"), digest("1", "Tuesday"));
  EXPECT_NE(digest("1", "Monday"), digest("2", "Monday"));
}

}  // namespace
}  // namespace holdfast::workload
