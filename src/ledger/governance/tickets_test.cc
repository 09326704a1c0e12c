// Flows that give by request alone, each approved by itself.
#include "ledger/log_test.h"

namespace holdfast::ledger {
namespace {

using namespace evidence;

const Pseudonym ana = *Pseudonym::from("0123456789abcdef"), ben = *Pseudonym::from("0123456789abcdeg"),
                eve = *Pseudonym::from("0123456789abcdeh");
constexpr std::string_view kGives = R"({"profile":{"email":"clear"}})";
constexpr UnixMillis kHour = 3'600'000, kDay = 24 * kHour;

class TicketsTest : public testing::LogTest {
 protected:
  void SetUp() override { adopt(1); }

  void adopt(unsigned number) {
    const std::string flow = ", use: essential.service, gives: {profile: {email: clear}}";
    LogTest::adopt(number,
                   "subjects: {country: US}\n" + parties("US") +
                       "collections:\n  profile:\n    from: [app]\n    keep: 5y\n    fields:\n"
                       "      email: {type: text, category: user.contact.email}\nflows:\n"
                       "  own: {to: app" +
                       flow + "}\n  desk: {to: acme" + flow +
                       ", by: request, approved-by: trustee, for-at-most: 4h, subjects-at-most: 20, "
                       "limit: 3 subjects per day}\n",
                   "  suspend: {signed-by: overseer}\n");
  }
  std::string give(std::optional<std::uint64_t> ticket, const Pseudonym& whose = ana) {
    Released released{"desk", "acme", whose, std::string(kGives), 1, {}, 9};
    released.ticket = ticket;
    return put("acme", released);
  }
  /// Its number; 0 when it is refused, and then `why` says so.
  std::uint64_t ask(std::uint64_t subjects = 2, std::uint64_t minutes = 120, const std::string& purpose = "a login") {
    const std::uint64_t number = index;
    why = put("acme", TicketAsked{"desk", purpose, minutes, subjects});
    return why.empty() ? number : 0;
  }
  /// "" when it is on record; `signer` by its place in `keys`: acme, oak, treasury.
  std::string order(const std::string& says, std::size_t signer = 1) {
    now += 1;
    const auto order = Order::parse("Holdfast order\nagreement: test\norder: " + says + "\nsigned: " + to_rfc3339(now) +
                                    "\nreason: she called\n");
    if (!order) return std::string(order.error().slug);
    Note note = *Note::create(order->text());
    note.sign(keys[signer]);
    last = to_hex(sha256(note.text).view());
    const auto judged = ledger.judge_order(note, now);
    if (!judged) return std::string(judged.error().slug);
    documents[document_path(DocumentKind::order, judged->document)] = note.encode();
    return put(judged->signed_by.front().substr(0, judged->signed_by.front().find('+')), *judged);
  }
  std::string approve(std::uint64_t ticket, const std::string& terms = "with 2 subjects for 2h") {
    return order("approve ticket " + std::to_string(ticket) + " of flow desk " + terms);
  }
  std::string refuse(std::uint64_t ticket) {
    return order("refuse ticket " + std::to_string(ticket) + " of flow desk");
  }

  std::string why, last;
};

TEST_F(TicketsTest, ATicketIsAskedForApprovedAndCountsPeople) {
  EXPECT_EQ(give({}), "ticket.missing");
  EXPECT_EQ(give(1), "ticket.unknown");
  const std::uint64_t ticket = ask();
  EXPECT_EQ(give(ticket), "ticket.waits");
  EXPECT_EQ(order("approve ticket " + std::to_string(ticket) + " of flow desk with 2 subjects for 2h", 0),
            "ticket.approver");
  EXPECT_EQ(approve(ticket, "with 3 subjects for 2h"), "ticket.large");
  EXPECT_EQ(approve(ticket, "with 2 subjects for 3h"), "ticket.large");
  EXPECT_EQ(approve(ticket), "");
  EXPECT_EQ(approve(ticket), "ticket.answered");
  EXPECT_EQ(give(ticket), "");
  EXPECT_EQ(give(ticket), "") << "again, which counts nobody twice";
  EXPECT_EQ(give(ticket, ben), "");
  EXPECT_EQ(give(ticket, eve), "ticket.spent");
  EXPECT_EQ(give(ticket, ben), "");
  ASSERT_NE(ledger.ticket(ticket), nullptr);
  EXPECT_EQ(ledger.ticket(ticket)->subjects, 2u);
  EXPECT_EQ(ledger.ticket(ticket)->releases, 4u);
  Released own{"own", "app", ana, std::string(kGives), 1, {}, 9};
  EXPECT_EQ(put("app", own), "");
  own.ticket = ticket;
  EXPECT_EQ(put("app", own), "ticket.needless");
}

TEST_F(TicketsTest, ItEndsByItselfAndEarlierByEither) {
  const auto flow = ledger.plan()->find_flow("desk").value();
  std::uint64_t ticket = ask();
  EXPECT_EQ(approve(ticket, "with 1 subjects for 90m"), "");
  const UnixMillis opened = now;
  EXPECT_TRUE(ledger.may_release(flow, ana, 1, opened + 90 * 60'000 - 1, ticket));
  EXPECT_EQ(ledger.may_release(flow, ana, 1, opened + 90 * 60'000, ticket).error().slug, "ticket.ended");
  now = opened + 90 * 60'000;
  EXPECT_EQ(put("app", Deposited{"profile", ana, 1, 1, {}}), "");
  EXPECT_EQ(ledger.may_release(flow, ana, 1, opened, ticket).error().slug, "ticket.ended")
      << "a clock that goes back opens nothing again";
  EXPECT_EQ(put("acme", TicketEnded{ticket}), "ticket.unknown");
  for (const std::string party : {"acme", "oak"}) {
    ticket = ask();
    EXPECT_EQ(approve(ticket), "");
    EXPECT_EQ(put("app", TicketEnded{ticket}), "party.wrong");
    EXPECT_EQ(put(party, TicketEnded{ticket}), "");
    EXPECT_EQ(give(ticket), "ticket.ended");
  }
  ticket = ask();
  EXPECT_EQ(approve(ticket), "");
  EXPECT_EQ(refuse(ticket), "") << "whoever approved it takes that back";
  EXPECT_EQ(give(ticket), "ticket.refused");
  EXPECT_EQ(approve(ticket), "ticket.answered");
}

TEST_F(TicketsTest, AStatedNumberIsNewAndTakesThePlaceOfTheIndex) {
  const std::uint64_t stated = ledger.lowest_free_ticket(), its_index = index;
  EXPECT_EQ(put("acme", TicketAsked{"desk", "a login", 120, 2, stated}), "");
  EXPECT_EQ(approve(its_index), "ticket.unknown");
  EXPECT_EQ(approve(stated), "");
  EXPECT_EQ(give(stated), "");
  EXPECT_EQ(put("acme", TicketAsked{"desk", "a login", 120, 2, stated}), "ticket.number");
  EXPECT_EQ(put("acme", TicketAsked{"desk", "a login", 120, 2, index + 1}), "ticket.number");
}

TEST_F(TicketsTest, WhatIsAskedForIsWithinTheAgreement) {
  EXPECT_EQ(ask(21), 0u);
  EXPECT_EQ(why, "ticket.large");
  EXPECT_EQ(ask(1, 241), 0u);
  EXPECT_EQ(why, "ticket.large");
  EXPECT_EQ(ask(1, 60, ""), 0u);
  EXPECT_EQ(why, "ticket.purpose");
  EXPECT_EQ(ask(1, 60, "two\nlines"), 0u);
  EXPECT_EQ(why, "ticket.purpose");
  EXPECT_EQ(put("app", TicketAsked{"desk", "x", 60, 1}), "release.recipient");
  EXPECT_EQ(put("app", TicketAsked{"own", "x", 60, 1}), "ticket.needless");
  const std::uint64_t late = ask();
  now += 7 * kDay;
  EXPECT_EQ(approve(late), "ticket.answered") << "nobody answered in time";
}

TEST_F(TicketsTest, LimitsSuspensionsRestrictionsAndAnotherAgreementHold) {
  const std::uint64_t ticket = ask(20, 240);
  EXPECT_EQ(approve(ticket, "with 20 subjects for 4h"), "");
  EXPECT_EQ(put("subject", SubjectRestricted{ana}), "");
  EXPECT_EQ(give(ticket), "subject.restricted");
  EXPECT_EQ(put("subject", SubjectUnrestricted{ana}), "");
  EXPECT_EQ(order("suspend flow desk", 2), "");
  EXPECT_EQ(give(ticket), "flow.suspended");
  EXPECT_EQ(order("resume " + last, 2), "");
  for (const Pseudonym& each : {ana, ben, eve}) EXPECT_EQ(give(ticket, each), "");
  EXPECT_EQ(give(ticket, *Pseudonym::from("0123456789abcdei")), "limit.exceeded");
  adopt(2);
  EXPECT_EQ(give(ticket), "ticket.ended");
}

TEST_F(TicketsTest, ASnapshotKeepsThemAndWhomTheyCounted) {
  const std::uint64_t ticket = ask(), refused = ask(), waits = ask();
  EXPECT_EQ(approve(ticket), "");
  EXPECT_EQ(refuse(refused), "");
  EXPECT_EQ(give(ticket), "");
  const Bytes snapshot = ledger.snapshot();
  auto restored = Ledger::restore(snapshot, reader());
  ASSERT_TRUE(restored);
  EXPECT_EQ(restored->snapshot(), snapshot);
  ledger = *std::move(restored);
  EXPECT_EQ(give(ticket, ben), "");
  EXPECT_EQ(give(ticket, eve), "ticket.spent");
  EXPECT_EQ(give(ticket), "");
  EXPECT_EQ(give(refused), "ticket.refused");
  EXPECT_EQ(give(waits), "ticket.waits");
  for (std::size_t size = 0; size < snapshot.size(); ++size) {
    EXPECT_FALSE(Ledger::restore(ByteView(snapshot).substr(0, size), reader())) << size;
  }
}

TEST_F(TicketsTest, ManyAnswersStopNoOtherOrders) {
  for (int i = 0; i < 1001; ++i) {
    const std::uint64_t ticket = ask();
    ASSERT_EQ(refuse(ticket), "") << i;
  }
  EXPECT_EQ(order("revoke certificate 1A"), "");
}

}  // namespace
}  // namespace holdfast::ledger
