#include "ledger/log_test.h"
#include "ledger/modules/workloads.h"
#include "sealed/provenance/statement.h"

namespace holdfast::ledger {
namespace {

using namespace evidence;

class RolloutsTest : public testing::LogTest {
 protected:
  void SetUp() override {
    rules = 4;
    splits_entries = true;
    adopt_with(1, "");
    release("one");
    east = start(1, "east");
  }

  void adopt_with(unsigned number, const std::string& waivers, const std::string& snapshots = "{keep: 7d}") {
    adopt(number,
          "subjects: {country: US, served-by: [app]}\nauditors: [treasury]\n" + waivers + parties("US") +
              "workloads:\n  web: {runs-as: app, snapshots: " + snapshots + "}\n",
          "  module: {signed-by: [operator]}\n");
  }
  void release(const std::string& image) {
    ++now;
    const auto number = static_cast<std::uint32_t>(starts.size() + 1);
    const auto statement = sealed::workload_statement("web", number, {{{"main", sha256(image)}}});
    sealed::Envelope envelope{sealed::to_json(statement).value(), {}};
    envelope.sign(keys[0]);
    const Hash hash = sha256(envelope.encode());
    documents[document_path(DocumentKind::statement, hash)] = envelope.encode();
    ASSERT_EQ(put("acme", ModuleSubmitted{"web", number, statement.module, hash, 1}), "");
    ASSERT_EQ(put("acme", ModuleReleased{"web", number, statement.module, hash, {keys[0].verifier().text()}}), "");
    starts.push_back({"web", number, statement.module, {sha256(image)}, ""});
  }
  std::string try_start(std::uint32_t number, const std::string& machine) {
    WorkloadStarted started = starts.at(number - 1);
    started.machine = machine;
    return put("app", started);
  }
  std::uint64_t start(std::uint32_t number, const std::string& machine) {
    EXPECT_EQ(try_start(number, machine), "");
    return index - 1;
  }
  void save() { ASSERT_EQ(put("app", WorkloadSaved{"web", east, "saved"}), ""); }
  std::string end_hold(std::uint64_t instance, const std::string& result) {
    return put("app", WorkloadRehearsed{"web", static_cast<std::uint32_t>(starts.size()), result, instance});
  }
  std::string skip() {
    return put("oak", WorkloadRehearsed{"web", static_cast<std::uint32_t>(starts.size()), "skipped"});
  }
  void withdraw(std::uint32_t number) {
    ASSERT_EQ(put("acme", ModuleWithdrawn{"web", starts.at(number - 1).hash}), "");
  }
  bool serves(std::uint64_t instance) const { return ledger.current_workload("web", instance).has_value(); }

  std::vector<WorkloadStarted> starts;
  std::uint64_t east = 0;
};

TEST_F(RolloutsTest, EachMachineKeepsItsReleaseUntilItsOwnRehearsal) {
  const std::uint64_t west = start(1, "west");
  save();
  release("two");
  EXPECT_EQ(end_hold(east, "passed"), "workload.rehearsal") << "the snapshot is older than the release";
  save();
  EXPECT_EQ(try_start(2, "east"), "workload.release");
  EXPECT_EQ(end_hold(east, "passed"), "");
  EXPECT_FALSE(serves(east));
  EXPECT_TRUE(serves(start(2, "east")));
  EXPECT_TRUE(serves(west));
  EXPECT_FALSE(ledger.held_anywhere("web")) << "the other machine may be lost";
  EXPECT_EQ(end_hold(west, "failed"), "");
  EXPECT_TRUE(ledger.held_anywhere("web"));
  EXPECT_EQ(try_start(1, "north"), "workload.release") << "a snapshot may have migrated data by now";
  EXPECT_EQ(skip(), "");
  EXPECT_FALSE(serves(west));
  EXPECT_EQ(skip(), "workload.rehearsal");
}

TEST_F(RolloutsTest, AFailureIsFinalAndItsWithdrawalLeavesTheAppRunning) {
  release("two");
  save();
  EXPECT_EQ(end_hold(east, "failed"), "");
  east = start(1, "east");
  EXPECT_EQ(end_hold(east, "passed"), "workload.rehearsal");
  withdraw(2);
  EXPECT_TRUE(serves(east));
  EXPECT_EQ(skip(), "workload.rehearsal");
  EXPECT_TRUE(serves(start(1, "east")));
}

TEST_F(RolloutsTest, AWithdrawalEndsWhatServesAndStartsNothingUnrehearsed) {
  release("two");
  withdraw(1);
  EXPECT_FALSE(serves(east));
  EXPECT_FALSE(ledger.may_run("web"));
  release("one");
  for (const std::uint32_t each : {1U, 2U, 3U}) EXPECT_EQ(try_start(each, "east"), "workload.release");
  EXPECT_EQ(skip(), "");
  start(3, "east");
}

TEST_F(RolloutsTest, OnlyWhatCouldHarmDataWaits) {
  release("two");
  EXPECT_EQ(end_hold(east, "needless"), "");
  east = start(2, "east");
  save();
  release("three");
  EXPECT_EQ(end_hold(east, "needless"), "workload.rehearsal");
  release("two");
  EXPECT_FALSE(ledger.held_anywhere("web"));
  start(4, "east");
}

TEST_F(RolloutsTest, AWaiverStillNeedsTheSnapshot) {
  adopt_with(2, "waivers: [{of: rehearsal, reason: The app needs the vault.}]\n");
  release("two");
  EXPECT_EQ(end_hold(east, "saved"), "workload.rehearsal");
  save();
  EXPECT_EQ(end_hold(east, "saved"), "");
  start(2, "east");
}

TEST_F(RolloutsTest, AHoldOutlastsTheSnapshotsUntilTheNextRelease) {
  release("two");
  save();
  EXPECT_EQ(end_hold(east, "failed"), "");
  adopt_with(2, "", "none");
  EXPECT_EQ(try_start(2, "east"), "workload.release");
  withdraw(2);
  EXPECT_TRUE(serves(east));
  east = start(1, "east");
  release("three");
  EXPECT_FALSE(serves(east));
  start(3, "east");
}

TEST_F(RolloutsTest, ASnapshotOfTheLedgerKeepsTheHold) {
  release("two");
  save();
  EXPECT_EQ(end_hold(east, "failed"), "");
  Bytes encoded;
  ledger.workloads().encode(encoded);
  Workloads decoded;
  ByteReader in(encoded);
  decoded.decode(in);
  ASSERT_TRUE(in.ok());
  EXPECT_EQ(decoded.rollout("web")->failed, 2U);
  EXPECT_EQ(decoded.rollout("web")->admitted.hash, starts[0].hash);
}

}  // namespace
}  // namespace holdfast::ledger
