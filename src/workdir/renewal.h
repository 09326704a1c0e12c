// The steps of a client's renewal. `holdfast key renew` and the services' CertificateKeeper share them.
#pragma once

#include <optional>
#include <string>

#include "workdir/client.h"
#include "workdir/issued_certificate.h"

namespace holdfast {

/// Reads the three files. Errors: of read_file; invalid "certificate.malformed", "http.tls.authority",
/// "http.tls.certificate" if the key is not the certificate's.
Result<TlsCredentials> read_credentials(const fetch::HttpOptions& files);

enum class RenewWhen : bool { due, now };

/// Asks the server to renew `certificate`, which `http` shows. The result is empty if the server finds it not due.
Result<std::optional<IssuedCertificate>> request_renewal(const fetch::HttpOptions& http, const std::string& server,
                                                         const std::string& certificate, RenewWhen when);

/// Errors: invalid "cli.output.key" if the certificate's file also holds the private key.
Result<void> require_no_key(const std::string& certificate_file);
/// Only a profile's own copy of the CA is replaced. Another file may serve other programs, and the server's is the
/// original.
bool is_profile_authority(const ClientOptions& options, const std::string& ca_file);
/// A warning if a successor of `authority`, the text of `ca_file`, has issued the certificate.
std::optional<std::string> outdated_authority(const std::string& certificate, const std::string& authority,
                                              const std::string& ca_file);

}  // namespace holdfast
