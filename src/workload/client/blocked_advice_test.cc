#include "workload/client/blocked_advice.h"

#include <gtest/gtest.h>

namespace holdfast::workload {
namespace {

BlockedAdvice advice_for(std::string_view attempt) {
  agreement::Workload site;
  site.name = "site";
  site.destinations.emplace_back().host = "mail.example";
  site.destinations.back().port = 587;
  site.ports.emplace_back().name = "web";
  agreement::HttpsTerms& https = site.ports.back().https.emplace();
  https.hosts = {"site.localhost"};
  https.origins.emplace_back().origin = "https://cdn.example";
  return advise_on_blocked(attempt, site).value_or(BlockedAdvice{.note = "silent"});
}

TEST(BlockedAdvice, NamesADestinationAfterItsHostAndPort) {
  EXPECT_TRUE(advice_for("tcp mail.example:25")
                  .line.starts_with(R"(mail-example-25: {host: "mail.example", port: 25, protocol: smtp,)"));
  EXPECT_TRUE(advice_for("tcp 192.0.2.7:443").line.starts_with(R"(to-192-0-2-7-443: {host: "192.0.2.7",)"));
}

TEST(BlockedAdvice, WritesAnOriginAsTheAgreementDoes) {
  for (const std::string target : {"https://A.example:443", "wss://a.example", "http://a.example:80", "://a.example"})
    EXPECT_EQ(advice_for("origin " + target + " at web").line, "https://a.example: {to: PARTY, use: USE}");
  EXPECT_EQ(advice_for("origin app.shop://done at web").line, "- app.shop://");
}

TEST(BlockedAdvice, IsSilentAboutWhatIsAgreed) {
  for (const char* attempt : {"tcp mail.example:587", "origin wss://cdn.example at web", "closed web"})
    EXPECT_EQ(advice_for(attempt).note, "silent") << attempt;
}

TEST(BlockedAdvice, OffersNoLineThatCannotHelp) {
  for (const char* attempt : {"tcp site.localhost:443", "tcp a\", party: b:1", "tcp :1", "udp",
                              "origin http://localhost:3000 at web", "origin http://cdn.example at web"}) {
    EXPECT_EQ(advice_for(attempt).line, "") << attempt;
    EXPECT_NE(advice_for(attempt).note.find(' '), std::string::npos) << attempt;
  }
}

}  // namespace
}  // namespace holdfast::workload
