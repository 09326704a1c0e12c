#include "fetch/mail.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/bytes.h"

namespace holdfast::fetch {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

std::string formatted(const std::string& subject, const std::string& body, const std::string& id = "") {
  return *format_mail({"watch@example.org", {"ada@example.org"}, subject, body, 1'700'000'000'000, id});
}

TEST(Mail, PlainTextStaysReadable) {
  const std::string mail = formatted("Hello", "one\n\ntwo");
  EXPECT_THAT(mail, StartsWith("Date: Tue, 14 Nov 2023 22:13:20 +0000\r\nFrom: watch@example.org\r\n"));
  EXPECT_THAT(mail, HasSubstr("\r\nSubject: Hello\r\n"));
  EXPECT_THAT(mail, EndsWith("7bit\r\n\r\none\r\n\r\ntwo\r\n"));
}

TEST(Mail, TextCannotAddHeadersOrEndTheMessage) {
  EXPECT_THAT(formatted("a\r\nBcc: b@example.org", ""), HasSubstr("Subject: a  Bcc: b@example.org\r\n"));
  EXPECT_THAT(formatted("=?utf-8?q?a?=", ""), HasSubstr("Subject: =?UTF-8?B?" + to_base64("=?utf-8?q?a?=")));
  EXPECT_THAT(formatted("", "a\r.\rb"), EndsWith("base64\r\n\r\n" + to_base64("a\r.\rb\r\n") + "\r\n"));
  EXPECT_THAT(formatted("", std::string(999, 'a')), HasSubstr("base64"));
}

TEST(Mail, ALongSubjectIsSplitBetweenCharacters) {
  EXPECT_THAT(formatted(std::string(38, 'a') + "é", ""), HasSubstr("?=\r\n =?UTF-8?B?" + to_base64("é") + "?=\r\n"));
}

TEST(Mail, ARepeatHasTheSameMessageId) {
  EXPECT_EQ(formatted("a", "b", "1"), formatted("a", "b", "1"));
  EXPECT_NE(formatted("a", "b"), formatted("a", "b"));
}

TEST(Mail, OnlySingleAddressesAreAccepted) {
  for (const char* good : {"o'hara+tag@example.org", "root@localhost", "zoë@bücher.example"}) {
    EXPECT_TRUE(is_mail_address(good)) << good;
  }
  for (const char* bad : {"", "ada", "@b", "a@", "a@b,c@d", "Ada <a@b>", "a@b\r\nDATA", "a..b@c", "a\xff@b"}) {
    EXPECT_EQ(format_mail({"a@b", {bad}, "", ""}).error().slug, "mail.address") << bad;
  }
}

}  // namespace
}  // namespace holdfast::fetch
