#include "base/caller.h"

#include <gtest/gtest.h>

namespace holdfast {
namespace {

constexpr std::string_view kDomain = "shortvideo.example";

TEST(Caller, parties_and_subjects) {
  const auto party = Caller::from_spiffe("spiffe://shortvideo.example/party/app-backend", kDomain);
  ASSERT_TRUE(party);
  EXPECT_EQ(party->kind, Caller::Kind::party);
  EXPECT_EQ(party->name, "app-backend");

  const auto subject = Caller::from_spiffe("spiffe://shortvideo.example/subject/a%2Fb%20%E6%9D%B1@x.org", kDomain);
  ASSERT_TRUE(subject);
  EXPECT_EQ(subject->kind, Caller::Kind::subject);
  EXPECT_EQ(subject->name, "a/b 東@x.org");
}

TEST(Caller, whoever_is_written_is_read_again) {
  const auto written = [](std::string id) { return Caller{Caller::Kind::subject, std::move(id)}.to_spiffe(kDomain); };
  EXPECT_EQ((Caller{Caller::Kind::party, "app-us"}.to_spiffe(kDomain)), "spiffe://shortvideo.example/party/app-us");
  EXPECT_EQ(written("u_1007.x-Y"), "spiffe://shortvideo.example/subject/u_1007.x-Y");
  EXPECT_EQ(written("ana@x.org"), "spiffe://shortvideo.example/subject/base64url/YW5hQHgub3Jn");
  for (const std::string& id : {std::string("a/b 東@x.org"), std::string("."), std::string(".."), std::string("a~b"),
                                std::string("base64url"), std::string("%41"), std::string(512, '/')}) {
    const std::string uri = written(id);
    EXPECT_EQ(uri.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_/",
                                    std::string("spiffe://").size()),
              std::string::npos)
        << uri;
    EXPECT_LE(uri.size(), 2048u);
    const auto read = Caller::from_spiffe(uri, kDomain);
    ASSERT_TRUE(read) << uri;
    EXPECT_EQ(read->kind, Caller::Kind::subject);
    EXPECT_EQ(read->name, id);
  }
}

TEST(Caller, nothing_else) {
  const std::string long_uri = "spiffe://shortvideo.example/party/" + std::string(2048, 'a');
  for (const std::string_view bad :
       std::initializer_list<std::string_view>{"",
                                               "spiffe://",
                                               "spiffe://shortvideo.example",
                                               "spiffe://shortvideo.example/",
                                               "spiffe://shortvideo.example/party",
                                               "spiffe://shortvideo.example/party/",
                                               "spiffe://shortvideo.example/party/a/b",
                                               "SPIFFE://shortvideo.example/party/a",
                                               "spiffe://shortvideo.example/Party/a",
                                               "spiffe://shortvideo.example/overseer/a",
                                               "spiffe://shortvideo.example.evil/party/a",
                                               "spiffe://evil.shortvideo.example/party/a",
                                               "spiffe://shortvideo.example:443/party/a",
                                               "https://shortvideo.example/party/a",
                                               "spiffe://shortvideo.example/party/a?x=1",
                                               "spiffe://shortvideo.example/party/a#x",
                                               "spiffe://shortvideo.example/party/a%",
                                               "spiffe://shortvideo.example/party/a%2",
                                               "spiffe://shortvideo.example/party/a%zz",
                                               "spiffe://shortvideo.example/party/a%00b",
                                               "spiffe://shortvideo.example/party/a%0Ab",
                                               "spiffe://shortvideo.example/party/%ff",
                                               "spiffe://shortvideo.example/party/a b",
                                               "spiffe://shortvideo.example/subject/base64url/",
                                               "spiffe://shortvideo.example/subject/base64url/YQ==",
                                               "spiffe://shortvideo.example/subject/base64url/YR",
                                               "spiffe://shortvideo.example/subject/base64url/_w",
                                               "spiffe://shortvideo.example/subject/base64url/AA",
                                               "spiffe://shortvideo.example/subject/base64url/YQ/b",
                                               "spiffe://shortvideo.example/party/base64url/YQ",
                                               std::string_view(long_uri)}) {
    const auto caller = Caller::from_spiffe(bad, kDomain);
    ASSERT_FALSE(caller) << bad;
    EXPECT_EQ(caller.error().slug, "caller.unknown");
    EXPECT_EQ(caller.error().code, Code::unauthenticated);
  }
}

}  // namespace
}  // namespace holdfast
