#include "server/openid/subject.h"

#include <gtest/gtest.h>

namespace holdfast::openid {
namespace {

TEST(SubjectClaim, contact_details_count_only_when_verified) {
  for (const std::string claim : {"email", "phone_number", "https://app.example/email"}) {
    const auto signs_in = [&](const boost::json::value& verified) {
      return subject_in({{claim, "x"}, {claim + "_verified", verified}}, claim).has_value();
    };
    EXPECT_TRUE(signs_in(true) && signs_in("true")) << claim;
    EXPECT_FALSE(signs_in(false) || signs_in("false") || signs_in(1) || signs_in("") || signs_in(nullptr)) << claim;
    EXPECT_FALSE(subject_in({{claim, "x"}, {"sub", "s"}}, claim)) << claim;
  }
  EXPECT_FALSE(subject_in({{"phone_number", "x"}, {"email_verified", true}, {"xms_edov", true}}, "phone_number"));
  EXPECT_FALSE(subject_in({{"email", "x"}, {"email_verified", false}, {"xms_edov", true}}, "email"));
}

TEST(SubjectClaim, claims_that_users_set_or_share_never_count) {
  for (const std::string claim : {"preferred_username", "name", "nickname", "website", "upn", "unique_name", "tid",
                                  "cognito:username", "family_name#ja-Kana-JP", "userName"}) {
    const auto id = subject_in({{claim, "x"}, {claim + "_verified", true}}, claim);
    ASSERT_FALSE(id) << claim;
    EXPECT_EQ(id.error().slug, "openid.subject");
  }
}

TEST(SubjectClaim, assigned_and_custom_claims_count) {
  for (const std::string claim : {"sub", "oid", "app_user_id", "https://app.example/id"}) {
    EXPECT_EQ(subject_in({{claim, "x"}, {"email_verified", false}}, claim), "x");
    EXPECT_FALSE(subject_in({{claim, ""}, {"email", "x"}}, claim));
    EXPECT_FALSE(subject_in({{claim, "x"}, {claim + "_verified", false}}, claim));
  }
}

}  // namespace
}  // namespace holdfast::openid
