#include "workload/snapshots/erasure_hold.h"

namespace holdfast::workload {

Result<void> ErasureHold::run(const char* action) const {
  constexpr const char* kScript = R"sh(state=$(dirname "./$0")
[ ! -e "$state/status.json" ] || $1 "$state/snapshot.request")sh";
  HF_TRY(const CommandEnd end, data_.run_tool(volume_.name, {"sh", "-c", kScript, volume_.restore_to, action}, {}));
  if (end.exit_code == 0) return {};
  return fail(Code::unavailable, "workload.command.failed", volume_.name,
              "the snapshot cannot be announced to the mirror; check the disk of this volume");
}

}  // namespace holdfast::workload
