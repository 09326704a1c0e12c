// Recipients are told when somebody whom they received is erased.
#include "ledger/log_test.h"

namespace holdfast::ledger {
namespace {

using namespace evidence;

const Pseudonym ana = *Pseudonym::from("0123456789abcdef"), ben = *Pseudonym::from("0123456789abcdeg");
constexpr UnixMillis kDay = 86'400'000;

class NoticesTest : public testing::LogTest {
 protected:
  void SetUp() override { adopt(1, ", erase-within: 14d"); }

  void adopt(unsigned number, const std::string& term) {
    const std::string flow = ", use: essential.service, gives: {profile: {email: clear}}";
    LogTest::adopt(number, "subjects: {country: US}\n" + parties("US") +
                               "collections:\n  profile:\n    from: [app]\n    keep: 5y\n    fields:\n"
                               "      email: {type: text, category: user.contact.email}\nflows:\n  slow: {to: acme" +
                               flow + term + "}\n  quick: {to: acme" + flow + ", erase-within: 2d}\n");
  }
  void give(const std::string& flow, const Pseudonym& whose) {
    ASSERT_EQ(put("acme", Released{flow, "acme", whose, R"({"profile":{"email":"clear"}})", 1, {}, 9}), "");
  }
  std::uint64_t erase(const Pseudonym& who) {
    EXPECT_EQ(put("subject", ErasureAsked{who}), "");
    EXPECT_EQ(put("oak", ErasureDone{who}), "");
    return index - 1;
  }
};

TEST_F(NoticesTest, one_notice_a_person_is_due_by_the_shortest_term) {
  give("slow", ana);
  give("slow", ben);
  give("quick", ben);
  const std::uint64_t first = erase(ana), second = erase(ben);
  const auto backlog = [&](UnixMillis later) { return ledger.notices().backlogs(now + later).at(0); };
  EXPECT_EQ(backlog(0).waiting, 2u);
  EXPECT_EQ(backlog(0).due, now + 2 * kDay);
  EXPECT_EQ(backlog(2 * kDay - 1).overdue, 0u);
  EXPECT_EQ(backlog(2 * kDay).overdue, 1u);
  EXPECT_EQ(backlog(14 * kDay).overdue, 2u);
  EXPECT_EQ(put("app", NoticesAcknowledged{first, 1}), "notice.unknown");
  EXPECT_EQ(put("acme", NoticesAcknowledged{second + 1, 2}), "notice.unknown");
  EXPECT_EQ(put("acme", NoticesAcknowledged{second, 1}), "notice.count");
  EXPECT_EQ(put("acme", NoticesAcknowledged{second, 2}), "");
  EXPECT_TRUE(ledger.notices().backlogs(now).empty());
}

TEST_F(NoticesTest, the_duty_outlasts_the_term_and_a_snapshot) {
  give("slow", ana);
  adopt(2, "");
  give("slow", ben);
  for (const Pseudonym& who : {ana, ben}) {
    const Bytes snapshot = ledger.snapshot();
    auto restored = Ledger::restore(snapshot, reader());
    ASSERT_TRUE(restored) << restored.error().text();
    EXPECT_EQ(restored->snapshot(), snapshot);
    ledger = *std::move(restored);
    erase(who);
  }
  ASSERT_EQ(ledger.notices().waiting("acme").size(), 1u);
  EXPECT_EQ(ledger.notices().waiting("acme").front().subject, ana);
}

TEST_F(NoticesTest, an_outcome_leaves_the_other_notices_and_their_deadlines) {
  std::vector<std::uint64_t> done;
  for (const char last : {'0', '1', '2', '3', '4'}) {
    const Pseudonym who = *Pseudonym::from(std::string("0123456789abcde") + last);
    give(last % 2 == 0 ? "quick" : "slow", who);
    done.push_back(erase(who));
    now += 1;
  }
  EXPECT_EQ(put("acme", NoticesReported{"gone", {done[0]}}), "notice.outcome");
  EXPECT_EQ(put("acme", NoticesReported{"checked", {done[0], done[0]}}), "notice.list");
  EXPECT_EQ(put("app", NoticesReported{"checked", {done[0]}}), "notice.unknown");
  EXPECT_EQ(put("acme", NoticesReported{"incomplete", {done[1], done[2], done[3]}}), "");
  EXPECT_EQ(put("acme", NoticesReported{"incomplete", {done[1]}}), "notice.unknown");
  EXPECT_EQ(put("acme", NoticesReported{"checked", {done[0], done[3]}}), "");
  const NoticeBacklog left = ledger.notices().backlogs(now + 2 * kDay).at(0);
  EXPECT_EQ(left.waiting, 3u);
  EXPECT_EQ(left.overdue, 2u);
  EXPECT_EQ(left.due, now - 3 + 2 * kDay);

  auto restored = Ledger::restore(ledger.snapshot(), reader());
  ASSERT_TRUE(restored) << restored.error().text();
  EXPECT_EQ(restored->snapshot(), ledger.snapshot());
  ledger = *std::move(restored);
  EXPECT_EQ(ledger.notices().outcomes("").at(0).text(), "2 checked, 2 incomplete");
  EXPECT_EQ(put("acme", NoticesAcknowledged{done[4], 3}), "");
  EXPECT_EQ(ledger.notices().outcomes("").at(0).text(), "2 checked, 3 not checked");
}

TEST_F(NoticesTest, a_snapshot_without_outcomes_still_counts_a_mirrors_acknowledgements) {
  give("slow", ana);
  erase(ben);
  EXPECT_EQ(put("acme", NoticesAcknowledged{erase(ana), 1}), "");
  const auto restored = Ledger::restore(ledger.snapshot(), reader());
  ASSERT_TRUE(restored);
  EXPECT_TRUE(restored->notices().outcomes("app").empty());
  EXPECT_EQ(restored->notices().outcomes("acme").at(0).text(), "1 not checked");
}

}  // namespace
}  // namespace holdfast::ledger
