#include "mirror/mysql/simple_write.h"

#include <gtest/gtest.h>

namespace holdfast::mirror::mysql {
namespace {

std::string selected(std::string_view sql) {
  const auto write = parse_simple_write(sql);
  return write ? write->table + "|" + write->assignments + "|" + write->select_rows() : "";
}

TEST(SimpleWrite, BecomesASelectOfTheSameRows) {
  EXPECT_EQ(selected("delete from shop.`my users`\nwhere id = $1;"),
            "my users||SELECT shop.`my users`.* FROM shop.`my users` WHERE id = $1");
  EXPECT_EQ(selected("DELETE t FROM posts AS t JOIN users u ON u.id = t.who WHERE u.id IN (SELECT $1 LIMIT 1)"),
            "posts||SELECT t.* FROM posts AS t JOIN users u ON u.id = t.who WHERE u.id IN (SELECT $1 LIMIT 1)");
  EXPECT_EQ(selected("UPDATE users u SET a = ' where ', b = NULL WHERE id = $1 OR boss = $1"),
            "users|a = ' where ', b = NULL|SELECT u.* FROM users u WHERE id = $1 OR boss = $1");
}

TEST(SimpleWrite, IsNothingIfItsRowsAreNotPlain) {
  for (const char* sql :
       {"", "DELETE FROM users", "DELETE u FROM posts t JOIN users u ON true WHERE t.id = $1",
        "DELETE t, u FROM posts t, users u WHERE t.id = $1", "UPDATE posts t, users u SET gone = 1 WHERE t.id = $1",
        "DELETE FROM users WHERE id >= $1 LIMIT 1", "DELETE FROM users WHERE id = $1 -- all",
        "DELETE IGNORE FROM users WHERE $1", "DELETE FROM users USING users, posts WHERE $1",
        "REPLACE users SELECT * FROM old WHERE id = $1", "UPDATE users SET WHERE $1", "DELETE FROM WHERE $1",
        R"(DELETE FROM users WHERE a = '\' AND b = ' OR $1)"})
    EXPECT_EQ(selected(sql), "") << sql;
}

}  // namespace
}  // namespace holdfast::mirror::mysql
