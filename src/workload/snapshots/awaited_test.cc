#include "workload/snapshots/awaited.h"

#include <gtest/gtest.h>

namespace holdfast::workload {
namespace {

TEST(AwaitedContainers, ABlockerIsFoundThroughATask) {
  sealed::WorkloadSpec spec;
  for (const char* name : {"cron", "web", "migrate", "mirror"}) spec.containers.emplace_back().name = name;
  spec.containers[1].health.command = {"check"};
  spec.containers[2].depends_on["web"] = sealed::StartCondition::healthy;
  spec.containers[3].depends_on["migrate"] = sealed::StartCondition::completed;
  std::vector<ContainerState> states{
      {"cron", "failed", 0, Readiness::failed}, {"web", "starting"}, {"migrate", "waiting"}, {"mirror", "waiting"}};
  EXPECT_EQ(with_dependencies(spec, "mirror"), (std::set<std::string>{"web", "migrate", "mirror"}));
  EXPECT_EQ(find_blocker(spec, states, "mirror"), "");
  states[1] = {"web", "unhealthy", 0, Readiness::failed};
  EXPECT_EQ(find_blocker(spec, states, "mirror"), "web");
  states[3].state = "running";
  EXPECT_EQ(find_blocker(spec, states, "mirror"), "");
  EXPECT_EQ(not_yet_healthy(spec, states), std::vector<std::string>{"web"});
  states[1].state = "running";
  EXPECT_TRUE(not_yet_healthy(spec, states).empty());
}

}  // namespace
}  // namespace holdfast::workload
