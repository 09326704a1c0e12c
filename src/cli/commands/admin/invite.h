#pragma once

#include <chrono>
#include <string>

#include "base/result.h"
#include "workdir/pki/invitation.h"
#include "workdir/workdir.h"

namespace holdfast::cli {

struct InvitationTerms {
  pki::Invitee invitee;
  std::string server = {};  ///< empty: the first name in the server's certificate, and its port
  std::string out = {};     ///< empty: invitations/NAME.invitation
  std::chrono::seconds valid_for = std::chrono::days(3);
  int days = 365;  ///< the certificate's lifetime
};

struct WrittenInvitation {
  std::string file, server;
  UnixMillis expires = 0;
};

/// Writes an invitation, and cancels the party's earlier ones that are still open.
Result<WrittenInvitation> write_invitation(const WorkDir& dir, const InvitationTerms& terms);

}  // namespace holdfast::cli
