// The channels besides flows' fields, as `ask`, `check` and `diff` see them.
#include "analysis/notes.h"

#include <gmock/gmock.h>

#include <algorithm>

#include "agreement/agreement.h"
#include "analysis/answer.h"
#include "analysis/compare.h"
#include "analysis/fixture_test.h"
#include "analysis/lint.h"

namespace holdfast::analysis {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;
using Edit = std::pair<std::string_view, std::string_view>;

constexpr Edit kAuditors{"parties:\n", "auditors: [watcher]\nparties:\n"};
constexpr Edit kSharedVisits{"from: [desk]\n    key", "from: [desk, maker]\n    key"};
constexpr Edit kMakerPages{"birthdate: year}}", "birthdate: year}, visits: {spent: range of 60}}"};
constexpr Edit kEmailKeys{"key: visit", "key: {name: visit, category: user.contact.email}"};
constexpr Edit kNoBehaviour{"prohibitions:\n",
                            "prohibitions:\n  - {never: user.behavior, to: {country: CN}, unless: aggregate}\n"};

Answer answer_of(const std::string& document, std::string_view question) {
  const auto checked = agreement::check(document);
  return ask(analyse(checked.plan ? checked.plan : checked.broken), question).value();
}

std::string findings_of(const agreement::Checked& checked) {
  std::string out;
  for (const auto& finding : checked.findings) out += finding.text() + "\n";
  return out;
}

std::string diff_of(const std::string& before, const std::string& after) {
  std::string out;
  for (const Change& change : compare(reach_of(before), reach_of(after))) {
    out += std::string(to_string(change.kind)) + " " + change.text + "\n";
  }
  return out;
}

std::vector<std::string> ways_of(const std::string& document, std::string_view question) {
  std::vector<std::string> out;
  for (const Way& way : answer_of(document, question).ways) {
    if (!way.text.empty()) out.push_back(way.text);
  }
  return out;
}

TEST(Channels, EveryAnswerStatesThePublicLog) {
  for (const auto* question : {"can CN learn user.name", "who can learn user", "what can GB learn",
                               "why can CN not learn user.account", "what if support were removed"}) {
    EXPECT_THAT(answer_of(base_document(), question).notes, Contains(HasSubstr("names no auditors")));
  }
}

TEST(Channels, EachWayIsListedOnce) {
  EXPECT_THAT(ways_of(base_document({kSharedVisits, kMakerPages}), "what can maker learn"),
              testing::ElementsAre(AllOf(HasSubstr("by flow 'support'"), HasSubstr("visits.spent as range of 60")),
                                   HasSubstr("by flow 'report'"),
                                   AllOf(HasSubstr("by its deposits"), HasSubstr("subject ids"))));
}

TEST(Channels, ADepositorOfASharedCollectionLearnsAllOfIt) {
  const std::string document = base_document({kSharedVisits, kNoBehaviour});
  const Answer answer = answer_of(document, "what can maker learn");
  const auto is_open = [](const Way::Item& item) { return item.name == "visits.spent" && item.while_suspended; };
  EXPECT_TRUE(
      std::ranges::any_of(answer.ways, [&](const Way& way) { return std::ranges::any_of(way.items, is_open); }));
  EXPECT_THAT(findings_of(agreement::check(document)), HasSubstr("sees from its deposits into 'visits'"));
  const auto adopted = agreement::check_adopted(document);
  ASSERT_TRUE(adopted.plan) << findings_of(adopted);
  EXPECT_THAT(adopted.plan->objections, Contains(testing::Field(&agreement::Objection::revision, 3)));
}

TEST(Channels, NothingIsSaidOnlyWhereItIsTrue) {
  EXPECT_THAT(answer_of(base_document(), "can GB learn user.behavior").sentence,
              AllOf(StartsWith("No: no field of user.behavior"), HasSubstr("public log")));
  const Answer audited = answer_of(base_document({kAuditors}), "can GB learn user.behavior");
  EXPECT_EQ(audited.sentence, "No: nothing of user.behavior can reach GB, in any form.");
  EXPECT_THAT(audited.notes, Not(Contains(HasSubstr("public log"))));
  const Answer later = answer_of(base_document({kAuditors, {"version: 1", "version: 2"}}), "what can GB learn");
  EXPECT_THAT(later.sentence, StartsWith("GB can learn no field."));
  EXPECT_THAT(later.notes, Contains(HasSubstr("stay linkable")));
}

TEST(Channels, UncategorisedKeysOfOthersAreNamed) {
  const std::string document = base_document({kSharedVisits, kMakerPages});
  const Answer answer = answer_of(document, "can CN learn user.name");
  EXPECT_THAT(answer.sentence, AllOf(StartsWith("No: no field of"), HasSubstr("Uncategorised record keys")));
  EXPECT_THAT(ways_of(document, "can CN learn user.name"),
              Contains(AllOf(HasSubstr("visits.visit"), HasSubstr("'maker' (CN)"))));
  EXPECT_THAT(lint(reach_of(document)),
              Contains(testing::Field(&agreement::Finding::slug, "analysis.key.uncategorised")));
  EXPECT_THAT(diff_of(base_document({kSharedVisits}), document),
              HasSubstr("opens 'maker' receives the record keys of 'visits' by flow 'support'"));
}

TEST(Channels, NotesNameUncategorisedDataAndOwnDeposits) {
  const std::string document = base_document({kSharedVisits, kMakerPages});
  for (const auto* question : {"can CN learn user.name", "who can learn user", "what can GB learn",
                               "why can CN not learn user.account", "what if support were removed"}) {
    EXPECT_THAT(
        answer_of(document, question).notes,
        AllOf(Contains(AllOf(StartsWith("the record keys"), HasSubstr("visits.visit"), HasSubstr("'maker' (CN)"))),
              Contains(StartsWith("subject ids are uncategorised")),
              Contains(StartsWith("the exact deposit times of"))));
  }
  EXPECT_THAT(answer_of(document, "what can maker learn").notes, Contains(StartsWith("'maker' deposits visits.")));
  EXPECT_THAT(answer_of(base_document({kEmailKeys}), "what can desk learn").notes,
              Not(Contains(HasSubstr("visits.visit"))));
}

TEST(Channels, CategorisedKeysAndIdsCountLikeFields) {
  const std::string keys = base_document({kSharedVisits, kMakerPages, kEmailKeys});
  EXPECT_EQ(answer_of(keys, "can CN learn user.contact as clear").sentence,
            "Yes: CN can learn user.contact.email in the clear, by flow 'support', through 'maker'.");
  EXPECT_THAT(findings_of(agreement::check_adopted(keys)), HasSubstr("receives the record keys of 'visits'"));
  const std::string ids = base_document({kSharedVisits, {"served-by:", "id-category: user.contact.email, served-by:"}});
  EXPECT_TRUE(answer_of(ids, "can CN learn user.contact as clear").yes);
  EXPECT_THAT(findings_of(agreement::check_adopted(ids)), HasSubstr("lists the ids of the subjects in 'visits'"));
}

TEST(Channels, ASoleDepositorsOwnKeysAreANote) {
  const std::string document =
      base_document({{"from: [desk]\n    key", "from: [maker]\n    key"}, kMakerPages, kEmailKeys});
  EXPECT_EQ(findings_of(agreement::check(document)), "");
  const Answer answer = answer_of(document, "can CN learn user.contact as clear");
  EXPECT_FALSE(answer.yes);
  EXPECT_THAT(answer.sentence, HasSubstr("A sole depositor"));
}

TEST(Channels, CustodyAndDepositTimesAreCorrectedChecks) {
  const std::string custody =
      base_document({{"trustee, country: US", "trustee, country: CN"}, {", operated-by: keeper", ""}});
  EXPECT_THAT(answer_of(custody, "can CN learn user.account").sentence,
              "Yes: CN can learn user.account in the clear, by custody of the vault, through 'keeper'.");
  for (const auto& [document, text] : {std::pair{custody, "holds the vault"},
                                       std::pair{base_document({kSharedVisits, kNoBehaviour}), "deposit times"}}) {
    EXPECT_THAT(findings_of(agreement::check(document)), HasSubstr(text));
    const auto adopted = agreement::check_adopted(document);
    ASSERT_TRUE(adopted.plan) << findings_of(adopted);
    EXPECT_THAT(objection_notes(*adopted.plan), Contains(HasSubstr(text)));
  }
}

TEST(Channels, ProhibitionsApplyToAuditorsButNotToThePublicLog) {
  EXPECT_EQ(findings_of(agreement::check(base_document({kNoBehaviour}))), "");
  const std::string document = base_document({kNoBehaviour, {"parties:\n", "auditors: [maker]\nparties:\n"}});
  EXPECT_THAT(findings_of(agreement::check_adopted(document)), HasSubstr("reads the private parts of all log entries"));
  EXPECT_THAT(answer_of(document, "can CN learn user.behavior").sentence, HasSubstr("as token, by auditing the log"));
}

TEST(Channels, DiffNamesAuditorsAndCategories) {
  const std::string audited = base_document({kAuditors});
  EXPECT_THAT(diff_of(base_document(), audited),
              AllOf(StartsWith("tightens"), HasSubstr("subject, through"), HasSubstr("Earlier entries stay linkable")));
  EXPECT_THAT(diff_of(audited, base_document()), StartsWith("opens the log no longer has auditors"));
  EXPECT_THAT(diff_of(audited, base_document({{"parties:\n", "auditors: [watcher, maker]\nparties:\n"}})),
              StartsWith("opens 'maker' reads the private parts"));
  EXPECT_THAT(diff_of(base_document({kEmailKeys}), base_document()),
              HasSubstr("loosens the record keys of 'visits' are uncategorised; before: user.contact.email"));
}

TEST(Channels, DiffNamesTheRegionAndSafeguards) {
  const Reach before = reach_of(base_document());
  auto plan = std::make_shared<agreement::Plan>(*before.plan);
  plan->home = {"CA", "US"};
  plan->home_name = "CA, US";
  plan->parties[0].safeguard = "standard clauses";
  const auto changes = compare(before, analyse(plan));
  ASSERT_EQ(changes.size(), 2u);
  EXPECT_EQ(changes[0].text, "the home region is CA, US; before: US");
  EXPECT_EQ(changes[1].text, "the declared safeguard for transfers to 'maker' is standard clauses; before: none");
}

}  // namespace
}  // namespace holdfast::analysis
