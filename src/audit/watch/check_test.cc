#include "audit/watch/check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast::https_check {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

agreement::BrowserPolicy with_origins(std::vector<std::string> origins = {"https://cdn.example"}) {
  return {{"git.example"}, std::move(origins)};
}

fetch::Headers sent_for(const agreement::BrowserPolicy& policy, const std::string& suffix = "") {
  const auto headers = agreement::border_headers(policy);
  return {{"content-security-policy" + suffix, headers.front().value},
          {"connection-allowlist" + suffix, headers.back().value}};
}

std::vector<std::string> faults_with(const std::string& name, const std::string& value) {
  fetch::Headers headers = sent_for(with_origins());
  headers.emplace(headers.begin(), name, value);
  return header_faults(with_origins(), headers);
}

TEST(HeaderFaults, AShorterListPassesAndALongerOneDoesNot) {
  EXPECT_THAT(header_faults(with_origins(), sent_for(with_origins())), IsEmpty());
  EXPECT_THAT(header_faults(with_origins(), sent_for(with_origins({}))), IsEmpty());
  EXPECT_THAT(header_faults(with_origins({}), sent_for(with_origins())),
              ElementsAre(HasSubstr("differs"), HasSubstr("differs")));
  EXPECT_THAT(header_faults(with_origins(), {}), ElementsAre(HasSubstr("missing"), HasSubstr("missing")));
}

TEST(HeaderFaults, ReportOnlyPassesOnlyIfItIsAgreed) {
  agreement::BrowserPolicy policy = with_origins();
  policy.is_report_only = true;
  EXPECT_THAT(header_faults(policy, sent_for(policy, "-report-only")), IsEmpty());
  EXPECT_THAT(header_faults(with_origins(), sent_for(policy, "-report-only")),
              testing::Contains("Connection-Allowlist is sent as report-only"));
}

TEST(HeaderFaults, OtherHeadersMustNotWeakenIt) {
  EXPECT_THAT(faults_with("content-security-policy", "default-src *, sandbox"), IsEmpty());
  EXPECT_THAT(faults_with("content-security-policy", "img-src 'none'; Report-URI //a.example"),
              ElementsAre(HasSubstr("reports")));
  for (const char* value : {"(\"https://*\")", ""})
    EXPECT_THAT(faults_with("connection-allowlist", value), ElementsAre(HasSubstr("differs")));
  EXPECT_THAT(faults_with("nel", "{}"), ElementsAre(HasSubstr("not removed")));
}

TEST(HeaderFaults, IsolationAndRedirectTargetsAreChecked) {
  const agreement::BrowserPolicy policy{{"git.example"}, {}, false, true, {"loopback"}};
  EXPECT_THAT(header_faults(policy, sent_for(with_origins({}))), ElementsAre(HasSubstr("differs")));
  fetch::Headers headers = sent_for(policy);
  headers.emplace_back("location", "http://[::1]:5000/done");
  EXPECT_THAT(header_faults(policy, headers), IsEmpty());
  headers.back().second = "http://localhost.example/";
  EXPECT_THAT(header_faults(policy, headers), ElementsAre(HasSubstr("redirects")));
}

TEST(HeaderFaults, ARedirectStaysWithinTheList) {
  for (const char* inside : {"/login?to=https://a.example", "https://GIT.example:8443/", "https://cdn.example:443/x"})
    EXPECT_THAT(faults_with("location", inside), IsEmpty()) << inside;
  for (const char* outside :
       {"//a.example", "/\\a.example", "https://git.example:1@a.example", "https://cdn.example:1"})
    EXPECT_THAT(faults_with("location", outside), ElementsAre(HasSubstr("redirects"))) << outside;
}

}  // namespace
}  // namespace holdfast::https_check
