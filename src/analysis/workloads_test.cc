// Confined workloads, as `ask`, `check` and `diff` see them.
#include <gmock/gmock.h>

#include <algorithm>

#include "analysis/answer.h"
#include "analysis/assurances.h"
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
using WorkloadEdits = std::initializer_list<std::pair<std::string_view, std::string_view>>;

constexpr std::string_view kWorkloadSection = R"(  module: {signed-by: [trustee, overseer]}
auditors: [watcher]
workloads:
  site:
    runs-as: backend
    collects: [user.name]
    destinations:
      mail: {host: mail.example, port: 587, protocol: smtp, party: mailer, use: essential.service.notifications, limit: 10MiB per day}
    ports:
      web: {port: 8000, to: subjects, limit: 100MiB per address and hour}
      api: {port: 8001, to: partner, use: analytics, from: [192.0.2.0/24], limit: 1MiB per address and hour}
)";

/// The base document with a workload, to which flow 'greeting' gives the year of birth.
std::string workload_document(WorkloadEdits edits = {}) {
  std::string out = base_document({{"collections:\n",
                                    "  backend: {role: recipient, country: US, operated-by: keeper}\n"
                                    "  mailer: {role: recipient, country: IE}\n"
                                    "  partner: {role: recipient, country: GB}\ncollections:\n"},
                                   {"flows:\n",
                                    "flows:\n  greeting: {to: backend, use: essential.service, "
                                    "gives: {profile: {birthdate: year}}}\n"}});
  out += kWorkloadSection;
  for (const auto& [from, to] : edits) {
    const auto at = out.find(from);
    EXPECT_NE(at, std::string::npos) << from;
    if (at != std::string::npos) out.replace(at, from.size(), to);
  }
  return out;
}

Answer ask_workload(std::string_view question, WorkloadEdits edits = {}) {
  return ask(reach_of(workload_document(edits)), question).value();
}

std::string workload_changes(const std::string& before, const std::string& after) {
  std::string out;
  for (const Change& change : compare(reach_of(before), reach_of(after))) {
    out += std::string(to_string(change.kind)) + " " + change.text + "\n";
  }
  return out;
}

TEST(Workloads, AnswersNameTheDestinationOrPort) {
  EXPECT_EQ(ask_workload("can mailer learn user.name").sentence,
            "Yes: 'mailer' can learn user.name in the clear, by destination 'mail' (mail.example:587) of workload "
            "'site'.");
  EXPECT_THAT(ask_workload("can GB learn user.demographic").sentence,
              HasSubstr("as year, by port 'api' of workload 'site'"));
  EXPECT_THAT(ask_workload("can watcher learn user.name").sentence, HasSubstr("by auditing workload 'site'"));
  EXPECT_THAT(ask_workload("can keeper learn user.name").sentence, HasSubstr("by hosting workload 'site'"));
  EXPECT_FALSE(ask_workload("can mailer learn user.demographic as clear").yes);
  EXPECT_THAT(ask(reach_of(workload_document()), "what can site learn").error().what, HasSubstr("its party 'backend'"));
}

TEST(Workloads, CellsHaveTheUseOfTheDestination) {
  const Reach reach = reach_of(workload_document());
  const auto cells = reach.of_party(reach.plan->find_party("mailer").value_or(0));
  ASSERT_EQ(cells.size(), 2u);
  for (const Cell& cell : cells) EXPECT_EQ(cell.use, "essential.service.notifications");
}

TEST(Workloads, ANoSaysWhereItRestsOnTheOperatorsWord) {
  const Answer answer = ask_workload("can IE learn user.health_and_medical");
  EXPECT_FALSE(answer.yes);
  EXPECT_THAT(answer.sentence,
              AllOf(HasSubstr("operator's word that port 'web' of workload 'site' serves only subjects"),
                    HasSubstr("collects no more than it declares")));
  EXPECT_THAT(answer.notes, Contains(HasSubstr("Holdfast enforces that workload 'site' connects only")));
  EXPECT_TRUE(ask_workload("can IE learn user.health_and_medical", {{"    collects: [user.name]\n", ""}}).yes);
}

TEST(Workloads, WhatIsCollectedIsHeld) {
  EXPECT_THAT(ask_workload("why can CN not learn user.name").sentence, Not(HasSubstr("No collection")));
  EXPECT_THAT(ask_workload("why can CN not learn user.financial").sentence, HasSubstr("no workload collects it"));
  EXPECT_THAT(ask_workload("can backend learn user.name").sentence,
              HasSubstr("collects user.name data from its users"));
}

TEST(Workloads, QuestionsAboutAFlowFollowItThroughTheWorkload) {
  EXPECT_TRUE(ask_workload("can mailer learn user.demographic by greeting").yes);
  EXPECT_FALSE(ask_workload("can mailer learn user.demographic by support").yes);
  EXPECT_FALSE(ask_workload("can mailer learn user.name by greeting").yes);
  const Answer without = ask_workload("what if greeting were removed");
  EXPECT_THAT(without.path, Contains(testing::Field(&Ground::text, HasSubstr("no longer reaches 'mailer'"))));
  EXPECT_THAT(without.path, Not(Contains(testing::Field(&Ground::text, HasSubstr("user.name")))));
}

TEST(Workloads, DestinationsEndWithTheAgreementButNotWithAFlow) {
  constexpr std::string_view kQuestion = "can mailer learn user.demographic on 2031-01-01";
  EXPECT_TRUE(ask_workload(kQuestion, {{"{to: backend,", "{to: backend, until: 2030-01-01,"}}).yes);
  EXPECT_FALSE(ask_workload(kQuestion, {{"version: 1\n", "version: 1\nuntil: 2030-01-01\n"}}).yes);
}

TEST(Workloads, AssurancesSeparateEnforcementFromAPartysWord) {
  EXPECT_TRUE(workload_assurances(*reach_of(base_document()).plan).empty());
  std::string enforced, declared;
  for (const Assurance& each : workload_assurances(*reach_of(workload_document()).plan)) {
    (each.is_enforced ? enforced : declared) += each.text + "\n";
  }
  EXPECT_THAT(enforced, AllOf(HasSubstr("'mail' (mail.example:587, at most 10MiB per day)"),
                              HasSubstr("from 192.0.2.0/24"), Not(HasSubstr("word"))));
  EXPECT_THAT(declared,
              AllOf(HasSubstr("serves only subjects"), HasSubstr("collects only user.name"),
                    HasSubstr("'mailer' (IE) operates mail.example:587"), HasSubstr("only 'partner' (GB) connects"),
                    HasSubstr("'desk' is operated by 'keeper'"), Not(HasSubstr("'backend' is operated by"))));
}

TEST(Workloads, ANoWithoutWorkloadsNamesTheOperatedByThatItRestsOn) {
  const Reach reach = reach_of(base_document());
  const auto rests_on_desk = Contains(HasSubstr("'desk' is operated by 'keeper'"));
  EXPECT_THAT(ask(reach, "can CN learn user.contact as clear").value().notes, rests_on_desk);
  EXPECT_THAT(ask(reach, "can CN learn user.contact").value().notes, Not(rests_on_desk));
  EXPECT_THAT(ask(reach, "can CN learn user.financial").value().notes, Not(rests_on_desk));
}

TEST(Workloads, LintCountsThePartiesOfWorkloadsAsActive) {
  std::string found;
  const std::string document =
      workload_document({{"to: backend", "to: desk"},
                         {"[user.name]", "[user.name, user.contact.address]"},
                         {"prohibitions:\n", "prohibitions:\n  - {never: user.name, to: {country: CN}}\n"}});
  for (const auto& finding : lint(reach_of(document))) found += finding.text() + "\n";
  EXPECT_THAT(found, AllOf(Not(HasSubstr("is unused")), Not(HasSubstr("no collection has a field")),
                           HasSubstr("joined by the workload that sends them to 'mailer'")));
}

TEST(Workloads, CheckWarnsOfDestinationsThatWillProbablyFail) {
  const auto notes = [](WorkloadEdits edits) { return check_notes(*reach_of(workload_document(edits)).plan); };
  EXPECT_THAT(notes({{"mail.example", "'2001:db8::1'"}}),
              Not(Contains(AllOf(StartsWith("line "), Not(HasSubstr("do not move to a successor"))))));
  EXPECT_THAT(notes({{"protocol: smtp, ", ""}}), Contains(HasSubstr("write 'protocol: smtp'")));
  EXPECT_THAT(notes({{"port: 587", "port: 465"}}), Contains(HasSubstr("write 'protocol: tls'")));
  EXPECT_THAT(notes({{"mail.example", "db"}}), Contains(HasSubstr("may be a container's name")));
}

TEST(Workloads, DiffReportsEveryTermInBothDirections) {
  struct Case {
    std::string_view from, to, forward, backward;
  };
  const Case cases[] = {
      {"mail.example", "post.example", "opens destination 'mail' of workload 'site' is at post.example:587", "opens"},
      {"port: 587", "port: 25", "opens destination 'mail' of workload 'site' is at mail.example:25", "opens"},
      {"protocol: smtp", "protocol: tcp", "loosens destination 'mail' of workload 'site' uses tcp", "tightens"},
      {"protocol: smtp", "protocol: tls", "tightens destination 'mail' of workload 'site' uses tls", "loosens"},
      {"party: mailer", "party: partner", "opens destination 'mail' of workload 'site' belongs to 'partner'", "opens"},
      {"essential.service.notifications", "marketing", "opens destination 'mail' of workload 'site' is for marketing",
       "opens"},
      {"10MiB per day", "11MiB per day", "loosens destination 'mail' of workload 'site' sends at most 11MiB",
       "tightens"},
      {"10MiB per day", "10MiB per week", "tightens destination 'mail'", "loosens"},
      {"10MiB per day", "1MiB per hour", "loosens destination 'mail'", "loosens"},
      {"port: 8000", "port: 8080", "opens port 'web' of workload 'site' has the port number 8080", "opens"},
      {"to: partner", "to: subjects", "opens port 'api' of workload 'site' is published to subjects", "opens"},
      {"192.0.2.0/24", "192.0.2.128/25", "tightens port 'api' of workload 'site' accepts connections from", "loosens"},
      {" from: [192.0.2.0/24],", "", "loosens port 'api' of workload 'site' accepts connections from any", "tightens"},
      {"100MiB", "1GiB", "loosens port 'web' of workload 'site' sends at most 1GiB", "tightens"},
      {"      web: {port: 8000, to: subjects, limit: 100MiB per address and hour}\n", "",
       "closes port 'web' of workload 'site' is removed", "opens port 'web' of workload 'site' is new"},
      {"    collects: [user.name]\n", "", "widens workload 'site' collects user; before: user.name", "narrows"},
      {"[user.name]", "nothing", "narrows workload 'site' collects, on the operator's word, nothing", "widens"},
      {"runs-as: backend", "runs-as: backend\n    dns: answer-all", "loosens workload 'site' gets a made-up address",
       "tightens workload 'site' gets addresses only"},
      {"runs-as: backend", "runs-as: mailer", "loosens 'backend' is no longer confined", "runs as 'backend'"},
  };
  const std::string plain = workload_document();
  for (const Case& each : cases) {
    const std::string edited = workload_document({{each.from, each.to}});
    EXPECT_THAT(workload_changes(plain, edited), HasSubstr(std::string(each.forward)));
    EXPECT_THAT(workload_changes(edited, plain), HasSubstr(std::string(each.backward))) << each.forward;
  }
}

TEST(Workloads, DiffOpensNothingWhenNothingWidens) {
  const std::string plain = workload_document();
  EXPECT_EQ(workload_changes(plain, workload_document({{"10MiB", "10240KiB"}})), "");
  const auto changes = compare(reach_of(workload_document({{"    collects: [user.name]\n", ""}})), reach_of(plain));
  EXPECT_FALSE(changes.empty());
  for (const Change& change : changes) EXPECT_FALSE(is_opening(change.kind)) << change.text;
}

TEST(Workloads, DiffReportsAWorkloadThatComesOrGoes) {
  const std::string with = workload_document(), without = with.substr(0, with.find("workloads:"));
  EXPECT_THAT(workload_changes(without, with), AllOf(StartsWith("opens"), HasSubstr("opens workload 'site' is new"),
                                                     HasSubstr("is new: mail.example:587 (smtp) of 'mailer'"),
                                                     HasSubstr("opens user.name reaches 'mailer' (IE) in the clear")));
  EXPECT_THAT(workload_changes(with, without), AllOf(HasSubstr("closes workload 'site' is removed"),
                                                     HasSubstr("loosens 'backend' is no longer confined")));
}

/// The staff of 'helper' get rights from the confined mirror, and have a port.
std::string staff_document(std::string_view from = "", std::string_view to = "") {
  return workload_document(
      {{"served-by: [desk]", "served-by: [desk, backend], mirrored-by: {party: backend, erase-within: 7d}"},
       {"collections:\n", "  helper: {role: recipient, country: MX}\ncollections:\n"},
       {"    collects: [user.name]\n",
        "    staff: {to: helper, use: essential.service, approved-by: trustee, for-at-most: 8h, rights: mirror, "
        "except: [7]}\n"},
       {"to: subjects,", "to: subjects, https: {hosts: [shop.example], staff-paths: [/admin/users]},"},
       {"    ports:\n",
        "    ports:\n      tools: {port: 8000, to: staff, limit: 1GiB per address and hour, https: {hosts: "
        "[tools.example]}}\n"},
       {from, to}});
}

std::string assurances_of(const std::string& document, bool is_enforced) {
  std::string out;
  for (const Assurance& each : workload_assurances(*reach_of(document).plan)) {
    if (each.is_enforced == is_enforced) out += each.text + "\n";
  }
  return out;
}

TEST(Staff, WithoutTheTermAnswersWarnOfAdministrators) {
  const Answer no = ask_workload("can CN learn user.name");
  EXPECT_FALSE(no.yes);
  EXPECT_THAT(no.sentence, HasSubstr("But the administrators of workload 'site' can read uncounted data"));
  const auto warns = Contains(HasSubstr("The administrators of workload 'site' can read people's data"));
  EXPECT_THAT(ask_workload("who can learn user.name").notes, warns);
  EXPECT_THAT(ask_workload("who can learn user.name", {{"to: subjects", "to: partner, use: analytics"}}).notes,
              Not(warns));
  EXPECT_THAT(ask(reach_of(staff_document()), "who can learn user.name").value().notes, Not(warns));
}

TEST(Staff, ReceiveAllThatTheWorkloadHoldsUntilTheAgreementEnds) {
  const Reach reach = reach_of(staff_document("version: 1\n", "version: 1\nuntil: 2030-01-01\n"));
  const Answer yes = ask(reach, "can MX learn user.name").value();
  EXPECT_THAT(yes.sentence, HasSubstr("in the clear, by administering workload 'site' under a ticket"));
  EXPECT_THAT(yes.ways, Contains(AllOf(testing::Field(&Way::to, "helper"), testing::Field(&Way::needs_ticket, true))));
  EXPECT_FALSE(ask(reach, "can MX learn user.name on 2031-01-01").value().yes);
  EXPECT_THAT(ask(reach, "can CN learn user.name").value().sentence,
              AllOf(HasSubstr("its tickets name and the service account '7'"), Not(HasSubstr("uncounted")),
                    Not(HasSubstr("'tools' of workload 'site' serves only subjects"))));
}

TEST(Staff, AssurancesClaimOnlyWhatHolds) {
  EXPECT_THAT(assurances_of(staff_document(), true),
              AllOf(HasSubstr("a ticket of 'helper' (MX) names"), HasSubstr("within 1 minute."),
                    HasSubstr("detects, and then revokes"), HasSubstr("port 'tools' of workload 'site' admits only"),
                    HasSubstr("at and below /admin/users")));
  EXPECT_THAT(assurances_of(staff_document(), false),
              AllOf(HasSubstr("covers every privileged role"), HasSubstr("no ticket for the service account '7'"),
                    HasSubstr("outlasts the ticket"), HasSubstr("read-only role"), Not(HasSubstr("is not confined")),
                    Not(HasSubstr("'tools' of workload 'site' serves only subjects"))));
  EXPECT_THAT(assurances_of(staff_document("{party: backend,", "{party: desk,"), false),
              HasSubstr("That mirror is not confined"));
  const std::string without_rights = staff_document("mirror, except: [7]", "none");
  EXPECT_THAT(assurances_of(without_rights, true), Not(HasSubstr("rights")));
  EXPECT_THAT(assurances_of(without_rights, false), HasSubstr("only on the operator's statement ('rights: none')"));
}

TEST(Staff, DiffReportsEveryTermInBothDirections) {
  struct Case {
    std::string_view from, to, forward, backward;
  };
  const Case cases[] = {
      {"to: helper", "to: [helper, mailer]", "opens the access of 'mailer' to the administration of workload 'site'",
       "closes the access of 'mailer' to the administration"},
      {"8h, rights", "9h, rights", "loosens the access of 'helper'", "tightens the access of 'helper'"},
      {"[7]", "[7, 8]", "opens workload 'site' lets the account '8'", "tightens workload 'site' no longer excepts"},
      {"[7]", "[7], confirm-within: 90m", "loosens workload 'site' closes its ports if",
       "1 minute; before: 90 minutes"},
      {"mirror, except: [7]", "none", "opens workload 'site' has 'rights: none'",
       "alters workload 'site' gives administrator's rights only by ticket: its present administrators lose them, "
       "except the service account '7'"},
      {"/admin/users", "/admin", "narrows port 'web' of workload 'site' refuses the path /admin\n",
       "widens port 'web' of workload 'site' loses the staff path /admin\n"},
      {"to: staff", "to: subjects", "opens port 'tools' of workload 'site' is published to subjects; before: staff",
       "narrows port 'tools' of workload 'site' is published to staff"},
  };
  for (const Case& each : cases) {
    const std::string edited = staff_document(each.from, each.to);
    EXPECT_THAT(workload_changes(staff_document(), edited), HasSubstr(std::string(each.forward)));
    EXPECT_THAT(workload_changes(edited, staff_document()), HasSubstr(std::string(each.backward)));
  }
  EXPECT_THAT(workload_changes(staff_document(), staff_document("/admin/users", "/admin")), Not(HasSubstr("widens")));
}

TEST(Staff, RemovingTheTermOpens) {
  const std::string plain = workload_document();
  const std::string with =
      plain + "    staff: {to: mailer, use: essential.service, approved-by: trustee, for-at-most: 1h, rights: none}\n";
  EXPECT_THAT(workload_changes(with, plain), StartsWith("opens workload 'site' loses 'staff'"));
  EXPECT_THAT(workload_changes(with, plain.substr(0, plain.find("workloads:"))), Not(HasSubstr("loses 'staff'")));
}

}  // namespace
}  // namespace holdfast::analysis
