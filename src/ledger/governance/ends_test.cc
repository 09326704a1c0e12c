// Until when an agreement and its flows give.
#include "ledger/log_test.h"

namespace holdfast::ledger {
namespace {

using namespace evidence;

const Pseudonym ana = *Pseudonym::from("0123456789abcdef");
constexpr std::string_view kGives = R"({"profile":{"email":"clear"}})";

class EndsTest : public testing::LogTest {
 protected:
  /// `until` of the agreement, and of the flow 'support'; or empty.
  void adopt(unsigned number, const std::string& until, const std::string& of_support) {
    const auto line = [](const std::string& day) { return day.empty() ? "" : "until: " + day; };
    const std::string flow = ", use: essential.service, gives: {profile: {email: clear}}";
    LogTest::adopt(number, line(until) + "\nsubjects: {country: US, served-by: [app]}\n" + parties("US") +
                               "collections:\n  profile:\n    from: [app]\n    keep: 5y\n    fields:\n"
                               "      email: {type: text, category: user.contact.email}\nflows:\n"
                               "  own: {to: subject via app" +
                               flow + "}\n  shop: {to: app" + flow + "}\n  support: {to: acme" + flow +
                               (of_support.empty() ? "" : ", ") + line(of_support) + "}\n");
  }
  std::string give(const std::string& flow, const std::string& to) {
    return put(to, Released{flow, to, ana, std::string(kGives), 1, {}, 9});
  }
  void set(std::string_view time) { now = *from_rfc3339(time); }
};

TEST_F(EndsTest, AFlowGivesUntilItsLastDayIsOver) {
  set("2027-06-30T00:00:00Z");
  adopt(1, "", "2027-06-30");
  set("2027-06-30T23:59:59.999Z");
  EXPECT_EQ(give("support", "acme"), "");
  const auto flow = ledger.plan()->find_flow("support").value();
  EXPECT_TRUE(ledger.may_release(flow, ana, 1, now));
  set("2027-07-01T00:00:00Z");
  EXPECT_EQ(ledger.may_release(flow, ana, 1, now).error().slug, "flow.ended");
  EXPECT_EQ(give("support", "acme"), "flow.ended");
  EXPECT_EQ(give("shop", "app"), "");
  EXPECT_FALSE(ledger.may_flow(flow, now - 86'400'000)) << "a clock that goes back opens nothing";
  adopt(2, "", "2027-07-01");
  EXPECT_EQ(give("support", "acme"), "");
}

TEST_F(EndsTest, AfterTheAgreementNothingLeavesForAPartyAndPeopleSeeTheirOwnData) {
  set("2027-12-31T12:00:00Z");
  adopt(1, "2027-12-31", "2028-06-30");
  EXPECT_EQ(give("support", "acme"), "");
  set("2028-01-01T00:00:00Z");
  EXPECT_EQ(give("support", "acme"), "agreement.ended") << "though it would last longer";
  EXPECT_EQ(give("shop", "app"), "agreement.ended");
  EXPECT_EQ(give("own", "app"), "");
  EXPECT_EQ(put("app", SubjectExported{ana, {}, 9}), "");
  EXPECT_EQ(put("app", Deposited{"profile", ana, 1, 1, {}}), "");
  EXPECT_EQ(put("app", ErasureAsked{ana}), "");
  EXPECT_EQ(put("oak", ErasureDone{ana}), "");
  adopt(2, "", "");
  EXPECT_EQ(put("app", Released{"shop", "app", *Pseudonym::from("fedcba9876543210"), std::string(kGives), 1, {}, 9}),
            "");
}

}  // namespace
}  // namespace holdfast::ledger
