#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "workdir/pki/invitation.h"

namespace holdfast::pki {

/// How an invitation ended. Without a certificate, it was cancelled.
struct InvitationOutcome {
  UnixMillis at = 0;
  std::string certificate, signing_key, fingerprint;
  bool is_cancelled() const { return certificate.empty(); }
};

/// What the server knows of an invitation. It does not include the secret.
struct InvitationRecord {
  std::string id;  ///< invitation_id
  Invitee invitee;
  std::string authority;  ///< authority_id
  UnixMillis created = 0, expires = 0;
  int days = 0;  ///< the lifetime of its certificate
  std::optional<InvitationOutcome> outcome = {};
};

/// Invitations as files, which the command line writes whether or not the server runs: ID.json, and ID.closed with the
/// outcome. Any number of threads and processes may use one folder. Errors: of files; corrupt "invitation.damaged".
class InvitationFolder {
 public:
  explicit InvitationFolder(std::string path) : path_(std::move(path)) {}

  Result<void> add(const InvitationRecord& record) const;
  Result<std::optional<InvitationRecord>> find(const std::string& id) const;
  /// Oldest first.
  Result<std::vector<InvitationRecord>> list() const;
  /// Durably records the outcome. Returns false, and changes nothing, if the invitation has one already.
  Result<bool> close(const std::string& id, const InvitationOutcome& outcome) const;

 private:
  std::string path_;
};

/// Creates a directory of mode 0700 with its parents, unless it exists. Errors: unavailable "file.io".
Result<void> make_private_directory(const std::string& path);

}  // namespace holdfast::pki
