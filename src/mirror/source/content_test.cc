#include "mirror/source/content.h"

#include <gmock/gmock.h>

namespace holdfast::mirror {
namespace {

bool keeps(const std::vector<FieldValue>& values) {
  CollectionMapping mapped;
  mapped.fillers = assigned_texts("UPDATE posts SET body = 'n''est plus', title = 'x-' || id WHERE kind = 'diary'");
  return has_content(mapped, "17", values);
}

TEST(Content, OnlyEmptyTextsAndFillersAreBlank) {
  const agreement::Field body{"body", agreement::FieldType::text, "user.content"};
  for (const char* const text : {"", " ", "{}", "[deleted]", "This post was removed.", "n'est plus", "x-17"})
    EXPECT_FALSE(keeps({{&body, text}})) << text;
  for (const char* const text : {"diary", "17", "[deleted] My passport", "I had a kidney removed", "a post", "护照"})
    EXPECT_TRUE(keeps({{&body, text}})) << text;
}

TEST(Content, LabelsAndNumbersCountOnlyWithoutTextsOrIfSensitive) {
  using agreement::FieldType;
  const agreement::Field body{"body", FieldType::text, "user"}, status{"status", FieldType::text, "user"},
      stars{"stars", FieldType::integer, "user"}, latitude{"latitude", FieldType::float_, "user.location.precise"};
  EXPECT_FALSE(keeps({{&body, ""}, {&status, "open"}, {&stars, "4"}}));
  EXPECT_TRUE(keeps({{&body, ""}, {&status, "off sick today"}}));
  EXPECT_TRUE(keeps({{&body, ""}, {&latitude, "52.5"}}));
  EXPECT_TRUE(keeps({{&stars, "4"}}));
}

TEST(Content, AnotherTablesIdIsNoKeyOfItsOwn) {
  CollectionMapping mapped;
  mapped.key = "t.post_id";
  mapped.table = "public.posts";
  EXPECT_TRUE(has_own_key(mapped));
  mapped.table = "public.post_likes";
  EXPECT_FALSE(has_own_key(mapped));
}

}  // namespace
}  // namespace holdfast::mirror
