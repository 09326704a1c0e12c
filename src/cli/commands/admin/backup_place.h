// Gives an installation its backup place, for `init --backups` and `backup --place`, and restores from one.
#pragma once

#include <CLI/App.hpp>
#include <string>

#include "cli/frame/setup.h"
#include "workdir/workdir.h"

namespace holdfast::cli {

struct PlaceOptions {
  std::string place{};                        ///< empty: none was given
  std::string recovery_key{}, credentials{};  ///< files
  std::string host_key{};
  bool accepts_same_disk = false;
};

/// Adds `name`, which takes the place, and --recovery-key, --credentials, --host-key and --same-disk.
CLI::Option* add_place_options(CLI::App& command, PlaceOptions& options, const std::string& name = "--backups");
/// Only those that open a place.
void add_place_access_options(CLI::App& command, PlaceOptions& options);

/// Does nothing without a place. Otherwise it checks the options, and adds the packages, a drop-in for the server's
/// unit, and a step that tests the place, has the recovery key confirmed, and writes the setting. The working
/// directory must exist when that step runs, and the server must start or restart after it. It may be repeated.
Result<void> add_backup_place(Setup& setup, const WorkDir& dir, const PlaceOptions& options);

struct PlaceRestore {
  PlaceOptions from{};
  std::string dir{}, log{};
  bool is_confirmed = false, accepts_loss = false, only_checks = false;
};
/// `holdfast restore PLACE`.
Result<int> restore_from_place(const PlaceRestore& options, bool as_json);

}  // namespace holdfast::cli
