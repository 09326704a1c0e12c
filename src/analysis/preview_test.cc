// What a signer sees, and what a version must decide before anybody can sign it.
#include "analysis/preview.h"

#include <gmock/gmock.h>

#include "agreement/checks/decisions.h"
#include "analysis/compare.h"
#include "analysis/fixture_test.h"

namespace holdfast::analysis {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr const char* kSiteTerms = R"(  module: {signed-by: [trustee, overseer]}
auditors: [watcher]
workloads:
  site:
    runs-as: backend
    snapshots: none
    collects: [user.name, user.device.ip_address]
    ports: {web: {port: 80, to: subjects, limit: 1MiB per address and hour, https: {hosts: [shop.example]}}}
)";

std::string with_site(const std::string& more) {
  return base_document({{"collections:\n", "  backend: {role: recipient, country: US}\ncollections:\n"}}) + kSiteTerms +
         more;
}

std::vector<std::string> undecided_in(const std::string& document) {
  std::vector<std::string> out;
  for (const agreement::Finding& each : list_undecided(*reach_of(document).plan)) out.push_back(each.message);
  return out;
}

TEST(Decisions, EachMissingProtectionNeedsAWaiver) {
  EXPECT_THAT(undecided_in(base_document()),
              ElementsAre(HasSubstr("of: auditors"), HasSubstr("for: account"), HasSubstr("for: support")));
  EXPECT_THAT(undecided_in(with_site("waivers: [{of: erase-within, for: [account], reason: It keeps no copy.}]\n")),
              ElementsAre(HasSubstr("for: support"), HasSubstr("of: staff"), HasSubstr("of: isolated")));
  EXPECT_THAT(undecided_in(base_document() + "waivers: [{of: erase-within, reason: A.}, {of: auditors, reason: B.}]\n"),
              IsEmpty());
}

TEST(Decisions, AReferenceSaysWhatItsPersonSees) {
  const auto with_reference = [](const std::string& more) {
    const std::string reports =
        "  reports:\n    from: [desk]\n    key: id\n    keep: 1y\n    fields:\n"
        "      about: {type: subject, category: user.social, on-erasure: remove";
    return base_document({{"flows:", reports + more + "\nflows:"}});
  };
  const auto is_open = Contains(HasSubstr("reports.about"));
  EXPECT_THAT(undecided_in(with_reference("}")), is_open);
  EXPECT_THAT(undecided_in(with_reference(", sees: all}")), Not(is_open));
  EXPECT_THAT(undecided_in(with_reference("}\n    withhold: [{fields: [subject], from: [about], reason: Safety.}]")),
              Not(is_open));

  const std::string open =
      with_reference("}") + "waivers: [{of: erase-within, reason: A.}, {of: auditors, reason: B.}]\n";
  const auto plan = reach_of(open).plan;
  EXPECT_FALSE(check_decided(plan.get(), *plan, open, {}));
  EXPECT_TRUE(check_decided(plan.get(), *plan, open, {}, /*is_offline=*/true)) << "it could not change the collection";
}

TEST(Decisions, ABlankCountryGivesNoAssurance) {
  const std::string draft = base_document({{"role: operator, country: CN", "role: operator, country: \"\""}});
  EXPECT_THAT(undecided_in(draft), Contains(HasSubstr("the country of party 'maker' is blank")));
  EXPECT_THAT(describe_abroad(reach_of(draft).plan), Contains("not known until each country is stated"));
}

TEST(Decisions, AWaiverOfStaffIsAChannelToTheOperator) {
  const std::string waived = with_site("waivers: [{of: staff, reason: Its administrators are trusted.}]\n");
  EXPECT_THAT(describe_abroad(reach_of(waived).plan), Contains(HasSubstr("by administering workload 'site'")));
  std::string prohibited = waived;
  prohibited.insert(prohibited.find("  - {never"), "  - {never: user.name, to: {country: CN}}\n");
  EXPECT_EQ(agreement::check(prohibited).findings.at(0).slug, "agreement.prohibition.broken");
}

TEST(Preview, AFirstVersionShowsItsConsequences) {
  const auto sections = preview(reach_of(base_document() + "waivers: [{of: auditors, reason: Open.}]\n"), {});
  EXPECT_THAT(sections.at(0).lines, ElementsAre(HasSubstr("'profile', for 5 years"), HasSubstr("'visits'")));
  EXPECT_THAT(sections.at(1).lines, Contains(HasSubstr("flow 'account'")));
  EXPECT_THAT(sections.at(2).lines, Contains(HasSubstr("flow 'support'")));
  EXPECT_THAT(sections.at(3).lines, IsEmpty());
  EXPECT_THAT(sections.at(4).lines, ElementsAre(HasSubstr("'auditors' is waived")));
}

TEST(Preview, ALaterVersionShowsNewDataAndWhatItDestroys) {
  const Reach before = reach_of(base_document());
  const Reach after = reach_of(base_document(
      {{"keep: 5y", "keep: 1y"},
       {"flows:", "  notes: {from: [desk], keep: 1y, fields: {text: {type: text, category: user.content}}}\nflows:"}}));
  EXPECT_THAT(preview(after, compare(before, after)).at(3).lines, ElementsAre(HasSubstr("profile")));
  EXPECT_THAT(compare(before, after), Contains(testing::Field(&Change::text, HasSubstr("'notes'"))));
}

}  // namespace
}  // namespace holdfast::analysis
