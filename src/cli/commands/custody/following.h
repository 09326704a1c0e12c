// Lets a command's profile follow a handover, before the command begins and while a service runs.
#pragma once

#include <CLI/App.hpp>
#include <optional>
#include <thread>

#include "workdir/profile.h"

namespace holdfast::cli {

class ProfileFollower {
 public:
  /// If `command` calls an enrolled profile's server, and that has handed over, this moves the profile and starts the
  /// program again with `arguments`. For a service, a thread keeps looking. A failure is only a warning.
  ProfileFollower(const CLI::App& command, std::vector<std::string> arguments, bool is_service);
  /// Call it after the command has succeeded.
  void prepare() const;

 private:
  WorkDir dir_;
  std::optional<Profile> profile_;  ///< empty if the command uses none
  std::jthread thread_;
};

/// Call it after an enrolment. With `is_new_trustee`, the invitation replaces what the profile has trusted so far.
void prepare_to_follow(const WorkDir& dir, const Profile& profile, bool is_new_trustee);

}  // namespace holdfast::cli
