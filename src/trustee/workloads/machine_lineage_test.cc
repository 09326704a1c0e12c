#include "trustee/workloads/machine_lineage.h"

#include <gtest/gtest.h>

namespace holdfast::trustee {
namespace {

TEST(MachineLineage, ARestoreReplacesTheStoppedMachinesWithTheSameOrigin) {
  MachineLineage lineage;
  lineage.note_restore("other", "other-2", 5, {});
  lineage.note_restore("one", "two", 10, {});
  lineage.note_restore("one", "three", 20, {"two"});
  EXPECT_EQ(lineage.machines["two"].replaced_at, 0U);
  lineage = MachineLineage::decode(lineage.encode());
  lineage.note_restore("two", "four", 30, {});
  for (const char* name : {"one", "two", "three"}) EXPECT_EQ(lineage.machines[name].replaced_at, 30U) << name;
  EXPECT_EQ(lineage.machines["other-2"].replaced_at, 0U);
}

TEST(MachineLineage, AMoveReplacesWhatStaysBehindAndALaterRestoreReplacesTheDisk) {
  MachineLineage lineage;
  lineage.machines["one"].mount = lineage.machines["two"].mount = "/data";
  lineage.note_move("one", "two", 10);
  lineage = MachineLineage::decode(lineage.encode());
  EXPECT_EQ(lineage.machines["one"].replaced_at, 10U);
  EXPECT_EQ(lineage.machines["one"].mount, "");
  EXPECT_EQ(lineage.machines["two"].mount, "/data");
  lineage.note_restore("one", "three", 20, {});
  EXPECT_EQ(lineage.machines["two"].replaced_at, 20U);
  EXPECT_EQ(lineage.machines["two"].mount, "");
}

TEST(MachineLineage, ReadsFormat1) {
  MachineLineage lineage = MachineLineage::decode("\3one\1x\5\3two\3one\7");
  EXPECT_EQ(lineage.machines.size(), 2U);
  EXPECT_EQ(lineage.machines["two"].origin, "one");
  EXPECT_EQ(lineage.machines["two"].replaced_at, 7U);
}

}  // namespace
}  // namespace holdfast::trustee
