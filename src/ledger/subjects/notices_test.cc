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

}  // namespace
}  // namespace holdfast::ledger
