// The developer's files of an app that `holdfast dev` runs.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "dev/app_agreement.h"
#include "dev/frontend.h"
#include "workload/client/compose/compose_draft.h"
#include "workload/client/release_checks.h"

namespace holdfast::dev {

struct DevProject {
  std::string folder;                ///< empty, or with a slash at its end
  workload::ComposeSources compose;  ///< without files if the command line names the workload file
  std::string workload, agreement, secrets;
};

/// Nothing unless the first file is a Compose file or a workload file. `secrets` is the option's value. Errors: invalid
/// "cli.usage" for several files or a profile without Compose.
Result<std::optional<DevProject>> find_dev_project(const workload::ComposeSources& given, const std::string& secrets);

/// What a draft leaves to the user.
struct DraftDecisions {
  workload::OverrideDecision accepts_override;
  std::function<Result<AppAnswers>()> answers;  ///< called only for an agreement that is absent
};

/// Writes the workload file and the agreement, where they are absent. Errors: those of draft_from_compose.
Result<void> draft_dev_project(const DevProject& project, const Frontend& frontend, const DraftDecisions& decisions);

/// Reads the workload file, with the IDs of its images and the values of all its secrets. It can take as long as a
/// pull. Errors: those of parse_workload_file and ImageArchive; invalid "cli.dev.secret", "cli.dev.workload".
Result<workload::WorkloadFile> read_dev_project(const DevProject& project, const std::string& scratch,
                                                const workload::Warn& notify, const workload::Warn& warn);

/// Notices changes to the files that a release is made from.
class ProjectWatcher {
 public:
  explicit ProjectWatcher(DevProject project) : project_(std::move(project)), known_(look()), last_(known_) {}
  /// Also watches the inputs and image files of `file`, from their present state.
  void add(const workload::WorkloadFile& file);
  /// True once a change has been the same in two calls in a row.
  bool has_changed();

 private:
  using Stamps = std::map<std::string, std::string>;
  Stamps look() const;

  DevProject project_;
  std::set<std::string> inputs_;
  Stamps known_, last_;
};

}  // namespace holdfast::dev
