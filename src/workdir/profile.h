// A profile says who calls, and where. `holdfast enrol` saves one in a directory with a working directory's layout.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "workdir/workdir.h"

namespace holdfast {

struct Profile {
  std::string name;              ///< the default of --as
  std::string server = {};       ///< empty in the server's own working directory
  std::string signing_key = {};  ///< a file elsewhere; empty: WorkDir::signing_key, if that exists
  std::string invitation = {};   ///< the id of the invitation that was used last
  std::string endorsement = {};  ///< of the TLS key by the signing key (pki/following.h)
};

/// $XDG_CONFIG_HOME/holdfast, or ~/.config/holdfast. Empty if the environment names neither.
std::string user_profile_directory();
/// Empty if the directory has none. Errors: of read_file; invalid "cli.profile.malformed".
Result<std::optional<Profile>> read_profile(const WorkDir& dir);
std::string profile_text(const Profile& profile);
Result<void> write_profile(const WorkDir& dir, const Profile& profile);
/// The CA file for a call to `url` without --ca, or empty for the system's. The user's own profile is found without
/// being named, so its CA applies only to its own server. An empty `url` stands for that server.
std::string default_authority(const WorkDir& dir, std::string_view url);
/// The file of the profile's private signing key. Empty if there is none. Errors: as read_profile.
Result<std::string> profile_signing_key(const WorkDir& dir);

}  // namespace holdfast
