// Flows that are shut until parties declare an emergency.
#include "ledger/log_test.h"

namespace holdfast::ledger {
namespace {

using namespace evidence;

const Pseudonym ana = *Pseudonym::from("0123456789abcdef");
constexpr std::string_view kGives = R"({"profile":{"email":"clear"}})";
constexpr UnixMillis kHour = 3'600'000, kDay = 24 * kHour;

class EmergenciesTest : public testing::LogTest {
 protected:
  void SetUp() override { adopt(1); }

  void adopt(unsigned number, const std::string& by = ", by: emergency") {
    const std::string flow = ", use: essential.service, gives: {profile: {email: clear}}";
    LogTest::adopt(number,
                   "subjects: {country: US}\n" + parties("US") +
                       "collections:\n  profile:\n    from: [app]\n    keep: 5y\n    fields:\n"
                       "      email: {type: text, category: user.contact.email}\nflows:\n"
                       "  own: {to: app" +
                       flow + "}\n  rescue: {to: acme" + flow + by + ", limit: 3 subjects per day}\n",
                   "  emergency: {signed-by: any 2, for-at-most: 4h}\n  suspend: {signed-by: overseer}\n");
  }
  std::string give() { return put("acme", Released{"rescue", "acme", ana, std::string(kGives), 1, {}, 9}); }
  /// "" when it is on record; `signers` by their place in `keys`: acme, oak, treasury.
  std::string order(const std::string& says, const std::vector<std::size_t>& signers, UnixMillis signed_at = 0) {
    now += 1;  // so that two are two
    const auto order = Order::parse("Holdfast order\nagreement: test\norder: " + says + "\nsigned: " +
                                    to_rfc3339(signed_at ? signed_at : now) + "\nreason: a person is missing\n");
    if (!order) return std::string(order.error().slug);
    Note note = *Note::create(order->text());
    for (const std::size_t signer : signers) note.sign(keys[signer]);
    last = sha256(note.text);
    const auto judged = ledger.judge_order(note, now);
    if (!judged) return std::string(judged.error().slug);
    documents[document_path(DocumentKind::order, judged->document)] = note.encode();
    return put(judged->signed_by.front().substr(0, judged->signed_by.front().find('+')), *judged);
  }
  std::string last_hex() const { return to_hex(last.view()); }

  Hash last;  ///< of the order given last
};

TEST_F(EmergenciesTest, AFlowIsShutUntilTwoOpenItAndThenForSoLong) {
  EXPECT_EQ(give(), "flow.shut");
  EXPECT_EQ(put("app", Released{"own", "app", ana, std::string(kGives), 1, {}, 9}), "");
  EXPECT_EQ(order("open flow rescue for 4h", {1}), "agreement.emergency.quorum");
  EXPECT_EQ(order("open flow rescue for 5h", {0, 1}), "order.long");
  EXPECT_EQ(order("open flow own for 4h", {0, 1}), "order.flow");
  EXPECT_EQ(order("open flow rescue for 4h", {0, 1}), "");
  const UnixMillis opened = now;
  EXPECT_EQ(give(), "");
  EXPECT_EQ(order("open flow rescue for 4h", {0, 1}), "order.open");
  const auto flow = ledger.plan()->find_flow("rescue").value();
  EXPECT_TRUE(ledger.may_release(flow, ana, 1, opened + 4 * kHour - 1));
  EXPECT_EQ(ledger.may_release(flow, ana, 1, opened + 4 * kHour).error().slug, "flow.shut");
  now = opened + 4 * kHour;
  EXPECT_EQ(give(), "flow.shut");
  EXPECT_EQ(put("app", Deposited{"profile", ana, 1, 1, {}}), "");
  EXPECT_EQ(ledger.may_flow(flow, opened).error().slug, "flow.shut") << "a clock that goes back opens nothing again";
  ASSERT_EQ(ledger.emergencies().size(), 1u);
  EXPECT_EQ(ledger.emergencies()[0].releases, 1u);
  EXPECT_EQ(ledger.emergencies()[0].opened.signed_by, (std::vector<std::string>{"acme", "oak"}));
}

TEST_F(EmergenciesTest, OrdersSignedTogetherDoNotFollowEachOther) {
  const UnixMillis signed_at = now;
  EXPECT_EQ(order("open flow rescue for 4h", {0, 1}, signed_at), "");
  now += 5 * kHour;
  EXPECT_EQ(order("open flow rescue for 3h", {0, 1}, signed_at), "order.open");
  EXPECT_EQ(order("open flow rescue for 3h", {0, 1}), "");
}

TEST_F(EmergenciesTest, ItIsClosedByOneWhoOpenedItOrWhoMaySuspend) {
  EXPECT_EQ(order("open flow rescue for 4h", {0, 1}), "");
  std::string opened = last_hex();
  EXPECT_EQ(order("close " + opened, {}), "agreement.suspend.quorum");
  EXPECT_EQ(order("close " + opened, {1}), "");
  EXPECT_EQ(give(), "flow.shut");
  EXPECT_EQ(order("close " + opened, {1}), "order.unknown");
  EXPECT_EQ(order("open flow rescue for 1h", {0, 1}), "");
  opened = last_hex();
  EXPECT_EQ(order("close " + opened, {2}), "");
  EXPECT_EQ(give(), "flow.shut");
}

TEST_F(EmergenciesTest, ASuspensionAndAnotherAgreementEndItToo) {
  EXPECT_EQ(order("open flow rescue for 4h", {0, 1}), "");
  EXPECT_EQ(order("suspend flow rescue", {2}), "");
  EXPECT_EQ(give(), "flow.suspended");
  EXPECT_EQ(order("resume " + last_hex(), {2}), "");
  EXPECT_EQ(give(), "");
  adopt(2);
  EXPECT_EQ(give(), "flow.shut");
  adopt(3, "");
  EXPECT_EQ(give(), "");
}

TEST_F(EmergenciesTest, TheServerSaysThatItIsOverAndNothingLeavesAfterThat) {
  EXPECT_EQ(order("open flow rescue for 4h", {0, 1}), "");
  const EmergencyEnded ended{last, "rescue"};
  EXPECT_EQ(put("acme", ended), "party.wrong");
  EXPECT_EQ(put("oak", EmergencyEnded{last, "own"}), "order.unknown");
  EXPECT_EQ(put("oak", ended), "");
  EXPECT_EQ(give(), "flow.shut") << "though the log's time has not come";
  EXPECT_EQ(put("oak", ended), "order.unknown");
}

TEST_F(EmergenciesTest, ItWaitsForTheReviewOfAnother) {
  EXPECT_EQ(order("open flow rescue for 1h", {0, 1}), "");
  const std::string opened = last_hex();
  EXPECT_EQ(order("review " + opened, {2}), "order.open");
  now += 100 * kDay;
  EXPECT_EQ(ledger.emergencies().size(), 1u);
  EXPECT_EQ(order("review " + opened, {0, 1}), "agreement.review.quorum") << "their own";
  EXPECT_EQ(order("review " + opened, {2}), "");
  ASSERT_EQ(ledger.emergencies().size(), 1u);
  EXPECT_EQ(ledger.emergencies()[0].reviewed_by, std::vector<std::string>{"treasury"});
  EXPECT_EQ(order("review " + opened, {2}), "order.unknown");
  now += 8 * kDay;
  EXPECT_EQ(put("app", Deposited{"profile", ana, 1, 1, {}}), "");
  EXPECT_TRUE(ledger.emergencies().empty());

  EXPECT_EQ(order("open flow rescue for 1h", {0, 1, 2}), "");
  const std::string of_all = last_hex();
  now += kDay;
  EXPECT_EQ(order("review " + of_all, {2}), "agreement.review.quorum");
  EXPECT_EQ(order("review " + of_all, {0, 1, 2}), "");
}

TEST_F(EmergenciesTest, StandInSnapshots) {
  EXPECT_EQ(order("open flow rescue for 1h", {0, 1}), "");
  const std::string opened = last_hex();
  EXPECT_EQ(give(), "");
  for (const bool reviewed : {false, true}) {
    if (reviewed) {
      now += 30 * kDay;
      EXPECT_EQ(order("review " + opened, {2}), "");
    }
    const Bytes snapshot = ledger.snapshot();
    const auto restored = Ledger::restore(snapshot, reader());
    ASSERT_TRUE(restored) << restored.error().text();
    EXPECT_EQ(restored->snapshot(), snapshot);
    EXPECT_EQ(restored->emergencies().size(), 1u);
    for (std::size_t cut = 0; cut < snapshot.size(); ++cut) {
      EXPECT_FALSE(Ledger::restore(ByteView(snapshot).substr(0, cut), reader())) << cut;
    }
  }
}

TEST(EmergencyOrder, HasOneSpellingAndAPurpose) {
  const auto parse = [](const std::string& says, const std::string& reason = "reason: x\n") {
    return Order::parse("Holdfast order\nagreement: a\norder: " + says + "\nsigned: 2026-12-21T13:30:00.000Z\n" +
                        reason)
        .has_value();
  };
  const std::string hash(64, 'a');
  for (const std::string& good : {std::string("open flow rescue for 4h"), std::string("open flow rescue for 90m"),
                                  "close " + hash, "review " + hash}) {
    EXPECT_TRUE(parse(good)) << good;
  }
  EXPECT_TRUE(parse("close " + hash, ""));
  EXPECT_FALSE(parse("review " + hash, ""));
  EXPECT_FALSE(parse("open flow rescue for 4h", ""));
  for (const std::string& bad : {std::string("open flow rescue"), std::string("open flow rescue for 60m"),
                                 std::string("open flow rescue for 04h"), std::string("open flow rescue for 0h"),
                                 std::string("open flow rescue for -1h"), std::string("open party a for 4h"),
                                 std::string("open certificate 1A for 4h"), std::string("suspend flow rescue for 4h"),
                                 std::string("open flow rescue for 99999999h"), std::string("open flow rescue for h"),
                                 "close " + hash + " for 4h"}) {
    EXPECT_FALSE(parse(bad)) << bad;
  }
}

}  // namespace
}  // namespace holdfast::ledger
