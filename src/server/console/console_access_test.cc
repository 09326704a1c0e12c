#include "server/console/console_access.h"

#include <gtest/gtest.h>

namespace holdfast::server {
namespace {

using std::chrono::minutes;
const Grant::Clock::time_point kNow = Grant::Clock::time_point() + std::chrono::hours(1000);

Grant grant(std::string subject, minutes lasts) {
  return {{Caller::Kind::subject, std::move(subject)}, {}, kNow + lasts};
}

TEST(Tokens, StandForOneForAWhile) {
  Tokens tokens(10, 3);
  const std::string token = *tokens.issue(grant("ana", minutes(30)), kNow);
  EXPECT_GE(token.size(), 43u);
  EXPECT_EQ(tokens.find(token, kNow)->caller.name, "ana");
  EXPECT_FALSE(tokens.find(token + "x", kNow));
  EXPECT_FALSE(tokens.find("", kNow));
  EXPECT_TRUE(tokens.find(token, kNow + minutes(29)));
  EXPECT_FALSE(tokens.find(token, kNow + minutes(30)));
  EXPECT_EQ(tokens.size(kNow + minutes(30)), 0u) << "what has ended is swept";
}

TEST(Tokens, AreTakenOnce) {
  Tokens tokens(10, 3);
  const std::string token = *tokens.issue(grant("ana", minutes(10)), kNow);
  EXPECT_TRUE(tokens.take(token, kNow));
  EXPECT_FALSE(tokens.take(token, kNow));
  EXPECT_FALSE(tokens.find(token, kNow));
}

TEST(Tokens, AreBoundedForEachAndForAll) {
  Tokens tokens(4, 2);
  const std::string first = *tokens.issue(grant("ana", minutes(1)), kNow);
  const std::string second = *tokens.issue(grant("ana", minutes(2)), kNow);
  EXPECT_TRUE(tokens.issue(grant("ana", minutes(3)), kNow));
  EXPECT_FALSE(tokens.find(first, kNow)) << "the one that ends first gives way";
  EXPECT_TRUE(tokens.find(second, kNow));
  EXPECT_TRUE(tokens.issue(grant("ben", minutes(9)), kNow));
  EXPECT_TRUE(tokens.issue(grant("cem", minutes(9)), kNow));
  EXPECT_EQ(tokens.issue(grant("dan", minutes(9)), kNow).error().slug, "session.full");
  EXPECT_TRUE(tokens.issue(grant("ana", minutes(9)), kNow)) << "who has some may have another instead";
  EXPECT_TRUE(tokens.issue(grant("dan", minutes(9)), kNow + minutes(4))) << "and others once some have ended";
}

TEST(ConsoleAccess, KnowsItsOwnChallengesAndTakesThemOnce) {
  ConsoleConfig config;
  config.listen = {"127.0.0.1", 0};
  ConsoleAccess access(config), other(config);
  access.listens_at(8490);
  EXPECT_EQ(access.url, "http://127.0.0.1:8490/");
  EXPECT_EQ(access.cookie, "holdfast-8490");
  const std::string text = access.challenge("treasury", "example.org/log");
  EXPECT_EQ(access.party_of(text).value_or(""), "treasury");
  std::string changed = text;
  changed.replace(changed.find("treasury"), 8, "oracle00");
  for (const std::string& wrong :
       {changed, text + "\n", text.substr(0, text.size() - 1), std::string("mac: "), std::string()}) {
    EXPECT_FALSE(access.party_of(wrong)) << wrong;
  }
  EXPECT_FALSE(other.party_of(text)) << "a restart ends all";
  EXPECT_TRUE(access.spend(text));
  EXPECT_EQ(access.spend(text).error().slug, "session.challenge");
}

TEST(ConsoleAccess, HasACookieForHttpsAloneWherePeopleComeByIt) {
  ConsoleConfig config;
  config.listen = {"127.0.0.1", 0};
  config.url = "https://console.example/";
  ConsoleAccess access(config);
  access.listens_at(8490);
  EXPECT_EQ(access.cookie, "__Host-holdfast");
  EXPECT_TRUE(access.secure);
}

}  // namespace
}  // namespace holdfast::server
