// Keys in files. tests/e2e/operations/test_hsm.py covers those in a token.
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <csignal>

#include "base/process.h"
#include "keys/key_history.h"
#include "keys/pkcs11/login_record.h"
#include "keys/stored_root_keys.h"

namespace holdfast::keys {
namespace {

struct Keys : ::testing::Test {
  workload::TemporaryFolder folder = workload::TemporaryFolder::create(::testing::TempDir()).value();
  std::string path = folder.path() + "/root.keys";
  pkcs11::Tokens tokens{folder.path()};
  RootKeySet leader = with_new_key({});
  KeyHistory history;

  RootKeySet with_new_key(const RootKeySet& set) {
    RootKeySet out = set.copy();
    out.add(vault::RootKey::of(Key256::random()), false, tokens).value();
    return out;
  }
  void publish(RootKeySet next) {
    history.record(leader, next);
    history = KeyHistory::decode(history.encode()).value();
    leader = std::move(next);
  }
  void rotate() {
    publish(with_new_key(leader));
    RootKeySet newest = leader.copy();
    newest.keys.erase(newest.keys.begin(), newest.keys.end() - 1);
    publish(std::move(newest));
  }
  /// Without keys if there is no change.
  RootKeySet followed(const RootKeySet& own) { return history.follow(own, tokens).value().value_or(RootKeySet()); }
  std::unique_ptr<StoredRootKeys> load() { return StoredRootKeys::load(path, tokens).value(); }
  void SetUp() override { leader.save(path).value(); }
};

TEST_F(Keys, AFollowerCatchesUpWithSeveralRotations) {
  const RootKeySet away = leader.copy();
  for (int i = 0; i < 3; ++i) rotate();
  const RootKeySet next = followed(away);
  ASSERT_EQ(next.ids(), leader.ids());
  EXPECT_EQ(next.keys[0].root.key.view(), leader.keys[0].root.key.view());
  EXPECT_TRUE(followed(next).keys.empty());
  EXPECT_EQ(history.encode().find(leader.keys[0].root.key.view()), Bytes::npos);
}

TEST_F(Keys, AFollowerKeepsBothKeysDuringARotation) {
  const RootKeySet own = leader.copy();
  publish(with_new_key(leader));
  EXPECT_EQ(followed(own).ids(), (std::vector{own.ids()[0], leader.ids()[1]}));
}

TEST_F(Keys, TheHistoryDropsNoKeyThatItDoesNotKnow) {
  const RootKeySet own = with_new_key(leader);
  rotate();
  EXPECT_EQ(followed(own).ids(), (std::vector{own.ids()[1], leader.ids()[0]}));
  EXPECT_TRUE(followed(with_new_key({})).keys.empty());
}

TEST_F(Keys, ADamagedHistoryGivesNoKey) {
  const RootKeySet own = leader.copy();
  rotate();
  Bytes bytes = history.encode();
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(KeyHistory::decode(bytes.substr(0, size))) << size;
  bytes.back() ^= 1;
  EXPECT_TRUE(vault::is_missing_root_key(KeyHistory::decode(bytes)->follow(own, tokens).error()));
}

TEST_F(Keys, TheHistoryStopsGrowing) {
  for (int i = 0; i < 257; ++i) rotate();
  const RootKeySet own = leader.copy();
  const std::size_t size = history.encode().size();
  rotate();
  EXPECT_EQ(history.encode().size(), size);
  EXPECT_EQ(followed(own).ids(), leader.ids());
}

TEST_F(Keys, AFormerKeyFileDoesNotLeadToAKeyInAToken) {
  const RootKeySet file = leader.copy();
  RootKeySet next = with_new_key(leader);
  next.uri = pkcs11::Uri::parse("pkcs11:token=a;object=root?pin-source=file:/absent").value();
  next.keys.back().wrapped = "wrapped by the token";
  publish(std::move(next));
  EXPECT_TRUE(vault::is_missing_root_key(history.follow(file, tokens).error()));
}

TEST_F(Keys, EachStepOfARotationSurvivesARestart) {
  const Bytes before = load()->wrap("old", "context").value();
  load()->add_new().value();
  const Bytes after = load()->wrap("new", "context").value();
  EXPECT_EQ(load()->unwrap(before, "context").value(), "old");
  load()->drop_old().value();
  EXPECT_EQ(load()->unwrap(after, "context").value(), "new");
  EXPECT_EQ(load()->unwrap(before, "context").value(), "old") << "a backup may still need the retired key";
  load()->destroy_retired(load()->retired_ids().at(0)).value();
  EXPECT_TRUE(vault::is_missing_root_key(load()->unwrap(before, "context").error()));
}

TEST_F(Keys, AKeyThatCannotBeSavedIsNotUsed) {
  const auto stored = load();
  rlimit before{};
  ::getrlimit(RLIMIT_FSIZE, &before);
  const rlimit small{8, before.rlim_max};
  std::signal(SIGXFSZ, SIG_IGN);
  ::setrlimit(RLIMIT_FSIZE, &small);
  const Result<void> added = stored->add_new();
  ::setrlimit(RLIMIT_FSIZE, &before);
  EXPECT_FALSE(added);
  EXPECT_EQ(stored->ids(), leader.ids());
  EXPECT_EQ(load()->ids(), leader.ids());
  EXPECT_TRUE(stored->add_new());
}

TEST_F(Keys, AForeignFileIsIgnoredAndTheNextRotationReplacesIt) {
  const auto stored = load();
  with_new_key({}).save(path).value();
  stored->follow_file().value();
  EXPECT_EQ(stored->ids(), leader.ids());
  stored->add_new().value();
  EXPECT_EQ(load()->ids().front(), leader.ids().front());
}

TEST_F(Keys, AFileThatOthersCanReadIsRefused) {
  ::chmod(path.c_str(), 0640);
  EXPECT_EQ(StoredRootKeys::load(path, tokens).error().slug, "key.file.wide");
}

TEST_F(Keys, AReportMayGrowButNotShrink) {
  const ServerReport report{"root", "log", true, leader.ids()[0], "sample", "problem"};
  const Bytes bytes = report.encode();
  EXPECT_EQ(ServerReport::decode(bytes + "of a later release"), report);
  EXPECT_FALSE(ServerReport::decode(bytes.substr(0, bytes.size() - 1)));
}

TEST_F(Keys, APinIsNotTriedAfterARejectionOrTwoUnfinishedLogins) {
  const auto record = [this] { return pkcs11::LoginRecord::open(folder.path() + "/login").value(); };
  record().note_attempt().value();
  EXPECT_FALSE(record().forbids_login());
  record().note_attempt().value();
  EXPECT_TRUE(record().forbids_login());
  record().note_success().value();
  EXPECT_FALSE(record().forbids_login());
  record().note_rejection().value();
  EXPECT_TRUE(record().forbids_login());
}

TEST_F(Keys, AnErrorAboutAUriDoesNotRepeatAPin) {
  for (const char* text : {"pkcs11:token=a?pin-value=s3cret", "pkcs11:token=a?pin=s3cret", "pkcs11:s3cret", "s3cret"})
    EXPECT_EQ(pkcs11::Uri::parse(text).error().text().find("s3cret"), std::string::npos) << text;
}

}  // namespace
}  // namespace holdfast::keys
