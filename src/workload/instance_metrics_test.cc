#include "workload/instance_metrics.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

namespace holdfast::workload {
namespace {

TEST(RestartCounter, NeverFallsAndSkipsRestartsBeforeTheStart) {
  RestartCounter counter;
  counter.update({{"a", "running", 7}});
  EXPECT_EQ(counter.total(), 0U);
  counter.update({{"a", "running", 9}, {"b", "running", 1}});
  EXPECT_EQ(counter.total(), 3U);
  counter.update({{"a", "running", 1}});
  EXPECT_EQ(counter.total(), 4U);
}

TEST(ContainersOfPods, TellsACrashLoopFromAJobThatHasEnded) {
  const auto pods = boost::json::parse(R"([
    {"metadata": {"uid": "1"}, "status": {"phase": "Running",
      "initContainerStatuses": [{"name": "init", "state": {"terminated": {"exitCode": 0}}}],
      "containerStatuses": [{"name": "web", "state": {"running": {}}},
                            {"name": "db", "restartCount": 3, "state": {"waiting": {}}},
                            {"name": "new", "restartCount": 0, "state": {"waiting": {}}}]}},
    {"metadata": {"uid": "3"}, "status": {"phase": "Pending"}},
    {"metadata": {"uid": "4"}, "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}]}},
    {"metadata": {"uid": "2"}, "status": {"phase": "Failed",
      "containerStatuses": [{"name": "job", "state": {"terminated": {"exitCode": 1}}}]}}])");
  std::string seen;
  for (const ContainerState& each : containers_of_pods(pods.as_array()))
    seen += each.name + " " + std::string(each.state) + " " + std::to_string(each.restarts) + ";";
  EXPECT_EQ(seen, "1/init finished 0;1/web running 0;1/db restarting 3;3 unready 0;4 unready 0;2/job finished 0;");
}

}  // namespace
}  // namespace holdfast::workload
