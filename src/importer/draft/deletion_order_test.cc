#include "importer/draft/deletion_order.h"

#include <gtest/gtest.h>

namespace holdfast::importer::draft {
namespace {

constexpr std::size_t kUsers = 0, kPosts = 1, kLikes = 2, kOthers = 3;
const ForeignKey author_key{{0}, kUsers, {0}};

/// Each table but the users has an author, and a second column for `links`.
std::vector<std::size_t> order_of(const std::vector<std::pair<std::size_t, ForeignKey>>& links,
                                  std::vector<Deletion> deletions) {
  const SourceTable table{.name = "any", .columns = {{.name = "a", .required = true}, {.name = "b", .required = true}}};
  Source source{"test", "mysql:///test", {table, table, table, table}};
  for (const std::size_t at : {kPosts, kLikes, kOthers}) source.tables[at].foreign_keys.push_back(author_key);
  for (const auto& [from, key] : links) source.tables[from].foreign_keys.push_back(key);
  std::vector<std::size_t> out;
  for (const Deletion& each : in_deletion_order(source, std::move(deletions))) out.push_back(each.table);
  return out;
}

TEST(DraftDeletionOrder, DeletesRowsBeforeThoseThatTheyBlockEvenThroughACascade) {
  const std::vector<Deletion> deletions{{kPosts, {author_key}, ""}, {kLikes, {author_key}, ""}, {kUsers, {}, ""}};
  EXPECT_EQ(order_of({}, deletions), (std::vector{kPosts, kLikes, kUsers}));
  EXPECT_EQ(order_of({{kLikes, {{1}, kPosts, {0}}}}, deletions), (std::vector{kLikes, kPosts, kUsers}));
  EXPECT_EQ(order_of({{kLikes, {{1}, kOthers, {0}}}, {kOthers, {{1}, kPosts, {0}, OnDelete::cascade}}}, deletions),
            (std::vector{kLikes, kPosts, kUsers}));
}

TEST(DraftDeletionOrder, KeepsAPathWholeInACycle) {
  const ForeignKey post{{1}, kPosts, {0}};
  EXPECT_EQ(order_of({{kLikes, post}, {kPosts, {{1}, kLikes, {0}}}},
                     {{kPosts, {author_key}, ""}, {kLikes, {post, author_key}, ""}, {kUsers, {}, ""}}),
            (std::vector{kLikes, kPosts, kUsers}));
}

}  // namespace
}  // namespace holdfast::importer::draft
