// What parties stop by their signature: whom, for how long, and whose signature does it.
#include "ledger/governance/orders.h"

#include "ledger/log_test.h"

namespace holdfast::ledger {
namespace {

using namespace evidence;

const Pseudonym ana = *Pseudonym::from("0123456789abcdef");
constexpr std::string_view kGives = R"({"profile":{"email":"clear"}})";
constexpr UnixMillis kMinute = 60'000, kDay = 24 * 60 * kMinute;

class OrdersTest : public testing::LogTest {
 protected:
  void SetUp() override { adopt(1, "{signed-by: overseer}"); }

  void adopt(unsigned number, const std::string& suspend) {
    const std::string text = "subjects: {country: US, served-by: [app]}\n" + parties("US") +
                             "  desk: {role: recipient, country: US, operated-by: acme}\n"
                             "collections:\n  profile:\n    from: [app, acme]\n    keep: 5y\n    fields:\n"
                             "      email: {type: text, category: user.contact.email}\nflows:\n"
                             "  own: {to: app, use: essential.service, gives: {profile: {email: clear}}}\n"
                             "  support: {to: acme, use: essential.service, gives: {profile: {email: clear}}}\n"
                             "  desk: {to: desk, use: essential.service, gives: {profile: {email: clear}}}\n";
    LogTest::adopt(number, text, suspend.empty() ? "" : "  suspend: " + suspend + "\n");
  }
  std::string give(const std::string& flow, const std::string& to) {
    return put(to, Released{flow, to, ana, std::string(kGives), 1, {}, 9});
  }
  Order order_of(const std::string& says) const {
    return *Order::parse("Holdfast order\nagreement: test\norder: " + says + "\nsigned: " + to_rfc3339(now) + "\n");
  }
  /// "" when it is on record; `signers` by their place in `keys`.
  std::string give(const Order& order, const std::vector<std::size_t>& signers = {2}) {
    Note note = *Note::create(order.text());
    for (const std::size_t signer : signers) note.sign(keys[signer]);
    last = to_hex(sha256(note.text).view());
    const auto judged = ledger.judge_order(note, now);
    if (!judged) return std::string(judged.error().slug);
    documents[document_path(DocumentKind::order, judged->document)] = note.encode();
    const std::string party = judged->signed_by.front().substr(0, judged->signed_by.front().find('+'));
    return put(party, *judged);
  }
  std::string order(const std::string& says, const std::vector<std::size_t>& signers = {2}) {
    now += 1;  // so that two are two
    return give(order_of(says), signers);
  }

  std::string last;  ///< the hash of the order given last
};

TEST_F(OrdersTest, NothingLeavesForWhoIsSuspendedAndOthersGoOn) {
  EXPECT_EQ(order("suspend party acme"), "");
  const std::string stopped = last;
  EXPECT_EQ(give("support", "acme"), "party.suspended");
  EXPECT_EQ(give("desk", "desk"), "party.suspended") << "acme operates it";
  EXPECT_EQ(give("own", "app"), "");
  EXPECT_EQ(put("acme", SubjectsListed{"profile", 1, {}, 9}), "party.suspended");
  EXPECT_EQ(put("acme", Deposited{"profile", ana, 1, 1, {}}), "") << "deposits go on";
  const auto flow = ledger.plan()->find_flow("support").value();
  EXPECT_EQ(ledger.may_release(flow, ana, 1, now).error().slug, "party.suspended");
  ASSERT_EQ(ledger.suspensions(now).size(), 1u);
  EXPECT_EQ(ledger.suspensions(now)[0].signed_by, std::vector<std::string>{"treasury"});
  EXPECT_EQ(order("resume " + stopped), "");
  EXPECT_EQ(give("support", "acme"), "");
  EXPECT_EQ(order("resume " + stopped), "order.unknown");
}

TEST_F(OrdersTest, AnOrderCountsOnce) {
  const Order once = order_of("suspend party acme");
  EXPECT_EQ(give(once), "");
  EXPECT_EQ(give(once), "order.known");
  EXPECT_EQ(order("resume " + last), "");
  EXPECT_EQ(give(once), "order.known") << "an old one brings nothing back";
  now += 8 * kDay;
  EXPECT_EQ(give(once), "order.old");
}

TEST_F(OrdersTest, OnlyOfThisAgreementAndOfThisTime) {
  Order other = order_of("suspend party acme");
  other.agreement = "another";
  EXPECT_EQ(give(other), "order.agreement");
  Order early = order_of("suspend party acme");
  early.signed_at = now + 6 * kMinute;
  EXPECT_EQ(give(early), "order.future");
  early.signed_at = now + 4 * kMinute;
  EXPECT_EQ(give(early), "");
  for (const auto& [says, slug] : std::vector<std::pair<std::string, std::string>>{
           {"suspend party acmee", "order.party"},
           {"suspend flow supporting", "order.flow"},
           {"suspend module ranker", "order.module"},
           {"revoke certificates of nobody before 2026-11-23T00:00:00.000Z", "order.party"}}) {
    EXPECT_EQ(order(says), slug) << says;
  }
}

TEST_F(OrdersTest, OnlyWhoMaySignsIt) {
  EXPECT_EQ(order("suspend party acme", {0, 1}), "agreement.suspend.quorum");
  EXPECT_EQ(order("suspend party acme", {}), "agreement.suspend.quorum");
  EXPECT_EQ(order("suspend party acme"), "");
  const std::string stopped = last;
  EXPECT_EQ(order("resume " + stopped, {0}), "agreement.resume.quorum");
  adopt(2, "{signed-by: [operator, overseer]}");
  EXPECT_EQ(give("support", "acme"), "party.suspended") << "it outlives the agreement";
  EXPECT_EQ(order("resume " + stopped), "agreement.resume.quorum");
  EXPECT_EQ(order("resume " + stopped, {0, 2}), "");
  adopt(3, "");
  EXPECT_EQ(order("suspend party acme"), "agreement.suspend.undeclared");
}

TEST_F(OrdersTest, ASuspensionEndsByTheTimeOfTheLog) {
  const UnixMillis end = now + 10 * kMinute;
  EXPECT_EQ(order("suspend flow support until " + to_rfc3339(end)), "");
  EXPECT_EQ(give("support", "acme"), "flow.suspended");
  EXPECT_EQ(give("desk", "desk"), "");
  now = end - 1;
  EXPECT_EQ(give("support", "acme"), "flow.suspended");
  now = end;
  EXPECT_EQ(give("support", "acme"), "");
  const auto flow = ledger.plan()->find_flow("support").value();
  EXPECT_TRUE(ledger.may_flow(flow, end - kDay)) << "a clock that goes back changes nothing";
  EXPECT_TRUE(ledger.suspensions(0).empty());
}

TEST_F(OrdersTest, CertificatesAreRevokedByTheirPartyToo) {
  const std::string before = to_rfc3339(now);
  EXPECT_EQ(order("revoke certificate 1A2B of app", {0}), "agreement.suspend.quorum") << "acme's word on app's";
  EXPECT_EQ(order("revoke certificate 1A2B of acme", {0}), "");
  EXPECT_EQ(order("revoke certificates of app before " + before, {1}), "") << "the trustee issues them";
  const std::string revoked = last;
  EXPECT_EQ(order("suspend certificate 3C", {2}), "");
  const std::string suspended = last;
  const auto connect = [&](const char* party, const char* serial, UnixMillis issued) {
    const auto may = ledger.may_connect(party, serial, issued, now);
    return may ? "" : std::string(may.error().slug);
  };
  EXPECT_EQ(connect("acme", "1A2B", now), "certificate.revoked");
  EXPECT_EQ(connect("app", "1A2B", now), "");
  EXPECT_EQ(connect("app", "01", now - kDay), "certificate.revoked");
  EXPECT_EQ(connect("", "3C", now), "certificate.suspended");
  EXPECT_EQ(order("resume " + revoked), "order.final");
  EXPECT_EQ(order("resume " + suspended), "");
  EXPECT_EQ(connect("", "3C", now), "");
  EXPECT_EQ(give("own", "app"), "") << "a certificate is no party";
}

TEST_F(OrdersTest, ARevokedPartyGetsNothingUntilTheLogHasItsNewCertificate) {
  const auto used = [](const char* serial, UnixMillis issued) {
    return CertificateUsed{sha256(serial), serial, issued};
  };
  const UnixMillis issued = now - kDay;
  ASSERT_EQ(put("oak", ServerStarted{.binary = {}, .software = "holdfast", .rules = 3}), "");
  EXPECT_EQ(put("acme", used("1A", issued)), "");
  EXPECT_EQ(put("acme", used("1A", issued)), "certificate.known");
  EXPECT_EQ(order("revoke certificates of acme before " + to_rfc3339(now)), "");
  EXPECT_EQ(give("support", "acme"), "certificate.blocked");
  EXPECT_EQ(give("own", "app"), "");
  EXPECT_EQ(put("acme", used("1B", issued)), "certificate.blocked");
  EXPECT_EQ(put("acme", used("1C", now)), "");
  EXPECT_EQ(give("support", "acme"), "");
  EXPECT_EQ(order("suspend certificate 1C"), "");
  EXPECT_EQ(give("support", "acme"), "certificate.blocked");
  EXPECT_EQ(order("resume " + last), "");
  EXPECT_EQ(give("support", "acme"), "");
}

TEST_F(OrdersTest, TheEntrySaysWhatTheOrderSays) {
  Note note = *Note::create(order_of("suspend party acme").text());
  note.sign(keys[2]);
  const OrderGiven right = *ledger.judge_order(note, now);
  EXPECT_THROW(put("treasury", right), std::out_of_range) << "the log has no such document";
  documents[document_path(DocumentKind::order, right.document)] = note.encode();
  OrderGiven other = right;
  other.order = "suspend party app";
  EXPECT_EQ(put("treasury", other), "order.other");
  other = right;
  other.signed_by.clear();
  EXPECT_EQ(put("treasury", other), "order.other");
  EXPECT_EQ(put("oak", right), "party.wrong");
  documents[document_path(DocumentKind::order, right.document)] = "x" + note.encode();
  EXPECT_EQ(put("treasury", right), "order.forged");
  documents[document_path(DocumentKind::order, right.document)] = note.encode();
  EXPECT_EQ(put("treasury", right), "");
}

TEST_F(OrdersTest, StandInSnapshots) {
  EXPECT_EQ(order("suspend party acme"), "");
  EXPECT_EQ(order("revoke certificate 1A2B of app", {1}), "");
  for (const bool chosen : {false, true}) {
    if (chosen) put("subject", SubjectObjected{ana, "marketing"});
    const Bytes snapshot = ledger.snapshot();
    const auto restored = Ledger::restore(snapshot, reader());
    ASSERT_TRUE(restored) << restored.error().text();
    EXPECT_EQ(restored->snapshot(), snapshot);
    EXPECT_EQ(restored->suspensions(now).size(), 2u);
    for (std::size_t cut = 0; cut < snapshot.size(); ++cut) {
      EXPECT_FALSE(Ledger::restore(ByteView(snapshot).substr(0, cut), reader())) << cut;
    }
  }
}

TEST(Order, HasOneSpelling) {
  const std::string good =
      "Holdfast order\nagreement: us-users\norder: suspend party bytedance until 2026-12-24T00:00:00.000Z\n"
      "signed: 2026-12-21T13:30:00.000Z\nreason: an audit found a door open\n";
  const auto order = Order::parse(good);
  ASSERT_TRUE(order) << order.error().text();
  EXPECT_EQ(order->text(), good);
  EXPECT_EQ(order->says(), "suspend party bytedance until 2026-12-24T00:00:00.000Z");
  const auto with = [&](std::string_view from, std::string_view to) {
    std::string out = good;
    return out.replace(out.find(from), from.size(), to);
  };
  for (const std::string& text :
       {std::string(), good + "\n", good + "more: x\n", good.substr(0, good.size() - 1), with("order: s", "order:  s"),
        with("suspend party", "suspend  party"), with("00.000Z\nsigned", "00Z\nsigned"), with("12-24", "12-20"),
        with("suspend", "stop"), with("party", "order"), with("bytedance", "byte dance"), with("bytedance", ""),
        with("open", "o\u202epen"), with("reason: ", "reason:"), with("Holdfast", "holdfast"),
        with("suspend party bytedance", "revoke certificate 1A2B"), with("suspend party bytedance", "suspend"),
        with("suspend party bytedance until 2026-12-24T00:00:00.000Z", "revoke certificate 1a2b"),
        with("suspend party bytedance until 2026-12-24T00:00:00.000Z", "resume 12")}) {
    const auto other = Order::parse(text);
    EXPECT_FALSE(other) << text;
  }
}

}  // namespace
}  // namespace holdfast::ledger
