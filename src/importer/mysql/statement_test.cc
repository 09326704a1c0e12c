#include "importer/mysql/statement.h"

#include <gtest/gtest.h>

namespace holdfast::importer::mysql {
namespace {

std::string exact(std::string_view sql, std::string_view id = "7") {
  const auto out = with_exact_id(sql, id, "exact");
  return out ? *out : out.error().what;
}

TEST(MysqlStatement, BindsOnlyOutsideQuotesAndComments) {
  const std::vector<std::string> values{"o'b\\", std::string("a\0$1", 4)};
  EXPECT_EQ(bind_parameters("SELECT $2, '$1\\'$1', \"$1\", `$1`, a$1, $3 -- $1\n, $1 /* $1 */ # $1", values),
            "SELECT 'a\\0$1', '$1\\'$1', \"$1\", `$1`, a$1, $3 -- $1\n, 'o\\'b\\\\' /* $1 */ # $1");
  EXPECT_EQ(bind_parameters("SELECT 'it''s $1', 1--$1", values), "SELECT 'it''s $1', 1--'o\\'b\\\\'");
}

TEST(MysqlStatement, AComparisonKeepsItsIndexAndAlsoComparesBytes) {
  EXPECT_EQ(exact("DELETE t FROM c t WHERE t.`user id`=$1 OR lower(name) = $1;"),
            "DELETE t FROM c t WHERE (t.`user id` = $1 AND CAST(t.`user id` AS CHAR) = $1) OR (lower(name) = $1 AND "
            "CAST(lower(name) AS CHAR) = $1);");
  EXPECT_EQ(exact("UPDATE c SET was = $1, too = $1 WHERE (id = $1)"),
            "UPDATE c SET was = CAST($1 AS CHAR) COLLATE exact, too = CAST($1 AS CHAR) COLLATE exact WHERE ((id = $1 "
            "AND CAST(id AS CHAR) = $1))");
}

TEST(MysqlStatement, OtherUsesGetTheBinaryCollation) {
  for (const std::string use : {"$1 IN (a, b)", "a + b = $1", "a >= $1", "a = $1 || 'x'", "a != $1"}) {
    std::string expected = "DELETE FROM c WHERE " + use;
    expected.replace(expected.find("$1"), 2, "CAST($1 AS CHAR) COLLATE exact");
    EXPECT_EQ(exact("DELETE FROM c WHERE " + use), expected);
  }
}

TEST(MysqlStatement, RefusesWhatCouldHarmOthers) {
  EXPECT_TRUE(exact("CALL erase($1)").starts_with("a rollback may not"));
  EXPECT_TRUE(exact("DELETE FROM c WHERE id = '$1'").starts_with("the statement would affect everybody"));
  EXPECT_TRUE(exact("DELETE FROM c WHERE $1 IN (a, b)", "9007199254740993").starts_with("the id has too many"));
  EXPECT_TRUE(exact("DELETE FROM c WHERE a = $1 OR b = 'u' || $1", "9007199254740993").starts_with("DELETE"));
}

TEST(MysqlStatement, AnIntegerHasOneSpelling) {
  for (const char* const text : {"0", "7", "-7", "18446744073709551615"}) EXPECT_TRUE(is_integer(text)) << text;
  for (const char* const text : {"", "-", "-0", "07", "7 ", "2abc", "1e3", "+7"})
    EXPECT_FALSE(is_integer(text)) << text;
}

}  // namespace
}  // namespace holdfast::importer::mysql
