// What people chose about uses of their data, as the log tells of it: who is given by which flow from then on.
#include "ledger/subjects/choices.h"

#include "ledger/log_test.h"

namespace holdfast::ledger {
namespace {

using namespace evidence;

const Pseudonym ana = *Pseudonym::from("0123456789abcdef"), ben = *Pseudonym::from("1123456789abcdef");
constexpr std::string_view kGives = R"({"profile":{"email":"clear"}})";

class ChoicesTest : public testing::LogTest {
 protected:
  /// A flow to app for each of these, by names of one letter: "a".
  struct Wanted {
    std::string use, basis;
    std::string to = "app";
  };

  void adopt(const std::vector<Wanted>& flows, unsigned number = 1, const std::string& uses = "") {
    std::string text = "subjects: {country: US, served-by: [app]}\n" + uses + parties("US") +
                       "collections:\n  profile:\n    from: [app]\n"
                       "    keep: 5y\n    fields:\n      email: {type: text, category: user.contact.email}\nflows:\n";
    char name = 'a';
    for (const Wanted& flow : flows) {
      text += std::string("  ") + name++ + ":\n    to: " + flow.to + "\n    use: " + flow.use + "\n" +
              (flow.basis.empty() ? "" : "    basis: " + flow.basis + "\n") + "    gives: {profile: {email: clear}}\n";
    }
    LogTest::adopt(number, text);
  }
  std::string give(char flow, const Pseudonym& subject = ana) {
    return put("app", Released{std::string(1, flow), "app", subject, std::string(kGives), 1, {}, 9});
  }
};

TEST_F(ChoicesTest, AnObjectionHoldsForItsUseAndAllBeneath) {
  adopt({{"marketing.communications.email", ""}, {"marketing.advertising", ""}, {"essential.service", ""}});
  EXPECT_EQ(give('a'), "");
  EXPECT_EQ(put("subject", SubjectObjected{ana, "marketing"}), "");
  EXPECT_EQ(give('a'), "subject.objected");
  EXPECT_EQ(give('b'), "subject.objected");
  EXPECT_EQ(give('c'), "");
  EXPECT_EQ(give('a', ben), "");
  EXPECT_EQ(put("app", ChoiceWithdrawn{ana, "marketing"}), "");
  EXPECT_EQ(give('a'), "");
}

TEST_F(ChoicesTest, OnlyWhoMayComeIsOnRecordAsSignedIn) {
  adopt({{"essential.service", ""}});
  const auto open = [&](const char* party, const char* how, std::optional<Pseudonym> subject) {
    return put(party, SessionOpened{how, subject, 9});
  };
  EXPECT_EQ(open("app", "certificate", {}), "");
  EXPECT_EQ(open("stranger", "certificate", {}), "party.wrong");
  EXPECT_EQ(open("app", "link", {}), "party.wrong") << "nobody lets a party in";
  EXPECT_EQ(open("subject", "certificate", {}), "party.wrong");
  EXPECT_EQ(open("app", "link", ana), "");
  EXPECT_EQ(open("subject", "openid", ana), "");
  EXPECT_EQ(open("subject", "link", ana), "party.wrong");
  EXPECT_EQ(open("app", "openid", ana), "party.wrong") << "it would hide who let the subject in";
  EXPECT_EQ(put("app", ErasureAsked{ana}), "");
  EXPECT_EQ(open("subject", "openid", ana), "subject.erased");
}

TEST_F(ChoicesTest, TheNearestChoiceCountsAndAnObjectionEndsThoseBeneathIt) {
  adopt({{"marketing.communications.email", ""}, {"marketing.communications.sms", ""}});
  EXPECT_EQ(put("subject", SubjectObjected{ana, "marketing"}), "");
  EXPECT_EQ(put("subject", SubjectConsented{ana, "marketing.communications.email"}), "");
  EXPECT_EQ(give('a'), "") << "who objects to all and then asks for one gets the one";
  EXPECT_EQ(give('b'), "subject.objected");
  EXPECT_EQ(put("subject", SubjectObjected{ana, "marketing.communications"}), "");
  EXPECT_EQ(give('a'), "subject.objected") << "what was agreed to before the objection is covered by it";
  EXPECT_EQ(put("subject", SubjectConsented{ana, "marketing"}), "");
  EXPECT_EQ(give('a'), "subject.objected") << "a consent to more does not take back what was objected to";
}

TEST_F(ChoicesTest, AFlowThatNeedsConsentGivesOnlyWhoConsented) {
  adopt({{"marketing.communications.email", "consent"}});
  const agreement::FlowIndex flow = ledger.plan()->find_flow("a").value();
  EXPECT_EQ(give('a'), "subject.unconsented");
  EXPECT_TRUE(ledger.has_room(flow, now)) << "what limits have left has nothing to do with who consented";
  EXPECT_EQ(put("app", SubjectConsented{ana, "marketing.communications"}), "");
  EXPECT_EQ(give('a'), "");
  EXPECT_EQ(give('a', ben), "subject.unconsented");
  EXPECT_TRUE(ledger.may_use(ledger.plan()->flows[flow], ana));
  EXPECT_FALSE(ledger.may_use(ledger.plan()->flows[flow], ben));
  EXPECT_EQ(put("subject", ChoiceWithdrawn{ana, "marketing.communications"}), "");
  EXPECT_EQ(give('a'), "subject.unconsented");
}

TEST_F(ChoicesTest, AnObjectionStopsWhatTheLawLetsItStop) {
  adopt({{"functional.service", "contract"},
         {"functional.service", "legal obligation"},
         {"functional.service", "vital interests"},
         {"functional.service", "public interest"},
         {"functional.service", "legitimate interests"},
         {"marketing", "contract"},
         {"functional.service", "", "subject via app"},
         {"marketing", "", "subject via app"}});
  EXPECT_EQ(put("subject", SubjectObjected{ana, "functional"}), "");
  EXPECT_EQ(put("subject", SubjectObjected{ana, "marketing"}), "");
  for (const char flow : {'a', 'b', 'c'}) EXPECT_EQ(give(flow), "") << flow;
  for (const char flow : {'d', 'e', 'f'}) EXPECT_EQ(give(flow), "subject.objected") << flow;
  EXPECT_EQ(give('g'), "") << "people go on seeing what is held of them";
  EXPECT_EQ(give('h'), "subject.objected") << "nobody is written to for marketing against their will";
}

TEST_F(ChoicesTest, OnlyKnownUsesAndOnlyBySubjectsAndWhoServesThem) {
  const std::string own = "uses: {essential.service.moderation: Keeping reviews civil}\n";
  adopt({{"essential.service.moderation", ""}}, 1, own);
  EXPECT_EQ(put("acme", SubjectObjected{ana, "marketing"}), "party.wrong");
  EXPECT_EQ(put("subject", SubjectObjected{ana, "essential.service.moderation"}), "");
  EXPECT_EQ(put("subject", SubjectObjected{ana, "ana@example.org"}), "choice.use.unknown");
  EXPECT_EQ(put("subject", SubjectConsented{ana, ""}), "choice.use.unknown");
  EXPECT_EQ(put("subject", ChoiceWithdrawn{ana, "market"}), "choice.use.unknown");
  adopt({{"essential.service", ""}}, 2);
  EXPECT_EQ(put("subject", SubjectObjected{ben, "essential.service.moderation"}), "choice.use.unknown");
  EXPECT_EQ(put("subject", ChoiceWithdrawn{ana, "essential.service.moderation"}), "") << "it stood, and can go";
}

TEST_F(ChoicesTest, GoWithThePersonAndStayInSnapshots) {
  adopt({{"marketing", "consent"}});
  const Bytes before = ledger.snapshot();
  ASSERT_TRUE(Ledger::restore(before, reader()));
  put("subject", SubjectConsented{ana, "marketing"});
  put("subject", SubjectObjected{ben, "essential"});
  const Bytes snapshot = ledger.snapshot();
  const auto restored = Ledger::restore(snapshot, reader());
  ASSERT_TRUE(restored) << restored.error().text();
  EXPECT_EQ(restored->snapshot(), snapshot);
  const std::map<std::string, Choice> consented{{"marketing", Choice::consented}};
  EXPECT_EQ(restored->choices(ana), consented);
  for (std::size_t cut = 0; cut < snapshot.size(); ++cut) {
    EXPECT_FALSE(Ledger::restore(ByteView(snapshot).substr(0, cut), reader())) << cut;
  }
  EXPECT_EQ(put("subject", ErasureAsked{ana}), "");
  EXPECT_EQ(put("subject", SubjectConsented{ana, "marketing"}), "subject.erased");
  EXPECT_EQ(put("oak", ErasureDone{ana}), "");
  EXPECT_TRUE(ledger.choices(ana).empty());
  EXPECT_EQ(ledger.choices(ben).size(), 1u);
}

}  // namespace
}  // namespace holdfast::ledger
