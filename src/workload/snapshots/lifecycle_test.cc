#include "workload/snapshots/lifecycle.h"

#include <gtest/gtest.h>

namespace holdfast::workload {
namespace {

SnapshotInfo saved_on(const std::string& machine, std::uint64_t id) {
  SnapshotInfo out;
  out.snapshot = id;
  out.machine = machine;
  out.parts = {"volume/database"};
  return out;
}

struct SnapshotChoice : ::testing::Test {
  std::vector<SnapshotInfo> all{saved_on("new", 400), saved_on("old", 160), saved_on("old", 35)};

  std::string choose(std::uint64_t replaced_at, std::uint64_t wanted = 0) const {
    const auto chosen = choose_snapshot(all, wanted, [=](const std::string&) { return replaced_at; });
    return chosen ? std::to_string(chosen->snapshot) : std::string(chosen.error().slug);
  }
};

TEST_F(SnapshotChoice, TheRestoreOfAnEarlierSnapshotReplacesItsMachine) { EXPECT_EQ(choose(200), "400"); }

TEST_F(SnapshotChoice, AMachineWithDataOfItsOwnNeedsANumber) {
  EXPECT_EQ(choose(0), "workload.restore.ambiguous");
  EXPECT_EQ(choose(100), "workload.restore.ambiguous");
  EXPECT_EQ(choose(0, 35), "35");
  all[1].machine_running = true;
  EXPECT_EQ(choose(200), "workload.restore.ambiguous");
}

}  // namespace
}  // namespace holdfast::workload
