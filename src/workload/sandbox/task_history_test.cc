#include "workload/sandbox/task_history.h"

#include <gtest/gtest.h>

#include "base/hash.h"
#include "base/process.h"

namespace holdfast::workload {
namespace {

struct TaskHistoryTest : testing::Test {
  TemporaryFolder folder = TemporaryFolder::create(testing::TempDir()).value();
  TaskHistory history{folder.path()};
  std::string first = TaskHistory::mark(sha256("1"), "migrate"), second = TaskHistory::mark(sha256("2"), "migrate");
};

TEST_F(TaskHistoryTest, AStartStaysOpenUntilItsOutcomeAlsoThroughARestore) {
  ASSERT_TRUE(history.record_start(first) && history.record_start(second) && history.record_success(second));
  const TemporaryFolder other = TemporaryFolder::create(testing::TempDir()).value();
  const TaskHistory restored(other.path());
  ASSERT_TRUE(restored.replace(history.marks().value()));
  EXPECT_TRUE(restored.is_open(first) && !restored.has(first));
  EXPECT_TRUE(restored.has(second) && !restored.is_open(second));
  ASSERT_TRUE(restored.record_failure(first));
  EXPECT_EQ(restored.marks().value(), std::set{second});
}

TEST_F(TaskHistoryTest, DeletedDataLeavesOtherReleasesInDoubt) {
  ASSERT_TRUE(history.replace({first, second, "../other"}) && history.doubt_all(sha256("2")));
  EXPECT_TRUE(history.is_open(first));
  EXPECT_EQ(history.marks().value().size(), 1U);
}

}  // namespace
}  // namespace holdfast::workload
