#include "mirror/erasure/file_sweep.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "base/process.h"
#include "mirror/erasure/inspection.h"

namespace holdfast::mirror {
namespace {

using ::testing::ElementsAre;
using Rule = KnownFile::Rule;

struct FileSweep : ::testing::Test {
  workload::TemporaryFolder folder = workload::TemporaryFolder::create(std::filesystem::temp_directory_path()).value();
  std::filesystem::path root = folder.path();
  Claims claims;
  std::function<void()> after_asking = [] {};

  void write(const std::string& path) const {
    std::filesystem::create_directories((root / path).parent_path());
    std::ofstream(root / path) << path;
  }
  std::set<std::string> present() const {
    std::set<std::string> out;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(root)) {
      if (entry.is_regular_file()) out.insert(entry.path().lexically_relative(root));
    }
    return out;
  }
  SweptFiles sweep(const std::vector<KnownFile>& known) { return sweep_all({{"1", known}}).front().value(); }
  std::vector<Result<SweptFiles>> sweep_all(const std::vector<FilesOfPerson>& people) {
    StoreAddress address;
    address.folder = root;
    const auto ask = [this](std::span<const PathsOfPerson> asked) {
      std::vector<Result<Claims>> now(asked.size(), claims);
      after_asking();
      return now;
    };
    return sweep_files(*FileStore::open(address), people, ask, Sweep::remove);
  }
};

TEST_F(FileSweep, TheStrictestRuleOrClaimDecides) {
  for (const char* const path : {"u/1/own", "u/1/invoice", "u/1/shared", "u/1/ghost", "u/1/manual", "u/10/own", "old"})
    write(path);
  claims.paths = {{"u/1/shared", Claim::needed}, {"u/1/ghost", Claim::of_nobody}};
  const SweptFiles swept = sweep({{"", {"u/1", true}},
                                  {"", {"u/1/invoice"}, Rule::keep},
                                  {"", {"u/1/manual"}, Rule::report},
                                  {"", {"old"}, Rule::outdated},
                                  {"", {"u/1/own"}, Rule::outdated}});
  EXPECT_THAT(swept.needed, ElementsAre("u/1/invoice", "u/1/shared"));
  EXPECT_THAT(swept.doubtful, ElementsAre("old", "u/1/ghost"));
  EXPECT_THAT(present(), ElementsAre("old", "u/1/ghost", "u/1/invoice", "u/1/manual", "u/1/shared", "u/10/own"));
}

TEST_F(FileSweep, AHeldListThatIsTooLongProtectsAllOfThePersonsFiles) {
  write("u/1/held");
  const SweptFiles swept = sweep({{"", {"u/1", true}}, {"", {std::string(kOverlongList)}, Rule::keep}});
  EXPECT_THAT(swept.refusal, ::testing::HasSubstr("10,000 names"));
  EXPECT_THAT(present(), ElementsAre("u/1/held"));
}

TEST_F(FileSweep, VariantsGoAndStayWithTheirFile) {
  for (const char* const path :
       {"p/a.png", "p/a_1.webp", "p/a_2.png", "p/ab.png", "p/a_dir/x", "p/b.png", "p/b_1.png", "a_1.png"})
    write(path);
  claims.paths = {{"p/b.png", Claim::needed}, {"p/a_2.png", Claim::needed}};
  FileMapping mapped;
  mapped.variants = "_";
  sweep({{"", {"p/a.png"}, Rule::remove, &mapped}, {"", {"p/b.png"}, Rule::remove, &mapped}});
  EXPECT_THAT(present(), ElementsAre("a_1.png", "p/a_2.png", "p/a_dir/x", "p/ab.png", "p/b.png", "p/b_1.png"));
}

TEST_F(FileSweep, APrefixAroundSomebodyElsesRemovesNothing) {
  for (const char* const path : {"u/2/own", "u/unmapped"}) write(path);
  claims.prefixes = {{"u/2", Claim::needed}};
  EXPECT_NE(sweep({{"", {"u", true}}}).refusal, "");
  EXPECT_EQ(present().size(), 2);
}

TEST_F(FileSweep, SomebodyElsesWiderPrefixIsInDoubt) {
  write("u/1/own");
  claims.prefixes = {{"u", Claim::needed}};
  EXPECT_THAT(sweep({{"", {"u/1", true}}}).doubtful, ElementsAre("u/1/own"));
  EXPECT_EQ(sweep({{"", {"u/1/own"}}}).uncertain, 1);
  EXPECT_THAT(present(), ElementsAre("u/1/own"));
}

TEST_F(FileSweep, APathThatIsReusedDuringTheSweepStays) {
  for (int n = 1000; n <= 2000; ++n) write("u/" + std::to_string(n));
  after_asking = [this] { claims.paths["u/2000"] = Claim::needed; };
  sweep({{"", {"u", true}}});
  EXPECT_THAT(present(), ElementsAre("u/2000"));
}

TEST_F(FileSweep, PeopleShareAQuestionForEachThousandPathsButNoFailure) {
  FileMapping mapped;
  mapped.variants = "_";
  std::vector<FilesOfPerson> people;
  for (int n = 0; n < 600; ++n) {
    const std::string name = std::to_string(n);
    for (const char* const end : {".png", "_1.png"}) write("p/" + name + end);
    people.push_back({name, {{"", {"p/" + name + ".png"}, Rule::remove, &mapped}}});
  }
  std::filesystem::create_directory_symlink(root / "p", root / "link");
  people[7].known.push_back({"", {"link/8.png"}, Rule::remove, &mapped});
  int questions = 0;
  after_asking = [&] {
    ++questions;
    claims.paths["p/599.png"] = Claim::needed;
  };
  const auto swept = sweep_all(people);
  EXPECT_EQ(questions, 2);
  EXPECT_EQ(std::ranges::count_if(swept, [](const auto& each) { return !each; }), 1);
  EXPECT_THAT(present(), ElementsAre("p/599.png", "p/599_1.png", "p/7.png", "p/7_1.png"));
}

TEST(Outcome, AWaiverCoversOnlyWhatIsInDoubt) {
  InspectedPerson person;
  person.is_requested = person.may_clean_up = true;
  EXPECT_EQ(person.outcome(), "partly-checked");
  person.search = InspectedPerson::Search::complete;
  EXPECT_EQ(person.outcome(), "checked");
  person.rows.kept["invoices"] = 1;
  EXPECT_EQ(person.outcome(), "kept");
  person.residue = {{"mails", "body", 1}};
  EXPECT_EQ(person.outcome(), "residue-found");
  person.doubt = "unmounted";
  EXPECT_EQ(person.outcome(), "");
  person.is_waived = true;
  EXPECT_EQ(person.outcome(), "not-checked");
  person.files["disk"].reported = {"video"};
  EXPECT_EQ(person.outcome(), "");
}

}  // namespace
}  // namespace holdfast::mirror
