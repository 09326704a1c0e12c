#include "audit/report/workloads_test.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <boost/json.hpp>

#include "audit/report/access.h"
#include "audit/report/year_test.h"

namespace holdfast::report {
namespace {

class WorkloadReport : public testing::Test {
 protected:
  void read(const std::string& changes = "", const char* from = nullptr) {
    Options options = workload_history(HOLDFAST_SOURCE_DIR, dir, changes);
    if (from) options.period.from = from_rfc3339(from).value_or(0);
    report = make(options).value();
    whole = boost::json::parse(to_json(report));
  }
  /// The JSON at a pointer, as text.
  std::string at(const std::string& pointer) const { return boost::json::serialize(whole.at_pointer(pointer)); }

  verify::TemporaryDirectory dir;
  Report report;
  boost::json::value whole;
};

TEST_F(WorkloadReport, CountsDestinationsPortsAttemptsAndReads) {
  read();
  ASSERT_EQ(report.evidence.verdict, verify::Verdict::good);
  EXPECT_EQ(at("/workloads/releases/0/workload"), R"("web")");
  EXPECT_EQ(at("/workloads/starts/0/images"), fmt::format(R"(["sha256:{}"])", to_hex(sha256("django").view())));
  EXPECT_EQ(at("/workloads/starts/1/machine"), R"("west-1")");
  EXPECT_EQ(at("/workloads/starts/1/end/how"), R"("stopped")");
  EXPECT_EQ(at("/workloads/destinations/0/to"), R"("mailer")");
  EXPECT_EQ(at("/workloads/destinations/0/connections"), "3");
  EXPECT_EQ(at("/workloads/destinations/0/reserved_bytes"), "786432");
  EXPECT_EQ(at("/workloads/destinations/0/highest_bytes"), "786432");
  EXPECT_EQ(at("/workloads/destinations/0/sent_bytes"), "500000");
  EXPECT_EQ(at("/workloads/destinations/0/limit_bytes"), "1048576");
  EXPECT_EQ(at("/workloads/ports/0/connections"), "40");
  EXPECT_EQ(at("/workloads/blocked/0/attempts"), "4");
  EXPECT_EQ(at("/workloads/blocked/0/targets/dns telemetry.example"), "3");
  EXPECT_EQ(at("/workloads/output_reads/0/bytes"), "4000");
  EXPECT_EQ(at("/workloads/assurances/0/enforced"), "true");
  EXPECT_EQ(report.upkeep.size(), 2u) << "only the two orders are among the other changes";
}

TEST_F(WorkloadReport, ADestinationsPartyIsARecipientOfAllThatTheWorkloadHolds) {
  read();
  ASSERT_EQ(report.recipients.size(), 2u);
  EXPECT_EQ(at("/recipients/0/party/name"), R"("bank")");
  EXPECT_EQ(at("/recipients/0/abroad"), "true");
  EXPECT_EQ(at("/recipients/0/subjects"), "null");
  EXPECT_EQ(at("/recipients/0/figures"), R"(["destination:web:pay@1"])");
  EXPECT_THAT(report.recipients[0].categories, testing::Contains(testing::Field(&Reached::category, "user")));
}

TEST_F(WorkloadReport, WithoutPrivatePartsOnlyOutboundConnectionsAreKnown) {
  read("without private parts\n");
  EXPECT_EQ(at("/workloads/destinations/0/connections"), "3");
  for (const char* unknown :
       {"destinations/0/reserved_bytes", "destinations/0/sent_bytes", "ports/0/connections", "ports/0/sent_bytes",
        "blocked/0/attempts", "blocked/0/targets", "output_reads/0/bytes"}) {
    EXPECT_EQ(at(std::string("/workloads/") + unknown), "null") << unknown;
  }
  EXPECT_EQ(at("/evidence/not_checked/6/check"), R"("workloads")");
  EXPECT_EQ(at("/recipients/0/party/name"), R"("bank")");
}

TEST_F(WorkloadReport, APeriodListsTheInstancesThatStillRanWhenItBegan) {
  read(R"(add: east-2 {"like":"east"}
add: tomorrow {"like":"mail","instance":"entry east-2","bytes":7,"at":"+1d"}
)",
       "2026-11-24T00:00:00Z");
  ASSERT_EQ(report.workloads.starts.size(), 1u);
  EXPECT_EQ(at("/workloads/starts/0/in_period"), "false");
  ASSERT_EQ(report.workloads.endpoints.size(), 1u);
  EXPECT_EQ(at("/workloads/destinations/0/highest_bytes"), "7");
  EXPECT_EQ(at("/workloads/blocked"), "[]");
}

TEST_F(WorkloadReport, AConnectionThatWasNotAgreedCountsForThePartyThatItNames) {
  read(R"(add: other {"like":"mail","to":"acme"})");
  EXPECT_EQ(report.evidence.verdict, verify::Verdict::violations);
  EXPECT_EQ(at("/workloads/destinations/0/connections"), "3");
  EXPECT_EQ(at("/workloads/destinations/2/declared"), "false");
  EXPECT_EQ(at("/recipients/0/figures"), R"(["destination:web:mail@1#acme"])");
}

TEST_F(WorkloadReport, ListsABoundedNumberOfTargetsAndCountsAllAttempts) {
  std::string flood;
  for (int i = 0; i < 1100; ++i) {
    flood += fmt::format(R"(add: b{0} {{"like":"blocked","attempts":["dns {0}"],"counts":[1]}})", i) + "\n";
  }
  read(flood);
  ASSERT_EQ(report.workloads.blocked.size(), 1u);
  EXPECT_EQ(report.workloads.blocked[0].targets.size(), 1000u);
  EXPECT_EQ(at("/workloads/blocked/0/attempts"), "1104");
  EXPECT_EQ(at("/workloads/blocked/0/other_attempts"), "102");
}

TEST_F(WorkloadReport, HandsOverTheEntriesOfItsFigures) {
  Options options = workload_history(HOLDFAST_SOURCE_DIR, dir);
  options.wanted = {"destination:web:pay@1", "port:web:https@1", "blocked:web", "output:web"};
  std::vector<std::string> kinds;
  options.on_wanted = [&](std::uint64_t, const evidence::Entry& entry) { kinds.emplace_back(entry.kind()); };
  ASSERT_TRUE(make(options));
  EXPECT_THAT(kinds, testing::ElementsAre("workload.connected", "workload.traffic", "workload.traffic",
                                          "workload.blocked", "workload.log-read"));
}

TEST_F(WorkloadReport, ADestinationIsAWayOfAccessWhileItsWorkloadIsReleasedAndNotSuspended) {
  const Access access = find_access(workload_history(HOLDFAST_SOURCE_DIR, dir).verify, {}).value();
  std::vector<std::pair<bool, std::uint64_t>> spans;
  for (const AccessSpan& span : access.spans) {
    if (span.way.party == "mailer") spans.emplace_back(span.way.shut.empty(), span.releases);
  }
  using testing::Pair;
  EXPECT_THAT(spans, testing::ElementsAre(Pair(false, 0), Pair(true, 2), Pair(false, 0), Pair(true, 1)));
}

TEST_F(WorkloadReport, IsLeftOutWithoutWorkloads) {
  Year year(3);
  EXPECT_FALSE(boost::json::parse(to_json(make(year.options()).value())).as_object().contains("workloads"));
}

}  // namespace
}  // namespace holdfast::report
