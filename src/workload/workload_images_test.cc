#include "workload/image/workload_images.h"

#include <gtest/gtest.h>

#include "base/hash.h"

namespace holdfast::workload {
namespace {

TEST(WorkloadImages, AnImageStaysWhileAnyWorkloadMayNeedIt) {
  const TemporaryFolder state = TemporaryFolder::create(testing::TempDir()).value();
  for (const char* each : {"site/scratch", "other/scratch", "never-run/inbox"})
    make_folder(state.path() + "/workloads/" + each).value();
  const Hash starting = sha256("a"), saved = sha256("b"), foreign = sha256("c"), unused = sha256("d");
  for (const Hash& id : {starting, saved, foreign, unused})
    make_folder(state.path() + "/images/" + to_hex(id.view())).value();
  const auto ignore = [](const std::string&) {};
  WorkloadImages site({state.path(), "site", 0, {}, ignore}), other({state.path(), "other", 0, {}, ignore});
  sealed::WorkloadSpec spec;
  spec.containers.push_back({"web", starting});
  site.pin_release(spec).value();
  site.keep_only({saved}).value();
  EXPECT_TRUE(site.store().has(unused)) << "the other workload has not said what it needs";
  other.keep_only({foreign}).value();
  EXPECT_EQ(site.store().list(), (std::set{starting, saved, foreign}));
  site.keep_only({}).value();
  EXPECT_EQ(site.store().list(), (std::set{starting, foreign}));
  site.note_started(spec).value();
  for (const Hash& next : {sha256("e"), sha256("f")}) {
    EXPECT_TRUE(site.store().has(starting)) << "the release before the started one stays for a rollback";
    spec.containers.front().image = next;
    site.pin_release(spec).value();
    site.note_started(spec).value();
    site.keep_only({}).value();
  }
  EXPECT_EQ(site.store().list(), std::set{foreign});
}

}  // namespace
}  // namespace holdfast::workload
