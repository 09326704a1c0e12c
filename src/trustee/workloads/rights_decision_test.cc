#include "trustee/workloads/rights_decision.h"

#include <fmt/format.h>

#include "ledger/governance/staff_rights_test.h"

namespace holdfast::trustee {
namespace {

class RightsDecisionTest : public ledger::testing::StaffLogTest {
 protected:
  using Holders = decltype(RightsObservation::holders);

  void SetUp() override {
    adopt(std::string(kTerm) + ", except: [7]");
    ASSERT_EQ(report({{"1", ben}, {"7", {}}}), "revoke 1");
    ASSERT_EQ(report({{"7", {}}}), "revoked, confirmed");
  }

  /// Logs the decision's entries, and describes it.
  std::string report(Holders holders, bool is_fresh = true, bool is_restored = false) {
    now += 2;
    RightsObservation seen{std::move(holders), {}, is_restored};
    if (is_fresh) seen.complete_after = now - 1;
    RightsDecision decision = decide_rights(*ledger.plan(), ledger.staff(), seen, memory, now);
    std::vector<std::string> words;
    for (const evidence::WorkloadRights& each : decision.entries) {
      EXPECT_EQ(log("app", each), "");
      words.push_back(each.result + (each.ticket ? " by ticket" : ""));
    }
    for (const Pseudonym& account : decision.grant) words.emplace_back(account == ana ? "grant ana" : "grant ben");
    for (const std::string& id : decision.revoke) words.push_back("revoke " + id);
    if (decision.needs_check && decision.revoke.empty()) words.emplace_back("check");
    memory = std::move(decision.memory);
    return fmt::format("{}", fmt::join(words, ", "));
  }

  RightsMemory memory;
};

TEST_F(RightsDecisionTest, ATicketsRightsBeginAndEnd) {
  open(ana);
  EXPECT_EQ(report({}), "grant ana");
  EXPECT_EQ(report({{"2", ana}}), "granted by ticket");
  EXPECT_EQ(report({{"2", ana}}), "");
  now += kHour;
  memory = {};
  EXPECT_EQ(report({{"2", ana}}), "revoke 2");
  EXPECT_EQ(report({}, false), "check");
  EXPECT_EQ(report({}), "revoked by ticket");
  EXPECT_EQ(report({{"2", ana}}), "unticketed, revoke 2");
}

TEST_F(RightsDecisionTest, RightsWithoutATicketAreLoggedOnceAndKeepEveryEndUnconfirmed) {
  open(ana);
  now += kHour;
  EXPECT_EQ(report({{"3", ben}, {"4", {}}}), "unticketed, unticketed, revoke 3, revoke 4");
  EXPECT_EQ(report({{"4", {}}}), "revoke 4");
  EXPECT_EQ(report({}), "confirmed by ticket, revoked, revoked, confirmed");
  EXPECT_TRUE(serves());
}

TEST_F(RightsDecisionTest, ASecondTicketKeepsTheRights) {
  open(ana);
  EXPECT_EQ(report({{"2", ana}}), "granted by ticket");
  now += kHour / 2;
  open(ana);
  now += kHour / 2;
  EXPECT_EQ(report({{"2", ana}}), "granted by ticket, confirmed by ticket");
}

TEST_F(RightsDecisionTest, ASnapshotsOrAnErasedAccountsRightsEndWithoutAnAlarm) {
  EXPECT_EQ(report({{"3", ben}}, true, true), "revoke 3");
  EXPECT_EQ(report({}), "revoked");
  open(ana);
  EXPECT_EQ(report({{"2", ana}}), "granted by ticket");
  EXPECT_EQ(report({{"2", {}}}), "grant ana, revoke 2");
}

TEST_F(RightsDecisionTest, ASnapshotsRightsThatCannotBeRevokedCloseThePorts) {
  EXPECT_EQ(report({{"3", ben}}, true, true), "revoke 3");
  EXPECT_EQ(report({{"3", ben}}, true, true), "revoke 3");
  now += kHour;
  EXPECT_EQ(report({{"3", ben}}, true, true), "unticketed, revoke 3");
  now += kHour;
  EXPECT_EQ(report({{"3", ben}}, true, true), "revoke 3");
  EXPECT_FALSE(serves());
  EXPECT_EQ(report({}), "revoked, confirmed");
  EXPECT_TRUE(serves());
}

TEST_F(RightsDecisionTest, WithoutTheTermOnlyTheRightsOfEndedTicketsAreRevoked) {
  open(ana);
  adopt("");
  EXPECT_EQ(report({{"2", ana}, {"3", ben}}), "revoke 2");
  EXPECT_EQ(report({{"3", ben}}), "confirmed by ticket");
  EXPECT_EQ(report({{"2", ana}, {"3", ben}}), "");
}

}  // namespace
}  // namespace holdfast::trustee
