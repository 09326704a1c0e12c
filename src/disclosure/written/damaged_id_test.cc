#include "disclosure/written/damaged_id.h"

#include <gtest/gtest.h>

#include <set>

#include "base/bytes.h"

namespace holdfast::written {
namespace {

std::string difference(std::string_view given, std::string_view held, bool thorough = true) {
  for (const IdVariant& each : id_variants(given, thorough)) {
    if (each.id == held) return std::string(each.difference);
  }
  return "none";
}

TEST(DamagedId, TheCleanIdIsAVariantOfADamagedOne) {
  for (const char* damaged :
       {"'6400123",     "\u20196400123", "'6400123'",           "\u201C6400123\u201D", "=\"6400123\"",
        " \"6400123\"", "6400123,",      "6400123.0",           "6400123,00",          "6,400,123",
        "6'400'123",    "6,400,123.00",  "\u202D6400123\u202C", "6400\u200B123",       "6 400 123",
        "006400123",    "\"'6400123\",", "- 6400123",           "| 6400123 |",         "6400123 Ida",
        "\uFF16400123"}) {
    EXPECT_NE(difference(damaged, "6400123"), "none") << damaged;
  }
  EXPECT_EQ(difference("u\u20131007", "U-1007"), "letter case");
}

TEST(DamagedId, AnIdInsideOtherTextIsAVariant) {
  for (const char* pasted : {"Ann Lee <ann@x.org>", "ann@x.org<mailto:ann@x.org>", "[ann@x.org](mailto:ann@x.org)",
                             "Ann Lee (ann@x.org)", "id=ann@x.org", "<td>ann@x.org</td>", "bob@x.org/ann@x.org"}) {
    EXPECT_EQ(difference(pasted, "ann@x.org"), "more text around the id") << pasted;
  }
}

TEST(DamagedId, ADamagedIdIsAVariantOfTheCleanOne) {
  EXPECT_EQ(difference("6400123", "'6400123", false), "an apostrophe");
  EXPECT_EQ(difference("6400123", "6400123.0", false), "the format of a number");
  EXPECT_EQ(difference("6400123.0", "0006400123"), "leading zeros");
  EXPECT_EQ(difference("6400123", "0006400123", false), "none");
  const std::string uuid = "550e8400-e29b-41d4-a716-446655440000";
  EXPECT_EQ(difference("{550E8400-E29B-41D4-A716-446655440000}", uuid, false), "letter case");
  EXPECT_EQ(difference("550E8400E29B41D4A716446655440000", uuid), "the hyphens of a UUID");
}

TEST(DamagedId, NotationsEscapesAndCapitalsAreUndone) {
  for (const auto& [listed, held] : {std::pair("o\u2019brien", "o'brien"),
                                     {"o'brien", "o\u2019brien"},
                                     {"e%40x.org", "e@x.org"},
                                     {"auth0%7C40", "auth0|40"},
                                     {"ObjectId(\"abc123\")", "abc123"},
                                     {"UUID('ab-37')", "ab-37"},
                                     {"b'u-14'", "u-14"},
                                     {"**u-15**", "u-15"},
                                     {"u\\_42", "u_42"},
                                     {"ann.lee@x.org", "Ann.Lee@x.org"},
                                     {"ANN.LEE@X.ORG", "Ann.lee@x.org"},
                                     {"ab1", "Ab1"},
                                     {"**\"1\\.0\"**", "00000000000000000001"}}) {
    EXPECT_NE(difference(listed, held), "none") << listed;
  }
  for (const char* id : {"a%FF", "%C3", "%", "%4", "\\", "a\\\u00E9", "****", "UUID()"}) {
    for (const IdVariant& each : id_variants(id, true)) EXPECT_TRUE(is_utf8(each.id) && !each.id.empty()) << id;
  }
}

TEST(DamagedId, OtherIdsAreNoVariants) {
  EXPECT_EQ(difference("6400123", "6400124"), "none");
  EXPECT_EQ(difference("1.2.3", "123"), "none");
  EXPECT_EQ(difference("12.5", "125"), "none");
  EXPECT_EQ(difference("o'brien", "obrien"), "none");
  for (const char* id : {"0", "'", "\"\"", ".", ".0", "'''''''1"}) {
    std::set<std::string> seen{id, ""};
    for (const IdVariant& each : id_variants(id, true)) EXPECT_TRUE(seen.insert(each.id).second) << id;
  }
}

TEST(DamagedId, SomeDamageCannotBeUndone) {
  for (const char* id : {"6.40012E+06", "6,40012E+06", "'6.40012e+06", "1234567890123456768.0", "#REF!", "#N/A",
                         "1-Jan", "s?ren", "s\u00C3\u00B8ren", "CORP\tom"}) {
    EXPECT_TRUE(lossy_damage(id)) << id;
  }
  for (const char* id : {"6400123", "'6400123", "12e45", "s\u00F8ren", "u-1007", "https://id.example/?u=1"}) {
    EXPECT_FALSE(lossy_damage(id)) << id;
  }
}

}  // namespace
}  // namespace holdfast::written
