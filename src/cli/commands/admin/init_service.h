// The part of `holdfast init` without DIR: a public server in the package's folder, with its units.
#pragma once

#include "cli/commands/admin/backup_place.h"
#include "cli/commands/admin/init.h"
#include "cli/frame/setup.h"

namespace holdfast::cli {

struct ServiceOptions {
  std::string acme;
  PlaceOptions backups;
  bool is_confirmed = false;
};
void add_service_options(CLI::App& command, ServiceOptions& options, CLI::Option* dir);

/// Derives the addresses and names that `command` was not given from the first host. Errors: invalid "cli.usage".
Result<void> choose_service_defaults(const CLI::App& command, InitOptions& options);
/// True if an earlier run has created the directory. Errors: conflict "cli.init.exists" if it had other names.
Result<bool> is_installed(const InitOptions& options);
/// All that follows the directory. A successor's server starts only with `takeover`.
Result<void> add_installation(Setup& setup, const InitOptions& options, const ServiceOptions& service,
                              bool is_successor);

}  // namespace holdfast::cli
