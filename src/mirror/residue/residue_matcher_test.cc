#include "mirror/residue/residue_matcher.h"

#include <gtest/gtest.h>

namespace holdfast::mirror {
namespace {

using Texts = std::initializer_list<std::string_view>;

void expect_matches(const std::string& value, Texts with, Texts without) {
  ResidueMatcher matcher({Identifiers{{value}}});
  EXPECT_EQ(matcher.find(value).size(), 1u) << value;
  for (const std::string_view text : with) EXPECT_EQ(matcher.find(text).size(), 1u) << text;
  for (const std::string_view text : without) EXPECT_TRUE(matcher.find(text).empty()) << text;
}

TEST(ResidueMatcher, FindsOnlyWholeAddresses) {
  expect_matches(
      "Ann@x.org",
      {"Write to ANN@X.ORG.", "<ann@x.org>,ann@x.org", "'ann@x.org'", "«ann@x.org»", "请联系ann@x.org谢谢",
       "\377ann@x.org\xc3"},
      {"", "joann@x.org", "jo.ann@x.org", "éann@x.org", "ann@x.org.uk", "ann@x.organic", "ann@x.or", "ann x org"});
}

TEST(ResidueMatcher, ReadsEscapes) {
  expect_matches("ann@x.org",
                 {R"("Hi\nann@x.org")", R"(Hi\\\\nann@x.org)", R"(\u003cann\u0040x.org)", "?to=ann%40x.org&a",
                  "to%3Dann%2540x.org", "ann&#64;x&#x2e;org"},
                 {"joann%40x.org", "broken \\", "broken \\ud83d\\u", "broken %4", "&#;&#x;&#9999999;&"});
  expect_matches("nancy@x.org", {R"(CORP\nancy@x.org)"}, {});
  expect_matches("𠮷田@x.org", {R"(\ud842\udfb7\u7530@x.org)"}, {"田@x.org"});
  expect_matches("zoë@x.org", {"ZOË@x.org", R"(zo\u00cb@x.org)", "zoe\u0308@x.org", "zo%C3%AB%40x.org"}, {"zoe@x.org"});
}

TEST(ResidueMatcher, FindsNumbersInOtherForms) {
  expect_matches(
      "+14155552671",
      {"call (415) 555-2671.", "1-415-555-2671", "415.555.2671x12", "%2B14155552671", "room 7 4155552671 9am"},
      {"94155552671", "41555526710", "0.4155552671", "4155552671ab", "+444155552671", "415,555,2671", "555-2671"});
  expect_matches("+44 (0)20 7946 0958 ext. 3", {"020 7946 0958", "00442079460958", "+44\u00a020\u20117946\u20110958"},
                 {"020 7946 0959"});
  expect_matches("030 / 2312 5001", {"+493023125001", "+49 (0)30 23125001"}, {});
  expect_matches("+353 20 912 3456", {"020-9123456"}, {});
  expect_matches("078-05-1120", {"ssn:078051120"}, {"078-05-1120-4"});
  expect_matches("192.0.2.110", {"from 192.0.2.110:80"}, {"192.0.21.10"});
}

TEST(ResidueMatcher, IgnoresCommonValues) {
  for (const char* value :
       {"", "ann", "N/A", "unknown", "[REDACTED]", "123456", "000-000-0000", "123456789", "xxxxxxxxx", "+", "00"}) {
    EXPECT_FALSE(is_distinctive(value)) << value;
    EXPECT_TRUE(ResidueMatcher({Identifiers{{value}}}).is_empty()) << value;
  }
  for (const char* value : {"a@b.co", "QQ123456C", "555-2671"}) EXPECT_TRUE(is_distinctive(value)) << value;
}

TEST(ResidueMatcher, TellsTenThousandPeopleApart) {
  std::vector<Identifiers> values(10'000);
  for (std::size_t i = 0; i < values.size(); ++i)
    values[i].values = {"user." + std::to_string(i) + "@x.org", "+1415" + std::to_string(5550000 + i)};
  values[3].values.emplace_back("user.9999@x.org");
  ResidueMatcher matcher(values);
  const auto found = matcher.find("user.9999@x.org user.10000@x.org 415-555-0042 user.42@x.org (415) 555-0777");
  std::vector<std::uint32_t> people;
  for (const auto& match : found) people.push_back(match.person);
  EXPECT_EQ(people, (std::vector<std::uint32_t>{3, 42, 777, 9999}));
}

/// One letter for each text: a sure match, a possible one, or none.
std::string matches_of(const Identifiers& person, Texts texts) {
  ResidueMatcher matcher({person});
  std::string out;
  for (const std::string_view text : texts) {
    const auto found = matcher.find(text);
    out += found.empty() ? '-' : found.front().kind == ResidueMatcher::Kind::possible ? '?' : '!';
  }
  return out;
}

TEST(ResidueMatcher, FindsAUserNameInItsUsualSpellings) {
  for (const char* const name : {"Ida Vossberg", "ida_vossberg", "IdaVossberg"}) {
    EXPECT_EQ(matches_of({{}, {name}}, {"About Ida Vossberg.", "User:IDA_VOSSBERG/notes", "@ida.vossberg",
                                        "idavossberg", "?u=Ida%20Vossberg", "ida_vossberg_2", "Frida Vossberg", "Ida"}),
              "!!!!!?--")
        << name;
  }
}

TEST(ResidueMatcher, ANameThatMayBeAWordOrSomebodyElsesIsOnlyPossible) {
  EXPECT_EQ(matches_of({{}, {"mountain"}}, {"Mountain", "on a mountain", "mountains"}), "!?-");
  EXPECT_EQ(matches_of({{}, {"mira"}}, {"mira", "thanks, Mira", "admiral"}), "?\?-");
  EXPECT_EQ(matches_of({{}, {}, {"John Smith"}}, {"John Smith", "John"}), "?-");
  EXPECT_EQ(matches_of({{}, {"ida@example.org"}}, {"to ida@example.org", "frida@example.org"}), "!-");
  for (const char* const name : {"Al", "ida", "admin", "1234", ""}) EXPECT_FALSE(is_searchable_name(name)) << name;
}

}  // namespace
}  // namespace holdfast::mirror
