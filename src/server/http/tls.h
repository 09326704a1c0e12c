#pragma once

#include <boost/asio/ssl/context.hpp>
#include <ctime>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/caller.h"
#include "base/clock.h"
#include "base/result.h"
#include "workdir/config/config.h"

namespace holdfast::server {

/// A TLS 1.3 server context: certificates are asked of clients and must be good when sent, but need not be sent.
/// Without `client_ca` nobody is asked for one, since browsers put that question to people.
/// `renewed`, in PEM, replaces the first certificate of the file.
/// Errors: invalid "tls.certificate", "tls.key", "tls.client_ca", each with OpenSSL's reason; "key.file.wide".
Result<std::shared_ptr<boost::asio::ssl::context>> make_tls(const Config::Tls& files, std::string_view renewed = {});

/// In hex, as OpenSSL prints it.
std::string serial_of(const X509* certificate);
/// When the certificate that it shows ends.
std::time_t certificate_end(const boost::asio::ssl::context& tls);
/// When the last of the client authorities ends, and with it every caller's certificate.
std::time_t authority_end(const boost::asio::ssl::context& tls);
/// What ends within 30 days, or has ended, and what renews it; a sentence each. A server that `renews` its own
/// certificate needs no reminder of that.
std::vector<std::string> ending_soon(std::time_t certificate, std::time_t authority, std::time_t now, bool renews);

/// Who is at the other end, by the client certificate; asked once a connection.
struct Peer {
  Result<Caller> caller;                   ///< kind nobody when there is no certificate
  std::time_t not_after = 0;               ///< the certificate's end
  std::string serial = {};                 ///< its number in hex, as OpenSSL prints it; empty when there is none
  UnixMillis issued = 0;                   ///< since when it is valid
  Bytes certificate = {};                  ///< of a party or a gateway, in DER; empty for other callers
  mutable std::string gateway_proof = {};  ///< the one that was verified last on this connection
};
Peer identify(const SSL* connection, std::string_view trust_domain);
/// The client's certificate in DER, for the leader; empty if there is none.
Bytes certificate_of(const SSL* connection);
/// By a certificate that a follower has verified.
Peer identify(ByteView certificate, std::string_view trust_domain);

/// May a certificate be taken that is good in itself?
using CertificateCheck = std::function<bool(const Peer&)>;
/// Has the handshake to come refuse the client certificate that `check`, which must outlive it, does not take: the
/// client is told that it is revoked. A resumed session shows none, and is not asked.
void check_certificate(SSL* connection, const CertificateCheck& check, std::string_view trust_domain);

}  // namespace holdfast::server
