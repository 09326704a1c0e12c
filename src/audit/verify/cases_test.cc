// Runs tests/cases/evidence/*.case; their format is in the README beside them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <random>
#include <regex>
#include <set>

#include "audit/verify/case_builder_test.h"
#include "audit/verify/monitor.h"
#include "audit/verify/verify.h"

namespace holdfast::verify {
namespace {

constexpr const char* kCases = HOLDFAST_SOURCE_DIR "/tests/cases/evidence";
constexpr std::array kHistories{"honest", "workloads", "social", "kubernetes", "custody", "snapshots", "staff", "codes", "admins", "rehearsals"};

class EvidenceCase : public testing::TestWithParam<std::filesystem::path> {};

struct Deaf final : Listener {
  void on_entry(std::uint64_t, const evidence::Entry&, const ledger::Ledger&) override {}
  void on_end(const ledger::Ledger&) override {}
};

/// The codes that a monitor finds, if it starts from what the state file has verified.
std::set<std::string> monitored(Options options, const std::string& folder) {
  Position position{slurp(std::exchange(options.state_file, "")), true};
  Deaf deaf;
  Monitor monitor(options, folder);
  const Round round = monitor.advance(position, deaf, true).value();
  if (round.inconsistency) return {round.inconsistency->slug};
  std::set<std::string> out;
  if (round.lacks_cosignatures) out.insert("witness.quorum");
  for (const auto& [code, violations] : round.violations) out.insert(code);
  if (round.reached) {
    const Round next = monitor.advance(*round.reached, deaf, true).value();
    EXPECT_TRUE(next.reached && next.from == round.checkpoint.size && (next.damage || next.violations.empty()));
  }
  return out;
}

TEST_P(EvidenceCase, IsFoundForWhatItIs) {
  Case given(kCases, slurp(GetParam()));
  const TemporaryDirectory dir;
  const Options options = given.write(dir / "");
  const std::set<std::string> by_monitor = monitored(options, dir.str());
  const auto report = verify(options);
  ASSERT_TRUE(report) << report.error().text();
  std::vector<std::string> found;
  std::string told;
  for (const Finding& finding : report->findings) {
    found.push_back(given.name(finding));
    told += "found: " + found.back() + "    " + finding.text + "\n";
  }
  EXPECT_EQ(found, given.expected()) << told;
  EXPECT_EQ(report->verdict == Verdict::good, given.expected().empty());
  std::set<std::string> codes;
  for (const Finding& finding : report->findings) codes.insert(finding.slug);
  if (report->verdict == Verdict::inconsistent) {
    EXPECT_THAT(by_monitor, testing::ElementsAre(testing::AnyOfArray(codes)));
  } else {
    EXPECT_EQ(by_monitor, codes);
  }
}

INSTANTIATE_TEST_SUITE_P(Cases, EvidenceCase, testing::ValuesIn(all_cases(kCases)), [](const auto& tested) {
  std::string name = tested.param.stem().string();
  std::ranges::replace(name, '-', '_');
  return name;
});

TEST(EvidenceCases, OfANewerReleaseAskForAnUpgrade) {
  const TemporaryDirectory dir;
  const Options options = Case(kCases, "add: newer {\"like\":\"start\",\"rules\":99}\npasses\n").write(dir / "");
  Deaf deaf;
  const auto round = Monitor(options, dir.str()).advance({"", true}, deaf, true);
  const auto report = verify(options);
  ASSERT_FALSE(round || report);
  EXPECT_EQ(round.error().slug, "evidence.rules.unknown");
  EXPECT_THAT(report.error().what, testing::HasSubstr("upgrade"));
}

TEST(EvidenceCases, ChangeAnHonestHistoryWithEveryKindOfEntry) {
  std::set<std::string> kinds;
  for (const std::string history : kHistories) {
    Case honest(kCases, "history: " + history + "\npasses\n");
    const TemporaryDirectory dir;
    const auto report = verify(honest.write(dir / ""));
    ASSERT_TRUE(report) << report.error().text();
    for (const Finding& finding : report->findings) ADD_FAILURE() << honest.name(finding) << ": " << finding.text;
    for (const auto& [kind, count] : report->kinds) kinds.insert(kind);
  }
  EXPECT_EQ(kinds.size(), std::variant_size_v<evidence::EventKinds>);
}

class EvidenceCaseHistory : public testing::TestWithParam<const char*> {};
INSTANTIATE_TEST_SUITE_P(Cases, EvidenceCaseHistory, testing::ValuesIn(kHistories),
                         [](const auto& tested) { return std::string(tested.param); });

/// A trustee may put what happened in whatever order: nothing falls over it.
TEST_P(EvidenceCaseHistory, IsJudgedInAnyOrder) {
  const std::string history = GetParam();
  const std::string honest = slurp(std::string(kCases) + "/" + history + ".history");
  const std::regex entry("add: (\\S+)");
  std::vector<std::string> names;
  for (std::sregex_iterator at(honest.begin(), honest.end(), entry), end; at != end; ++at) names.push_back((*at)[1]);
  const unsigned seed = std::random_device()();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937 random(seed);
  for (int i = 0; i < 20; ++i) {
    std::ranges::shuffle(names, random);
    std::string moves = "history: " + history + "\nlog key\npasses\n";
    // With fewer moves, a short history would sometimes keep its order.
    for (std::size_t k = 1; k < names.size(); ++k) {
      if (i % 2 == 0 || k % 3 == 0 || k < 9) moves += "move behind " + names[k - 1] + ": " + names[k] + "\n";
    }
    const TemporaryDirectory dir;
    const auto report = verify(Case(kCases, moves).write(dir / ""));
    ASSERT_TRUE(report) << report.error().text();
    EXPECT_NE(report->verdict, Verdict::good) << moves;
  }
}

/// Every slug that the ledger and verify find something by has a case.
TEST(EvidenceCases, CoverEverySlug) {
  std::string cases;
  for (const auto& path : all_cases(kCases)) cases += slurp(path);
  // Of calls and of snapshots, and not of entries; what takes a thousand of them; and one that is told as another.
  // A missing private part needs an auditor's mirror, which tests/e2e/oversight/test_private_log.py makes.
  const std::set<std::string> elsewhere{
      "certificate.revoked", "certificate.suspended",   "order.many", "ticket.many", "ledger.snapshot.corrupt",
      "rules.missing",       "evidence.private.missing", "evidence.rules.unknown", "ledger.snapshot.outdated"};
  const std::regex slug(R"re((?:fail\(\s*Code::\w+,|refused\(|find\(|\?)\s*"([a-z-]+(?:\.[a-z-]+)+)")re");
  std::set<std::string> missing;
  for (const char* room : {HOLDFAST_SOURCE_DIR "/src/ledger", HOLDFAST_SOURCE_DIR "/src/audit/verify"}) {
    for (const auto& entry : std::filesystem::directory_iterator(room)) {
      if (entry.path().extension() != ".cc" || entry.path().string().ends_with("_test.cc")) continue;
      const std::string source = slurp(entry.path());
      for (std::sregex_iterator at(source.begin(), source.end(), slug), end; at != end; ++at) {
        const std::string name = (*at)[1];
        if (name.starts_with("verify.") || elsewhere.contains(name)) continue;  // nothing is found, but a call refused
        if (cases.find(" " + name + "\n") == std::string::npos) missing.insert(name);
      }
    }
  }
  EXPECT_THAT(missing, testing::IsEmpty());
}

}  // namespace
}  // namespace holdfast::verify
