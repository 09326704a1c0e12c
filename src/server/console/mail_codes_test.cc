#include "server/console/mail_codes.h"

#include <gtest/gtest.h>

#include <cctype>

namespace holdfast::server {
namespace {

using namespace std::chrono_literals;

struct MailCodesTest : testing::Test {
  /// The code, or the error's slug.
  std::string request(const std::string& address = "ana", std::string_view browser = "phone") {
    const auto code = codes.issue(address, browser, now);
    if (code) codes.activate(address, *code, {{Caller::Kind::subject, address}, {}, {}});
    return code ? *code : std::string(code.error().slug);
  }
  /// The person, or the error's slug.
  std::string enter(std::string_view code, std::string_view browser = "phone", std::string_view address = "ana") {
    const auto grant = codes.redeem(address, browser, code, now);
    return grant ? grant->caller.name : std::string(grant.error().slug);
  }

  MailCodes codes{20};
  MailCodes::Clock::time_point now;
};

TEST_F(MailCodesTest, ACodeWorksOnceForItsAddressAndBrowser) {
  const std::string first = request(), second = request();
  EXPECT_EQ(enter(first, "laptop"), "sign-in.expired");
  request("ana", "laptop");
  request("ben");
  EXPECT_EQ(enter(first, "laptop"), "sign-in.code");
  EXPECT_EQ(enter(first, "phone", "ben"), "sign-in.code");
  EXPECT_EQ(enter(first), "ana");
  EXPECT_EQ(enter(first), "sign-in.expired");
  EXPECT_EQ(enter(second), "sign-in.expired");
  EXPECT_EQ(enter("wrong", "laptop"), "sign-in.code") << "another browser must not notice the sign-in";
}

TEST_F(MailCodesTest, ACodeLastsFifteenMinutes) {
  const std::string phone = request(), laptop = request("ana", "laptop");
  now += 15min - 1ms;
  EXPECT_EQ(enter(phone), "ana");
  now += 1ms;
  EXPECT_EQ(enter(laptop, "laptop"), "sign-in.expired");
}

TEST_F(MailCodesTest, TheCodeOfAnUnknownAddressIsWrong) {
  EXPECT_EQ(enter(codes.issue("ana", "phone", now).value()), "sign-in.code");
}

TEST_F(MailCodesTest, TypingToleratesCaseSpacesAndLookAlikes) {
  for (int round = 0; round < 100; ++round, now += 1h) {
    std::string typed = "\u00a0";
    for (const char c : request()) typed += {static_cast<char>(c == '0' ? 'o' : c == '1' ? 'l' : std::tolower(c)), ' '};
    EXPECT_EQ(enter(typed), "ana");
  }
}

TEST_F(MailCodesTest, AttemptsCountAcrossResendsAndBrowsers) {
  const std::string code = request();
  request("ana", "laptop");
  now += 14min;
  for (std::size_t i = 0; i < MailCodes::kWrongAttemptsMax; ++i)
    EXPECT_EQ(enter("wrong", i % 2 == 0 ? "phone" : "laptop"), "sign-in.code");
  EXPECT_EQ(enter(code), "sign-in.attempts");
  now += 59min;
  EXPECT_EQ(request(), "sign-in.attempts");
  now += 1min;
  EXPECT_EQ(enter(request()), "ana");
}

TEST_F(MailCodesTest, RequestsAreLimitedAndSoIsMemory) {
  for (std::size_t i = 0; i < MailCodes::kRequestsMax; ++i) EXPECT_EQ(enter(request()), "ana");
  EXPECT_EQ(request(), "sign-in.requests");
  now += 1h;
  int issued = 0;
  for (int minute = 0; minute < 600; ++minute, now += 1min) {
    issued += request(std::to_string(minute)) != "sign-in.busy";
    EXPECT_LE(codes.addresses(), 40U);
  }
  EXPECT_EQ(issued, 200);
}

}  // namespace
}  // namespace holdfast::server
