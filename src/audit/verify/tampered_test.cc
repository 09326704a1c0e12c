#include <functional>
#include <random>

#include "audit/verify/fixture_test.h"

namespace holdfast::verify {
namespace {

using namespace evidence;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// What was done to the log.

TEST_F(Verify, NamesTheForgedEntry) {
  fill(600);
  write();
  const auto file = dir / "log" / "tile/entries/001";
  std::string bundle = slurp(file);
  // A digit of the digest of entry 256 + 44.
  std::size_t at = 0;
  for (int i = 0; i < 44; ++i)
    at += 2 + 256u * static_cast<unsigned char>(bundle[at]) + static_cast<unsigned char>(bundle[at + 1]);
  const std::size_t digest = bundle.find("\"digest\":\"", at) + 12;
  bundle[digest] = bundle[digest] == 'A' ? 'B' : 'A';
  spit(file, bundle);
  EXPECT_THAT(found(options()), ElementsAre("evidence.entry.forged@300"));
  EXPECT_EQ(report.verdict, Verdict::violations);
}

TEST_F(Verify, NamesTheForgedEntryOfThePartialBundle) {
  fill(20);
  write();
  const auto file = dir / "log" / "tile/entries/000.p/21";
  std::string bundle = slurp(file);
  bundle[bundle.size() - 3] ^= 1;
  spit(file, bundle);
  EXPECT_THAT(found(options()), ElementsAre("evidence.entry.forged@20"));
}

TEST_F(Verify, NamesTheEntryThatWasTakenOut) {
  fill(600);
  const auto right = log.entries;
  write();
  std::string bundle;
  for (std::size_t i = 256; i < 512; ++i) {
    if (i != 300) put_entry(bundle, right[i]);
  }
  spit(dir / "log" / "tile/entries/001", bundle);
  // Entries 300 and 301 differ in time only, so the hash tells them apart.
  EXPECT_THAT(found(options()), ElementsAre("evidence.entry.missing@300"));
}

TEST_F(Verify, NamesTheEntryThatWasPutIn) {
  fill(600);
  write();
  std::string bundle;
  for (std::size_t i = 256; i < 512; ++i) {
    if (i == 300) put_entry(bundle, "{}");
    put_entry(bundle, log.entries[i]);
  }
  spit(dir / "log" / "tile/entries/001", bundle);
  EXPECT_THAT(found(options()), ElementsAre("evidence.entry.surplus@256"));
}

TEST_F(Verify, FindsMissingAndTruncatedBundles) {
  fill(600);
  write();
  const auto file = dir / "log" / "tile/entries/001";
  const std::string bundle = slurp(file);
  spit(file, std::string_view(bundle).substr(0, bundle.size() - 1));
  EXPECT_THAT(found(options()), ElementsAre("evidence.entry.missing@511"));
  std::filesystem::remove(file);
  EXPECT_THAT(found(options()), ElementsAre("evidence.entry.missing@256"));
}

TEST_F(Verify, FindsBytesBehindTheLastEntryOfABundle) {
  fill(600);
  write();
  for (const char* path : {"tile/entries/001", "tile/entries/002.p/89"}) {
    const auto file = dir / "log" / path;
    const std::string bundle = slurp(file);
    spit(file, bundle + '\x01');
    EXPECT_THAT(found(options()), ElementsAre(testing::StartsWith("evidence.entry.surplus"))) << path;
    spit(file, bundle);
  }
  EXPECT_THAT(found(options()), IsEmpty());
}

TEST_F(Verify, FindsThatALogClaimsMoreThanItServes) {
  fill(20);
  write();
  const auto claim = [&](std::uint64_t size, const Hash& root) {
    Note note = *Note::create(Checkpoint{log.log_key.verifier().name(), size, root}.text());
    note.sign(log.log_key);
    spit(dir / "log" / "checkpoint", note.encode());
  };
  for (const std::uint64_t size : {~std::uint64_t{0}, ~std::uint64_t{0} - 300, std::uint64_t{1} << 63}) {
    claim(size, TileTree().root());
    EXPECT_THAT(found(options()), ElementsAre("evidence.checkpoint.malformed")) << size;
    EXPECT_EQ(report.verdict, Verdict::violations);
  }
  for (const std::uint64_t size : {(std::uint64_t{1} << 63) - 1, std::uint64_t{1} << 40}) {
    claim(size, TileTree().root());
    EXPECT_THAT(found(options()), testing::Contains(testing::StartsWith("evidence.entry.missing"))) << size;
  }
}

TEST_F(Verify, FindsForgedAndMissingTiles) {
  fill(600);
  write();
  const auto damage = [&](const std::string& path) {
    write();
    const auto file = dir / "log" / path;
    std::string tile = slurp(file);
    ASSERT_FALSE(tile.empty());
    tile[5] ^= 1;
    spit(file, tile);
  };
  for (const char* path : {"tile/0/001", "tile/0/002.p/89", "tile/1/000.p/2"}) {
    damage(path);
    EXPECT_THAT(found(options()), ElementsAre("evidence.tile.forged")) << path;
    write();
    std::filesystem::remove(dir / "log" / path);
    EXPECT_THAT(found(options()), ElementsAre("evidence.tile.missing")) << path;
  }
}

/// Whoever keeps a copy may do what they like to its files: a reader says so, and neither believes it nor falls over
/// it.
TEST_F(Verify, FindsWhateverIsDoneToAFile) {
  fill(600);
  log.submit(1);
  write();
  ASSERT_THAT(found(options()), IsEmpty());
  std::vector<std::filesystem::path> files;
  for (const auto& each : std::filesystem::recursive_directory_iterator(dir / "log")) {
    if (each.is_regular_file()) files.push_back(each.path());
  }
  const unsigned seed = std::random_device()();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937 random(seed);
  const std::vector<std::function<void(std::string&)>> ways = {
      [](std::string& bytes) { bytes.clear(); },
      [](std::string& bytes) { bytes.pop_back(); },
      [](std::string& bytes) { bytes += bytes; },
      [&](std::string& bytes) { bytes.resize(random() % bytes.size()); },
      [&](std::string& bytes) { bytes[random() % bytes.size()] ^= static_cast<char>(1 << random() % 7); },
      [&](std::string& bytes) { bytes = slurp(files[random() % files.size()]) + 'x'; },
  };
  for (const auto& file : files) {
    const std::string right = slurp(file);
    for (std::size_t way = 0; way <= ways.size(); ++way) {
      std::string wrong = right;
      if (way < ways.size()) ways[way](wrong);
      spit(file, wrong);
      if (way == ways.size()) std::filesystem::remove(file);
      EXPECT_THAT(found(options()), testing::Not(IsEmpty())) << file << " way " << way;
    }
    spit(file, right);
  }
}

TEST_F(Verify, BelievesNoSizeThatTheEntriesAreNotOf) {
  fill(599);
  for (const std::uint64_t size : {0, 1, 255, 256, 257, 511, 512, 513, 599, 601, 640, 767, 768, 769, 1024, 70'000}) {
    write();
    Note note = *Note::create(Checkpoint{log.log_key.verifier().name(), size, sha256("none")}.text());
    note.sign(log.log_key);
    spit(dir / "log" / "checkpoint", note.encode());
    Options with = options();
    with.log_key = log.log_key.verifier();
    EXPECT_THAT(found(with), testing::Not(IsEmpty())) << size;
    EXPECT_NE(report.verdict, Verdict::good) << size;
  }
}

TEST_F(Verify, FindsTreeThatWasNotSigned) {
  fill(20);
  write();
  const std::string checkpoint = log.checkpoint();
  log.entries[7] = log.entries[8];
  write();
  spit(dir / "log" / "checkpoint", checkpoint);
  const auto all = found(options());
  EXPECT_THAT(all, testing::Contains("evidence.root.wrong"));
  EXPECT_EQ(report.verdict, Verdict::inconsistent);
}

TEST_F(Verify, FindsWrongSignature) {
  write();
  spit(dir / "log" / "checkpoint", log.checkpoint(1, test_key("log.example/us", 7)));
  EXPECT_THAT(found(options()), ElementsAre("evidence.checkpoint.signature"));
  EXPECT_EQ(report.verdict, Verdict::inconsistent);
  EXPECT_THAT(report.findings[0].text, HasSubstr((dir / "log/checkpoint").string()));
}

TEST_F(Verify, NamesACheckpointThatIsNone) {
  write();
  const std::string path = (dir / "log/checkpoint").string(), whole = slurp(path);
  spit(path, "log\n" + whole.substr(whole.find("\n\n")));  // signed lines under a text that lacks two
  EXPECT_THAT(found(options()), ElementsAre("evidence.checkpoint.malformed"));
  EXPECT_THAT(report.findings[0].text, HasSubstr(path));
  spit(path, "no note");
  EXPECT_THAT(found(options()), ElementsAre(AllOf(HasSubstr(path), HasSubstr("note.malformed"))));
}

// Modules that were not released as agreed.

// What an earlier run, or somebody else, has seen.

class VerifyAgain : public Verify {
 protected:
  Options remembering() {
    Options out = options();
    out.state_file = (dir / "state").string();
    return out;
  }
  void first_run() {
    fill(300);
    write();
    ASSERT_THAT(found(remembering()), IsEmpty());
  }
};

TEST_F(VerifyAgain, GoesOnWhereItStopped) {
  first_run();
  for (unsigned i = 0; i < 3; ++i) log.append("acme", LogBuilder::support(i));
  write();
  EXPECT_THAT(found(remembering()), IsEmpty());
  EXPECT_EQ(report.from, 301u);
  fill(600);
  log.append("acme", LogBuilder::support(3));
  write();
  EXPECT_THAT(found(remembering()), ElementsAre("limit.exceeded@904"));  // the three before were not forgotten
  EXPECT_EQ(report.from, 304u);
  EXPECT_EQ(report.kinds["released"], 904u);
  EXPECT_THAT(found(remembering()), ElementsAre("limit.exceeded@904"));  // no trust in a log with findings
}

TEST_F(VerifyAgain, AllAgainWithOtherKeys) {
  first_run();
  Options with = remembering();
  with.parties.push_back(test_key("new", 8).verifier());
  EXPECT_THAT(found(with), IsEmpty());
  EXPECT_EQ(report.from, 0u);
}

TEST_F(VerifyAgain, FindsRollback) {
  first_run();
  log.entries.pop_back();
  write();
  EXPECT_THAT(found(remembering()), ElementsAre("evidence.rollback"));
  EXPECT_EQ(report.verdict, Verdict::inconsistent);
}

TEST_F(VerifyAgain, FindsSplitViewOfTheSameSize) {
  first_run();
  log.entries[200] = log.entries[199];
  write();
  EXPECT_THAT(found(remembering()), ElementsAre("evidence.split-view"));
  EXPECT_EQ(report.verdict, Verdict::inconsistent);
}

TEST_F(VerifyAgain, FindsRewrittenHistory) {
  first_run();
  log.entries[200] = log.entries[199];
  fill(400);
  write();
  EXPECT_THAT(found(remembering()), ElementsAre("evidence.split-view"));
}

TEST_F(VerifyAgain, KnowsWhenALogThatStandsStillHadItsLastEntry) {
  first_run();
  const UnixMillis last = log.now - 1;
  EXPECT_EQ(report.newest_at, last);
  EXPECT_THAT(found(remembering()), IsEmpty());
  EXPECT_EQ(report.from, 301u);
  EXPECT_EQ(report.newest_at, last);
}

TEST_F(VerifyAgain, ReadsAStateFileOfBeforeTheLastEntrysTime) {
  first_run();
  const std::string now = slurp(dir / "state");
  // Its time, the place with its length, and that there is no other place.
  const std::string place = std::filesystem::canonical(dir / "log");
  ASSERT_LT(place.size(), 128u);
  const std::string before = now.substr(0, now.size() - Hash::kSize - 8 - 1 - place.size() - 1);
  spit(dir / "state", before + std::string(sha256(before).view()));
  EXPECT_THAT(found(remembering()), IsEmpty());
  EXPECT_EQ(report.from, 301u);
  EXPECT_FALSE(report.newest_at);
  fill(1);
  write();
  EXPECT_THAT(found(remembering()), IsEmpty());
  EXPECT_EQ(report.newest_at, log.now - 1);
}

TEST_F(VerifyAgain, TellsARestoredCopyThatWasServedFromALogThatWasRewritten) {
  first_run();
  const std::string before = slurp(dir / "state");
  Options at_copy = remembering();
  at_copy.log = (dir / "copy").string();
  log.append("acme", LogBuilder::support(1));  // as it was started
  log.write(dir / "copy");
  at_copy.keep_state = true;
  EXPECT_THAT(found(at_copy), IsEmpty());
  EXPECT_EQ(slurp(dir / "state"), before);
  at_copy.keep_state = false;
  EXPECT_THAT(found(at_copy), IsEmpty());
  log.entries.pop_back();
  fill(5);
  write();
  EXPECT_THAT(found(remembering()), ElementsAre("evidence.split-view"));
  EXPECT_EQ(report.verdict, Verdict::inconsistent);
  EXPECT_THAT(report.findings[0].text, testing::HasSubstr("although it extends everything that was seen here before"));
  EXPECT_THAT(report.findings[0].text, testing::HasSubstr("--forget " + at_copy.log));
  Options without = remembering();
  without.forget = at_copy.log;
  EXPECT_THAT(found(without), IsEmpty());
  EXPECT_THAT(found(remembering()), IsEmpty());
  EXPECT_EQ(report.from, 306u);
  EXPECT_EQ(verify(without).error().slug, "verify.state.forget") << "it is forgotten";
}

TEST_F(VerifyAgain, FindsARollbackOfThisLogBehindThatOfACopy) {
  first_run();
  Options at_copy = remembering();
  at_copy.log = (dir / "copy").string();
  log.append("acme", LogBuilder::support(1));
  log.write(dir / "copy");
  EXPECT_THAT(found(at_copy), IsEmpty());
  for (int i = 0; i < 10; ++i) log.entries.pop_back();
  write();
  EXPECT_THAT(found(remembering()), ElementsAre("evidence.rollback", "evidence.rollback"));
  Options without = remembering();
  without.forget = at_copy.log;
  EXPECT_THAT(found(without), ElementsAre("evidence.rollback")) << "what it showed here counts still";
}

TEST_F(VerifyAgain, RefusesDamagedState) {
  first_run();
  std::string state = slurp(dir / "state");
  state[state.size() / 2] ^= 1;
  spit(dir / "state", state);
  const auto run = verify(remembering());
  ASSERT_FALSE(run);
  EXPECT_EQ(run.error().slug, "verify.state.corrupt");
}

TEST_F(Verify, FindsSplitViewBesideAnotherHoldersCheckpoint) {
  fill(300);
  spit(dir / "theirs", log.checkpoint(100, log.log_key));
  write();
  Options with = options();
  with.also = {(dir / "theirs").string()};
  EXPECT_THAT(found(with), IsEmpty());
  log.entries[50] = log.entries[49];
  write();
  EXPECT_THAT(found(with), ElementsAre("evidence.split-view"));
  spit(dir / "theirs", log.checkpoint(301, log.log_key));
  log.entries.resize(200);
  write();
  EXPECT_THAT(found(with), ElementsAre("evidence.rollback"));
}

}  // namespace
}  // namespace holdfast::verify
