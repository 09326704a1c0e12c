// The server's side of an enrolment.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/caller.h"
#include "base/clock.h"
#include "base/result.h"
#include "workdir/config/config.h"
#include "workdir/pki/invitation_folder.h"

namespace holdfast::pki {

/// May this caller get a certificate that is valid from `not_before`?
using Admission = std::function<Result<void>(const Caller& caller, UnixMillis not_before)>;

struct Enrolled {
  Invitee invitee;
  std::string certificate, fingerprint;
};

/// Redeems an invitation, and stores the party's certificate and public signing key. A refused request does not use
/// the invitation up. A repeat with the same keys returns the same certificate, so a lost response costs nothing.
/// Calls within one process must not overlap.
/// Errors: unauthenticated "invitation.unknown"; refused "invitation.expired", ".cancelled", ".authority"; conflict
/// "invitation.used"; invalid "enrolment.signing-key"; those of `admit`, of read_signing_request and of files.
Result<Enrolled> enrol(const server::EnrolmentConfig& files, std::string_view trust_domain,
                       const EnrolmentRequest& request, UnixMillis now, const Admission& admit);

/// Extends a certificate with the CA key of the `enrolment` section, and writes nothing. It checks no orders.
/// Errors: refused "enrolment.off"; those of Authority::load and Authority::extend.
Result<std::string> extend_locally(const server::Config& config, std::string_view certificate);
/// True if extend_locally has what it needs. It does not read the key.
bool is_renewable(const server::Config& config, std::string_view certificate);

}  // namespace holdfast::pki
