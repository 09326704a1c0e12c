// Drafts the mirror of a running app, by starting `agreement new --into` beside it at the right moment.
#pragma once

#include <map>
#include <optional>

#include "dev/dev_output.h"
#include "dev/dev_project.h"
#include "dev/own_process.h"

namespace holdfast::dev {

struct MirrorDraftOptions {
  std::string mode;                ///< "quick", "none", or empty for the user's choice on a terminal
  std::string database;            ///< CONTAINER or CONTAINER/NAME; empty for the only one
  std::vector<std::string> words;  ///< further options of `agreement new`
  bool operator==(const MirrorDraftOptions&) const = default;
};

/// What to change if `dev` cannot connect to this container's MySQL as root, and so no drafted mirror can. Otherwise
/// empty.
std::string advice_on_root_password(const std::string& container, const std::string& url);

class DevMirrorDraft {
 public:
  /// `dir` is the trial's folder.
  DevMirrorDraft(DevProject project, MirrorDraftOptions options, std::string dir, const Frontend& frontend);

  /// True if it will draft the mirror, so that the user needs no command for that.
  bool is_active() const { return options_.mode == "quick" || (options_.mode.empty() && asks_); }
  /// Does what is due while the app is ready, and does not wait. `databases` has their URLs, by container.
  void step(const std::map<std::string, std::string>& databases, bool has_collections);

 private:
  void offer(const std::map<std::string, std::string>& databases);
  Result<void> start(const std::map<std::string, std::string>& databases, bool is_quick, const std::string& database);

  const DevProject project_;
  const MirrorDraftOptions options_;
  const bool asks_, as_json_;
  const std::string dir_;
  DevOutput output_;
  std::optional<OwnProcess> process_;
  std::string command_;  ///< of the last draft, for the user to repeat
  bool is_offered_ = false, has_started_ = false;
};

}  // namespace holdfast::dev
