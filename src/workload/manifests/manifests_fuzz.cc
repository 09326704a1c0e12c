#include "workload/manifests/adapt.h"
#include "workload/manifests/checks.h"
#include "workload/manifests/confine.h"
#include "workload/manifests/job_history.h"
#include "workload/manifests/yaml_objects.h"

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast::workload;
  const auto objects = read_yaml_objects({reinterpret_cast<const char*>(data), size});
  if (!objects) return 0;
  ClusterRelease release;
  release.images["web"] = {};
  for (const LocatedObject& each : *objects) release.objects.push_back(each.object);
  adapt_objects(release.objects, "site");
  if (!check_release(release, "site")) return 0;
  forecast_jobs(release, release);
  // What the deployer applies must pass the same checks, and must differ from the input by its labels at least.
  const ConfinedRelease confined = confine_release(release, "site", {});
  if (confined.objects.empty()) return 0;
  ClusterRelease applied;
  applied.objects = confined.objects;
  applied.images[*confined.images.begin()] = {};
  HF_ASSERT(check_release(applied, "site").has_value() && !compare_releases(release, applied).empty());
  return 0;
}
