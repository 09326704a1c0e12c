#include <gtest/gtest.h>

#include "workload/sandbox/health.h"
#include "workload/sandbox/substitution.h"
#include "workload/sandbox/trial_progress.h"

namespace holdfast::workload {
namespace {

TEST(HealthTracker, OnlyAFailureThatBeganOnAFullDiskAndOutlastsItIsStuck) {
  sealed::HealthCheck check;
  check.retries = 1;
  // p: passes; f: fails; F: fails on a full disk.
  const auto is_stuck = [&check](std::string_view results) {
    HealthTracker tracker(check);
    for (const char each : results) tracker.record(each == 'p', std::chrono::hours(1), each == 'F');
    return tracker.is_stuck_after_full_disk();
  };
  EXPECT_TRUE(is_stuck("pFFff"));
  for (const char* each : {"pFFFF", "pFf", "pFfpfff", "pfFfff", "Ffff"}) EXPECT_FALSE(is_stuck(each)) << each;
}

TEST(HealthTracker, CountsFailuresInARowAfterTheStartPeriodOrTheFirstSuccess) {
  using namespace std::chrono_literals;
  const sealed::HealthCheck check{.start_period_s = 60, .retries = 2};
  HealthTracker slow(check), quick(check);
  EXPECT_EQ(slow.pause(0s), 5s);
  for (const auto age : {5s, 10s, 60s}) EXPECT_EQ(slow.record(false, age), Health::starting);
  EXPECT_EQ(slow.record(false, 90s), Health::unhealthy);
  for (const bool passes : {true, false, true, false}) EXPECT_EQ(quick.record(passes, 5s), Health::healthy);
  EXPECT_EQ(quick.pause(5s), 30s);
  EXPECT_EQ(quick.record(false, 5s), Health::unhealthy);
}

TEST(TrialProgress, AnAppGetsAnotherStartAfterTheTaskThatItAwaited) {
  std::vector<ContainerState> states{{"app", "restarting", 9, Readiness::failed, false, 1},
                                     {"setup", "running", 0, Readiness::pending, true}};
  TrialProgress progress;
  EXPECT_FALSE(progress.is_over(states));
  states[1] = {"setup", "finished", 0, Readiness::ready, false, 0};
  EXPECT_FALSE(progress.is_over(states));
  ++states[0].restarts;
  EXPECT_TRUE(progress.is_over(states));
  EXPECT_EQ(progress.failures().size(), 1U);
}

TEST(Substitution, FillsOnlyTemplatesAndMasksTheValues) {
  sealed::ContainerSpec container{"web", Hash{}, {"run", "${A}", "${A} ${A:url} $${A} $A"}};
  container.templates = {"command.2"};
  const Substituted filled = substitute_secrets(container, {{"A", "p@${A}\r\n"}}).value();
  EXPECT_EQ(filled.command[1], "${A}");
  EXPECT_EQ(filled.command[2], "p@${A} p%40%24%7BA%7D ${A} $A");
  SecretMask mask;
  mask.add(filled.values);
  EXPECT_EQ(mask.apply(filled.command[2]), "*** *** ${A} $A");
  EXPECT_EQ(mask.undecided_bytes("a p@$"), 3U);
  EXPECT_EQ(substitute_secrets(container, {{"A", std::string("a\0b", 3)}}).error().slug, "workload.secret.value");
}

}  // namespace
}  // namespace holdfast::workload
