#include "server/doctor/checks.h"

#include <gtest/gtest.h>

namespace holdfast::doctor {
namespace {

constexpr UnixMillis kCheckDayMs = 86'400'000;

Check certificate_on_day(UnixMillis day, const std::string& renewal = "renew") {
  CertificateFacts facts;
  facts.not_before = 10 * kCheckDayMs;
  facts.not_after = 375 * kCheckDayMs;
  return check_certificate("certificate", "a.crt", facts, day * kCheckDayMs, "replace", renewal);
}

std::string statistic_line(const std::string& name, int value) {
  return "\nholdfast_statistic{name=\"" + name + "\"} " + std::to_string(value) + "\n";
}

TEST(DoctorChecks, OnlyAValidCertificateCanBeRenewed) {
  EXPECT_EQ(certificate_on_day(9).mend, "correct the clock");
  EXPECT_EQ(certificate_on_day(10).grade, Grade::good);
  EXPECT_EQ(certificate_on_day(374).grade, Grade::warning);
  EXPECT_EQ(certificate_on_day(374).mend, "renew");
  EXPECT_EQ(certificate_on_day(374, "").mend, "replace");
  EXPECT_EQ(certificate_on_day(375).grade, Grade::bad);
  EXPECT_TRUE(certificate_on_day(375).mend.ends_with("Otherwise: replace"));
}

TEST(DoctorChecks, ACertificateThatRenewsItselfWarnsOnlyIfThatIsOverdue) {
  CertificateFacts facts;
  facts.not_after = facts.lifetime = 20 * kCheckDayMs;
  const auto on_day = [&](int day) {
    return check_renewable("certificate", "a.crt", facts, day * kCheckDayMs, "replace", "renew", "it renews itself");
  };
  EXPECT_EQ(on_day(14).grade, Grade::good);
  EXPECT_TRUE(on_day(14).found.ends_with("it renews itself"));
  EXPECT_EQ(on_day(15).mend, "renew");
  EXPECT_EQ(on_day(20).grade, Grade::bad);
}

TEST(DoctorChecks, WarnsBeforeTheDiskIsFull) {
  EXPECT_EQ(check_free_space(2ull << 30).grade, Grade::good);
  EXPECT_EQ(check_free_space(200ull << 20).grade, Grade::warning);
  EXPECT_EQ(check_free_space(0).grade, Grade::bad);
}

TEST(DoctorChecks, AStatisticIsFoundByItsWholeName) {
  const std::string metrics = statistic_line("servers_away", 1) + statistic_line("servers", 3);
  EXPECT_EQ(statistic_in(metrics, "servers"), 3);
  EXPECT_EQ(statistic_in(metrics, "away"), 0);
  EXPECT_TRUE(check_metrics(metrics, "data").at(0).found.starts_with("1 of 3 unreachable"));
}

TEST(DoctorChecks, EachFaultOfTheServerFails) {
  for (const char* name : {"clock_doubted", "keys_unavailable", "servers_keys_unavailable", "recovery_unsettled",
                           "uploaded_files_missing"}) {
    EXPECT_TRUE(check_metrics(statistic_line(name, 0), "data").empty()) << name;
    EXPECT_EQ(check_metrics(statistic_line(name, 1), "data").at(0).grade, Grade::bad) << name;
  }
}

TEST(DoctorChecks, NamesOnlyTheWitnessThatIsBehind) {
  const std::string current = "\nholdfast_witness_behind_seconds{witness=\"a\"} 59";
  EXPECT_EQ(check_metrics(current, "data").at(0).grade, Grade::good);
  const auto checks = check_metrics(current + "\nholdfast_witness_behind_seconds{witness=\"b\"} 60\n", "data");
  ASSERT_EQ(checks.size(), 1u);
  EXPECT_TRUE(checks[0].found.starts_with("'b' has cosigned nothing new"));
}

}  // namespace
}  // namespace holdfast::doctor
