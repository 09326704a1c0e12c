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

}  // namespace
}  // namespace holdfast::trustee
