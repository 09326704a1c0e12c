#include "ledger/governance/staff_rights_test.h"

namespace holdfast::ledger {
namespace {

using namespace evidence;

class StaffRightsTest : public testing::StaffLogTest {
 protected:
  void SetUp() override {
    adopt(kTerm);
    ASSERT_FALSE(serves());
    ASSERT_EQ(rights("confirmed"), "");
  }
  void TearDown() override {
    const auto restored = Ledger::restore(ledger.snapshot(), reader());
    ASSERT_TRUE(restored);
    EXPECT_EQ(restored->snapshot(), ledger.snapshot());
  }
  bool is_open(std::uint64_t ticket) const { return ledger.staff().grant(ticket)->is_open(now); }
};

TEST_F(StaffRightsTest, AGrantNeedsItsAccountsOpenTicket) {
  const std::uint64_t ticket = ask(ana);
  EXPECT_EQ(rights("granted", ticket, ana), "workload.rights");
  EXPECT_EQ(order("approve ticket " + std::to_string(ticket) + " of workload site for 1h"), "ticket.unknown");
  EXPECT_EQ(approve(ticket), "");
  EXPECT_EQ(rights("granted", {}, ana), "workload.rights");
  EXPECT_EQ(rights("granted", ticket, ben), "workload.rights");
  EXPECT_EQ(rights("revoked", ticket, ana), "workload.rights");
  EXPECT_EQ(log("oak", WorkloadRights{"site", "granted", ticket, ana}), "party.wrong");
  EXPECT_EQ(rights("granted", ticket, ana), "");
  EXPECT_EQ(ledger.may_read_output("site", "acme", ticket, now).error().slug, "party.wrong");
  now += kHour;
  EXPECT_EQ(rights("granted", ticket, ana), "workload.rights");
  EXPECT_EQ(rights("signed-in", ticket), "workload.rights");
}

TEST_F(StaffRightsTest, AnUnconfirmedEndClosesThePortsAfterTheAgreedDelay) {
  now += kDay;
  EXPECT_TRUE(serves());
  adopt(std::string(kTerm) + ", confirm-within: 5m");
  const std::uint64_t ticket = open(ana);
  now += kHour + 5 * kMinute - 1;
  EXPECT_TRUE(serves());
  now += 1;
  EXPECT_FALSE(serves());
  EXPECT_EQ(rights("confirmed"), "");
  EXPECT_FALSE(serves());
  EXPECT_EQ(rights("revoked", ticket, ana), "");
  EXPECT_TRUE(serves());
  EXPECT_EQ(rights("unticketed", {}, ben), "");
  now += 5 * kMinute;
  EXPECT_FALSE(serves());
  EXPECT_EQ(rights("confirmed"), "");
  EXPECT_TRUE(serves());
}

TEST_F(StaffRightsTest, ASuspensionEndsTicketsForGood) {
  for (const std::string party : {"acme", "app"}) {
    const std::uint64_t ticket = open(ana), waiting = ask(ben);
    EXPECT_EQ(order("suspend party " + party + " until " + to_rfc3339(now + kMinute), 2), "");
    EXPECT_EQ(approve(waiting), "party.suspended");
    now += 2 * kMinute;
    EXPECT_FALSE(is_open(ticket));
    EXPECT_FALSE(serves());
    EXPECT_EQ(rights("confirmed", ticket, ana), "");
  }
}

TEST_F(StaffRightsTest, ARestoreANewVersionAndTheLastDayEndTickets) {
  const std::uint64_t first = open(ana);
  EXPECT_EQ(log("oak", ServerStarted{{}, "holdfast" + std::string(ServerStarted::kRestored)}), "");
  EXPECT_FALSE(is_open(first));
  EXPECT_FALSE(serves());
  EXPECT_EQ(rights("confirmed"), "");
  const std::uint64_t second = open(ana);
  adopt(kTerm, "until: 2026-11-23\n");
  EXPECT_FALSE(is_open(second));
  now += kDay - 10 * kMinute;
  const std::uint64_t third = open(ana);
  now += 11 * kMinute;
  EXPECT_FALSE(is_open(third));
}

TEST_F(StaffRightsTest, RightsMustEndAlthoughTheTermIsGone) {
  const std::uint64_t ticket = open(ana);
  adopt("");
  now += kMinute;
  EXPECT_FALSE(serves());
  EXPECT_EQ(rights("unticketed", {}, ben), "workload.rights");
  EXPECT_EQ(rights("revoked", ticket, ana), "");
  EXPECT_TRUE(serves());
}

TEST_F(StaffRightsTest, OnlyAVersionThatRemovesAnExceptionNeedsAnotherCheck) {
  adopt(std::string(kTerm) + ", except: [7, 8]");
  EXPECT_TRUE(serves());
  adopt(std::string(kTerm) + ", except: [7]");
  EXPECT_FALSE(serves());
}

TEST_F(StaffRightsTest, PeriodsOfNeighbouringDaysAreMerged) {
  const UnixMillis start = now;
  for (const UnixMillis day : {0, 0, 1, 4}) {
    now = std::max(now, start + day * kDay);
    const std::uint64_t ticket = open(ana);
    now += 2 * kHour;
    EXPECT_EQ(rights("confirmed", ticket, ana), "");
  }
  EXPECT_EQ(rights("unticketed"), "");
  std::vector<std::string> shown;
  for (const StaffRights::Period& each : ledger.staff().periods(now + 1000)) {
    shown.push_back(each.party + (each.is_abroad ? " abroad " : " ") + to_rfc3339(each.from).substr(8, 2) + " to " +
                    to_rfc3339(each.until).substr(8, 8));
  }
  EXPECT_EQ(shown,
            (std::vector<std::string>{"acme abroad 23 to 24T01:01", "acme abroad 27 to 27T01:01", " 27 to 27T02:00"}));
}

}  // namespace
}  // namespace holdfast::ledger
