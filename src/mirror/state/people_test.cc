#include "mirror/state/people.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "base/process.h"

namespace holdfast::mirror {
namespace {

struct PeopleTransitions : ::testing::Test {
  static constexpr std::int64_t kUsers = 7, kStaff = 8;
  workload::TemporaryFolder folder = workload::TemporaryFolder::create(std::filesystem::temp_directory_path()).value();
  State state = State::open(folder.path()).value();
  People people{state};

  /// The stage and the hold. It also compares the cache with the table, and so fills the cache for the next step.
  std::string of(const std::string& id) {
    const Person cached = state.person(id);
    state.people_changed();
    const Person& stored = state.person(id);
    EXPECT_TRUE(cached.stage == stored.stage && cached.collection == stored.collection &&
                cached.pseudonym == stored.pseudonym);
    return state
        .value("SELECT coalesce(stage, 'live') || coalesce(' ' || hold, '') FROM people WHERE subject = ?", {id})
        .text;
  }
  State::Value retry_at(const std::string& id) {
    return state.value("SELECT retry_at FROM people WHERE subject = ?", {id});
  }
  void TearDown() override { EXPECT_TRUE(state.commit()); }
};

TEST_F(PeopleTransitions, ADeletionErasesOnlyOnceItIsApproved) {
  EXPECT_EQ(of("a"), "");
  people.admit("a", kUsers);
  EXPECT_EQ(of("a"), "live");
  people.note_deleted("a", kStaff, "1", false);
  EXPECT_EQ(of("a"), "live");
  people.note_deleted("a", kUsers, "1", false);
  people.begin_erasing("a");
  EXPECT_EQ(of("a"), "deleted");
  people.hold_new(Leaving::requested, "approved");
  people.hold_new(Leaving::deleted, "deletions");
  people.approve(Leaving::deleted, "bystanders");
  people.begin_erasing("a");
  EXPECT_EQ(of("a"), "deleted deletions");
  people.approve(Leaving::deleted, "deletions");
  people.begin_erasing("a");
  EXPECT_EQ(of("a"), "erasing approved");
  people.forget("a");
  EXPECT_EQ(of("a"), "");
}

TEST_F(PeopleTransitions, ASecondRowKeepsThePersonAndAReturnEndsTheDeletion) {
  people.admit("a", kUsers);
  state.run("INSERT INTO rows VALUES (?, '2', 'a', '', 1)", {kUsers});
  people.note_deleted("a", kUsers, "1", false);
  EXPECT_EQ(of("a"), "live");
  people.note_deleted("a", kUsers, "2", true);
  EXPECT_EQ(of("a"), "deleted missing");
  people.revive("a", kStaff);
  EXPECT_EQ(of("a"), "live");
}

TEST_F(PeopleTransitions, AMissingPersonWaitsForTheStreamOrAConfirmation) {
  people.add_missing("a", kUsers);
  people.vouch_for_deletion("a", kUsers);
  EXPECT_EQ(of("a"), "deleted");
  people.hold_all_as_missing(kStaff);
  EXPECT_EQ(of("a"), "deleted");
  people.hold_as_missing("a");
  people.add_missing("contested", kUsers);
  state.run("INSERT INTO doubts (subject, row) VALUES ('contested', '1')");
  people.approve_missing();
  EXPECT_EQ(of("a") + ", " + of("contested"), "deleted approved, deleted missing");
  people.approve_contested();
  EXPECT_EQ(of("contested"), "deleted approved");
  people.add_erasing("b", kUsers);
  EXPECT_EQ(of("b"), "erasing missing");
}

TEST_F(PeopleTransitions, OnlyAFailedOrCorrectedHookRunsAgain) {
  people.admit("a", kUsers);
  EXPECT_EQ(of("a"), "live");
  people.note_request("a", now());
  people.hold_new(Leaving::requested, "approved");
  people.note_request("a", now());
  EXPECT_EQ(of("a"), "requested approved");
  people.note_hook_result("a", fail(Code::unavailable, "mirror.erase", "", "the app is down"));
  EXPECT_GT(retry_at("a").number, 0);
  people.forget_hook_failures();
  EXPECT_TRUE(state.value("SELECT problem FROM people").is_null);
  people.note_hook_result("a", {});
  EXPECT_TRUE(retry_at("a").is_null);
  people.retry_hooks();
  EXPECT_TRUE(!retry_at("a").is_null && retry_at("a").number == 0);
  people.add_approved_request("b", kUsers);
  people.pause_requests();
  people.release_hold("a");
  EXPECT_EQ(of("a") + ", " + of("b"), "requested, requested requests");
}

TEST_F(PeopleTransitions, TheCacheFollowsPseudonymsAndCollections) {
  people.admit("a", kUsers);
  EXPECT_EQ(state.person("a").pseudonym, "");
  people.set_pseudonym("a", "p");
  EXPECT_EQ(state.person("a").pseudonym, "p");
  people.forget_pseudonyms();
  EXPECT_EQ(state.person("a").pseudonym, "");
  people.leave_collection(kUsers);
  EXPECT_EQ(state.person("a").collection, 0);
  people.set_collection("a", kStaff);
  EXPECT_EQ(state.person("a").collection, kStaff);
}

}  // namespace
}  // namespace holdfast::mirror
