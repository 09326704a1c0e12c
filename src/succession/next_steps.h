// What the successor and the other parties do once the version is adopted.
#pragma once

#include "succession/site.h"

namespace holdfast::succession {

/// Something that calls the old server, and needs a certificate from the successor.
struct OldCaller {
  std::string kind;  ///< "party", "watcher", "escrow" or "mirror"
  std::vector<std::string> parties;
  std::string remedy;
};
/// A workload's mirror is not among them, because it moves with the workload.
std::vector<OldCaller> find_old_callers(const agreement::Plan& plan);

/// The options of `workload run` for the workload's gateway, quoted for a shell.
std::string run_options(const Site& site, const agreement::Workload& workload);
/// The line of the unit's EnvironmentFile that sets them.
std::string options_line(const std::string& options);

/// Lines for a POSIX shell, in order. Some end with a comment.
std::vector<std::string> start_commands(const Site& site);

}  // namespace holdfast::succession
