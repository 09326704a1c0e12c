// Asks for what opens a backup place, and writes the setting.
#pragma once

#include "cli/commands/admin/backup_place.h"
#include "trustee/place/remote.h"

namespace holdfast::cli {

/// A folder's path becomes absolute.
Result<std::string> normalise_place(const std::string& typed);
/// Adds the packages that this kind of place needs.
void require_place_tools(Setup& setup, const place::Address& address);

/// Writes the credentials and the SFTP server's key into the folder `access`, from the options or from questions.
Result<void> write_place_access(const place::Address& address, const PlaceOptions& options, const std::string& access);
/// From --recovery-key, or from the terminal.
Result<place::RecoveryKey> read_recovery_key(const PlaceOptions& options, const std::string& question);

/// Gives a folder at a mounted place to the owner of `dir`, where the file system allows that.
void give_place_to_owner(const place::Remote& remote, const WorkDir& dir);
/// Has the working directory use this place, with the credentials in the folder `access`.
Result<void> write_place_setting(const WorkDir& dir, const std::string& place, const std::string& access);
/// Lets the packaged server write to a mounted place.
Result<void> add_place_drop_in(Setup& setup, const WorkDir& dir, const place::Address& address);

}  // namespace holdfast::cli
