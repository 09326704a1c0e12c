#include "workload/snapshots/restore_trial.h"

#include <fmt/format.h>

#include "workload/snapshots/comparison.h"
#include "workload/snapshots/scratch.h"
#include "workload/snapshots/volume_dump.h"

namespace holdfast::workload {
namespace {

/// Returns why the snapshot is not proven.
Result<std::vector<std::string>> restore_and_start(const Scratch& scratch, const SnapshotInfo& snapshot,
                                                   const std::vector<Policy::Entry>& endpoints) {
  const sealed::WorkloadSpec& spec = scratch.launch.spec;
  // This machine has the images, but a restore elsewhere needs those of the snapshot.
  const auto discard = [&scratch](ByteView) { return sleep_unless_stopped(scratch.stop, {}); };
  for (const std::string& part : snapshot.parts) {
    if (part.starts_with("image/")) HF_CHECK(scratch.setup.store.read(snapshot.snapshot, part, discard));
  }
  HF_TRY(std::optional<Inventory> inventory, Inventory::read(scratch.setup.store, snapshot));
  RestoreComparison comparison(scratch.setup, scratch.copier, snapshot.snapshot, std::move(inventory), scratch.stop);
  HF_CHECK(
      scratch.restore(spec, [&comparison](const sealed::VolumeSpec& volume) { return comparison.compare(volume); }));
  HF_CHECK(scratch.run_only(containers_of_app(spec)));
  Result<void> started = scratch.await_started(spec, endpoints, Scratch::Tasks::count);
  if (!started && started.error().slug == "workload.snapshot.unstarted")
    started.error().what += "; see the lines with [test] in the workload's output file";
  HF_CHECK(started);
  std::vector<std::string> out = comparison.unknowns();
  // After a restore, the app stays closed until its mirror has repeated the later erasures.
  HF_TRY(const bool fits, scratch.fits_schema(spec));
  if (!fits)
    out.emplace_back(
        "the mirror's mapping does not fit the restored schema; see the lines with [test] in the workload's output "
        "file");
  return out;
}

Result<void> run_test(const Launch& launch, const sealed::WorkloadSpec& spec,
                      const std::vector<Policy::Entry>& endpoints, const std::stop_token& stop, SnapshotTest& out) {
  HF_TRY(std::vector<SnapshotInfo> good, launch.snapshots->store.list());
  std::erase_if(good, [](const SnapshotInfo& each) { return each.marked; });
  if (good.empty())
    return fail(Code::not_found, "workload.snapshot.unknown", "", "there is no good snapshot to test; take one first");
  const auto own = std::ranges::find(good, launch.snapshots->machine, &SnapshotInfo::machine);
  const SnapshotInfo& snapshot = own == good.end() ? good.front() : *own;
  out.snapshot = snapshot.snapshot;
  std::vector<std::string> unknowns;
  bool is_cut_short = false;
  const Result<void> ran =
      in_scratch(launch, {"test", spec, snapshot}, stop, [&](const Scratch& scratch) -> Result<void> {
        auto started = restore_and_start(scratch, snapshot, endpoints);
        is_cut_short = !started && scratch.stop.stop_requested();
        HF_TRY(unknowns, std::move(started));
        return {};
      });
  if (ran || !(is_cut_short || is_inconclusive(ran.error(), stop))) out.result = ran ? "passed" : "failed";
  HF_CHECK(ran);
  out.is_proven = unknowns.empty();
  for (const std::string& each : unknowns) launch.snapshots->notify("test: the snapshot is not proven: " + each);
  return {};
}

}  // namespace

SnapshotTest test_snapshot(const Launch& launch, const sealed::WorkloadSpec& spec,
                           const std::vector<Policy::Entry>& endpoints, const std::stop_token& stop) {
  SnapshotTest out{0, "skipped", {"vault"}};
  const auto is_port = [](const Policy::Entry& each) { return each.rule.host.empty(); };
  if (!std::ranges::all_of(endpoints, is_port)) out.untested.emplace_back("destinations");
  if (std::ranges::any_of(spec.volumes, is_mirror)) out.untested.emplace_back("mirror");
  if (std::ranges::any_of(endpoints, is_port)) out.untested.emplace_back("ports");
  const Result<void> ran = run_test(launch, spec, endpoints, stop, out);
  launch.snapshots->notify(fmt::format("test: {}{}", out.result,
                                       out.is_proven ? ", and the snapshot is proven"
                                       : ran         ? ""
                                                     : ": " + ran.error().text()));
  return out;
}

}  // namespace holdfast::workload
