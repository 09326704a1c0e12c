// How an enrolled profile follows a planned handover (docs/operate/succession.md#move-the-callers).
#pragma once

#include "fetch/http_client.h"
#include "succession/successor.h"
#include "workdir/profile.h"

namespace holdfast::succession {

/// Signs the successor's address and authority, for its server to show. Errors: refused "enrolment.off"; of files.
Result<void> announce_successor(const SuccessorDir& own, const std::string& address,
                                const std::vector<std::string>& admitted, const SigningKey& key);

class Follower {
 public:
  /// `profile` is the one in `dir`.
  Follower(WorkDir dir, Profile profile);

  /// Prepares for a later handover: it has the log note the certificate, and keeps the version in force, whose keys
  /// will decide on a successor. It does nothing if that was done today with this certificate.
  Result<void> prepare() const;
  /// The address that the server gives for a successor. Empty if there is none.
  std::string claimed_successor();
  /// Checks the successor, gets its certificate, and changes the profile. It can be repeated after an interruption.
  /// Returns the new address. Errors: refused "handover.unproven"; those of the successor, and of the files.
  Result<std::string> follow(std::string address, const KeyLoader& load_key);

 private:
  Result<std::string> trusted_version(const std::string& server, const fetch::HttpOptions& http,
                                      bool may_trust_server) const;
  Result<std::string> request_certificate(const std::string& server, const fetch::HttpOptions& http,
                                          const agreement::Plan& plan, const KeyLoader& load_key);

  WorkDir dir_;
  Profile profile_;
  fetch::HttpClient unverified_;
};

/// The version that a profile has last seen in force.
inline std::string known_version_file(const WorkDir& dir) { return dir.path() + "/keys/agreement.signed"; }

}  // namespace holdfast::succession
