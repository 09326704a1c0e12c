#include "workload/filter/site_health.h"

#include <gtest/gtest.h>

#include <string>

namespace holdfast::workload {
namespace {

using enum SiteHealth::Verdict;

class SiteHealthTest : public ::testing::Test {
 protected:
  void request(int status, const std::string& page, int times = 10) {
    for (int i = 0; i < times; ++i) health.add(status, page, now);
  }
  SiteHealth::Verdict after_a_while() { return health.verdict(now += std::chrono::seconds(11)); }

  SiteHealth health;
  SiteHealth::Moment now = SiteHealth::Moment() + std::chrono::hours(1);
};

TEST_F(SiteHealthTest, OneBrokenPageOnlyRaisesSuspicionHoweverItIsSpelled) {
  for (const char* page : {"/", "/a", "/b", "/search"}) request(200, page);
  EXPECT_EQ(after_a_while(), well);
  for (int i = 0; i < 1000; ++i) request(500, "/search?q=" + std::to_string(i));
  request(500, "/search");
  EXPECT_EQ(after_a_while(), suspect);
  health.acquit();
  EXPECT_EQ(after_a_while(), well);
}

TEST_F(SiteHealthTest, PagesThatWorkedAndNowFailNeedNoConfirmation) {
  for (const char* page : {"/", "/a", "/b", "/c"}) request(200, page);
  EXPECT_EQ(after_a_while(), well);
  request(200, "/");
  for (const char* page : {"/a", "/b", "/c"}) request(502, page);
  EXPECT_EQ(after_a_while(), failing);
  health.acquit();
  EXPECT_EQ(after_a_while(), failing) << "a quiet time changes nothing";
  request(200, "/a");
  EXPECT_EQ(after_a_while(), well);
  EXPECT_EQ(health.errors(), 30U);
}

TEST_F(SiteHealthTest, AFewErrorsDecideNothing) {
  request(500, "/", 9);
  EXPECT_EQ(after_a_while(), well);
  request(404, "/missing", 9);
  EXPECT_EQ(after_a_while(), well);
}

}  // namespace
}  // namespace holdfast::workload
