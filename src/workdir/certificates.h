#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/caller.h"
#include "base/clock.h"
#include "base/result.h"
#include "workdir/pki/certificates.h"

namespace holdfast {

/// Names that a certificate may bear. Errors: invalid "certificate.party", for a name that no agreement's party can
/// have; "certificate.subject", for what the server takes for no subject's id; "certificate.trust-domain"
/// (SPIFFE ID §2.1).
Result<void> check_party(std::string_view name);
Result<void> check_subject(std::string_view id);
Result<void> check_trust_domain(std::string_view name);

/// The name of a caller's files in clients/: the party's name, or "subject-<id, percent-encoded>". Of an id that is too
/// long for a file's name its SHA-256 stands there.
std::string subject_profile(std::string_view subject_id);
/// The option of `key certificate` that makes this profile, such as "--gateway site-us".
std::string certificate_option(std::string_view profile);

using pki::Authority;
using pki::CertificateFacts;
using pki::CertificateWish;
using pki::check_host;
using pki::is_issued_by;
using pki::NewFile;
using pki::others_in_force;
using pki::PemPair;
using pki::read_certificate;
using pki::wish_of;

}  // namespace holdfast
