// Regions, safeguards, and the corrected checks: what they put into a plan, which text cases cannot show.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "agreement/agreement.h"
#include "base/hash.h"

namespace holdfast::agreement {
namespace {

std::string shipped_pack(std::string_view reference) {
  std::ostringstream out;
  out << std::ifstream(fmt::format("{}/rules/{}.yaml", HOLDFAST_SOURCE_DIR, reference)).rdbuf();
  return out.str();
}

Result<std::string> read_shipped_pack(const PackReference& pack) {
  return shipped_pack(fmt::format("{}@{}", pack.name, pack.version));
}

/// One flow gives fields of one collection to `maker`.
struct Sketch {
  std::string pack{}, subjects = "country: US", maker = "country: CN", keeper = "country: US", more{};
  std::string collection = "from: [keeper]", category = "user.demographic.language", gives = "it: clear";

  std::string text() const {
    const std::string under =
        fmt::format("under: [{{rules: {}, sha256: {}{}}}]\n", pack, to_hex(sha256(shipped_pack(pack)).view()),
                    pack.starts_with("hipaa") ? ", for: maker" : "");
    return fmt::format(R"(holdfast: 1
agreement: sketch
version: 1
subjects: {{{}}}
parties:
  maker: {{role: operator, {}, key: maker+ac162852+AbKvlXaoR6r/PRT/9Vntrvs7m8zbDBVJfwudzTvY02sP}}
  keeper: {{role: trustee, {}, key: keeper+2360a64e+Af2SwdDaqxGaA0JziE6S1iY7o5wN+AXPjyqjBkOeW/Kd}}
collections:
  data: {{{}, keep: 1y, fields: {{it: {{type: text, category: {}}}, name: {{type: text, category: user.name}}}}}}
flows:
  out: {{to: maker, use: analytics, gives: {{data: {{{}}}}}}}
changes: {{agreement: {{signed-by: [operator, trustee]}}}}
{}{})",
                       subjects, maker, keeper, collection, category, gives, pack.empty() ? "" : under, more);
  }
  Checked checked() const { return check(text(), read_shipped_pack); }
  Checked adopted() const { return check_adopted(text(), read_shipped_pack); }
  Sketch& with_own(const std::string& own) {
    category = own;
    more = fmt::format("categories: {{{}: Ours}}\n", own);
    return *this;
  }
  /// The rules that do not hold always: "geolocation limited".
  std::string standing() const {
    const Checked result = checked();
    if (!result.plan && !result.broken) return result.findings.front().text();
    std::vector<std::string> out;
    for (const RuleStanding& rule : result.rules) {
      if (rule.stands != RuleStanding::Stands::always)
        out.push_back(fmt::format("{} {}", rule.rule, to_string(rule.stands)));
    }
    return fmt::format("{}", fmt::join(out, ", "));
  }
};

TEST(Region, DecidesWhoIsAbroad) {
  const struct {
    const char *region, *maker, *name;
    std::size_t size;
    bool abroad;
  } cases[] = {{"", "NL", "DE", 1, true},
               {", region: EU", "NL", "EU", 27, false},
               {", region: EU", "NO", "EU", 27, true},
               {", region: EEA", "NO", "EEA", 30, false},
               {", region: EEA", "NL, controlled-by: CN", "EEA", 30, true},
               {", region: [NL, DE]", "NL", "DE, NL", 2, false}};
  for (const auto& each : cases) {
    const PlanPtr plan =
        Sketch{.subjects = std::string("country: DE") + each.region, .maker = std::string("country: ") + each.maker}
            .checked()
            .plan;
    ASSERT_TRUE(plan) << each.region;
    EXPECT_EQ(plan->home_name, each.name);
    EXPECT_EQ(plan->home.size(), each.size);
    EXPECT_EQ(plan->is_abroad(0), each.abroad) << each.region << " " << each.maker;
  }
}

TEST(Safeguard, IsShownAsDeclaredByTheNewPackOnly) {
  Sketch sketch{.pack = "gdpr-transfers@3", .subjects = "country: DE", .keeper = "country: DE"};
  EXPECT_EQ(sketch.standing(), "transfer broken");
  sketch.maker += ", safeguard: binding-corporate-rules";
  const PlanPtr plan = sketch.checked().plan;
  ASSERT_TRUE(plan);
  EXPECT_EQ(plan->parties[0].safeguard, "binding-corporate-rules");
  EXPECT_THAT(plan->rules[0].cite,
              testing::EndsWith("for 'maker' by binding-corporate-rules, Art. 46(2)(b): declared, not proven"));
  sketch.pack = "gdpr-transfers@2";
  EXPECT_EQ(sketch.standing(), "transfer broken");
}

TEST(CorrectedChecks, OnlyObjectToAnAdoptedTrusteeAbroad) {
  Sketch sketch{.pack = "gdpr-transfers@2", .subjects = "country: DE", .maker = "country: DE", .keeper = "country: CN"};
  EXPECT_EQ(sketch.standing(), "transfer broken");
  const PlanPtr plan = sketch.adopted().plan;
  ASSERT_TRUE(plan);
  ASSERT_EQ(plan->objections.size(), 1U);
  EXPECT_EQ(plan->objections[0].finding.slug, "agreement.rules.broken");
  sketch.pack = "gdpr-transfers@3";
  EXPECT_FALSE(sketch.adopted().plan);
}

TEST(CorrectedChecks, OnlyObjectToAnAdoptedWitnessInTwoGroups) {
  const Sketch sketch{.more = R"(witnesses:
  keys: {one: witness.glasklar.is+90ad80e6+BLIQbbkGXsl/JeCcGIOSFnUabibY7YtB5IWlY9PRSYU2}
  groups: {left: {need: 1, of: [one]}, right: {need: 1, of: [one]}}
  quorum: {need: all, of: [left, right]}
)"};
  EXPECT_FALSE(sketch.checked().plan);
  const PlanPtr plan = sketch.adopted().plan;
  ASSERT_TRUE(plan);
  EXPECT_EQ(plan->objections.size(), 1U);
  EXPECT_EQ(plan->witnesses.groups[1].members.size(), 1U);
}

TEST(CorrectedPacks, CoverWhatTheirPredecessorsMissed) {
  const auto expect = [](Sketch sketch, bool is_hipaa, std::string_view expected) {
    sketch.pack = is_hipaa ? "hipaa-safe-harbor@3" : "us-28cfr202@2";
    EXPECT_EQ(sketch.standing(), "") << sketch.category;
    sketch.pack = is_hipaa ? "hipaa-safe-harbor@4" : "us-28cfr202@3";
    EXPECT_EQ(sketch.standing(), expected) << sketch.category << ", " << sketch.gives;
  };
  expect({}, false, "");
  expect(Sketch{}.with_own("user.location.gps"), false, "geolocation limited");
  expect({.category = "user.location.imprecise", .gives = "it: place to 3 decimals"}, false, "geolocation limited");
  expect({.category = "user.location.imprecise", .gives = "it: place to 1 decimal"}, false, "");
  const Sketch with_name{.gives = "it: clear, name: clear"};
  expect(Sketch(with_name).with_own("user.behavior.call_detail"), false, "identifiers limited");
  expect(Sketch(with_name).with_own("user.social.calls"), false, "identifiers limited");
  expect(Sketch(with_name).with_own("user.demographic.birthplace"), false, "");
  expect(Sketch{}.with_own("user.contact.address.county"), true, "geography broken, zip broken");
  expect({.category = "user.behavior.browsing_history"}, true, "devices broken");
  expect(Sketch{}.with_own("user.health_and_medical.diagnosis"), true, "");
}

TEST(CorrectedPacks, CountABirthplaceThatIsLinkedToADevice) {
  for (const auto& [pack, limits] : {std::pair("us-28cfr202@2", 0U), {"us-28cfr202@3", 1U}}) {
    std::string text =
        Sketch{.pack = pack, .gives = "it: clear, name: clear"}.with_own("user.demographic.birthplace").text();
    text.replace(text.find("user.name"), 9, "user.device.device_id");
    const PlanPtr plan = check(text, read_shipped_pack).plan;
    ASSERT_TRUE(plan);
    EXPECT_EQ(plan->limits.size(), limits) << pack;
  }
}

TEST(CorrectedPacks, CountKeysAndIds) {
  Sketch sketch{.pack = "us-28cfr202@3", .collection = "from: [keeper, maker], key: {name: k, category: user.payment}"};
  // The flow's pages can be counted, but a write confirms a key or a name without a count.
  EXPECT_EQ(sketch.standing(), "financial broken, identifiers broken");
  EXPECT_EQ(sketch.checked().broken->flows[0].limits.size(), 1U);
  sketch.pack = "us-28cfr202@2";
  EXPECT_EQ(sketch.standing(), "financial broken, identifiers broken");
  EXPECT_TRUE(sketch.adopted().plan->limits.empty());

  Sketch ids{.pack = "us-28cfr202@3", .subjects = "country: US, id-category: user.government_id"};
  ids.collection = "from: [keeper, maker]";
  EXPECT_EQ(ids.standing(), "identifiers broken");  // Its writes confirm names, too.
  EXPECT_TRUE(ids.adopted().plan);                  // Before revision 3, the id counted alone, which is not covered.
  ids.gives = "name: clear";
  EXPECT_EQ(ids.standing(), "identifiers broken");
  ids.collection = "from: [maker]";  // It lists only the ids that it supplied.
  EXPECT_EQ(ids.standing(), "");
}

}  // namespace
}  // namespace holdfast::agreement
