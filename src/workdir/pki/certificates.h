#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/caller.h"
#include "base/clock.h"
#include "base/result.h"

namespace holdfast::pki {

/// invalid "certificate.host" for what is neither a DNS name nor an IP address.
Result<void> check_host(std::string_view host);

/// A certificate and its private key, both PEM.
struct PemPair {
  std::string certificate, key;
};

/// A certificate or key file that is to be written.
struct NewFile {
  std::string path, content;
  unsigned mode = 0644;
};

/// What a certificate is to say.
struct CertificateWish {
  std::string common_name;         ///< for people; nothing is decided by it
  std::string uri;                 ///< SPIFFE id; empty for a server
  std::vector<std::string> hosts;  ///< of a server: DNS names and IP addresses
  int days = 365;
  std::optional<UnixMillis> not_before = {};  ///< of a caller's certificate; default: now
  int seconds = 0;                            ///< unless 0, a lifetime of less than half a day that replaces `days`
};
/// Of a party or a subject. The common name is no host's, so that nobody takes a caller for a server by it.
CertificateWish wish_of(const Caller& caller, std::string_view trust_domain, int days);

/// The certificate authority of a working directory: X.509 v3, EC P-256, signed with SHA-256. What it issues to clients
/// are X509-SVIDs (https://github.com/spiffe/spiffe/blob/main/standards/X509-SVID.md).
class Authority {
 public:
  /// A new self-signed authority that may sign end certificates only. It takes its name from `before`, the certificate
  /// of the one that it follows, if there is any: so that one can vouch for it.
  static Result<PemPair> create(const std::string& trust_domain, int days, std::string_view before = {});
  /// Of several certificates the first is the authority's. Errors: invalid "certificate.malformed" (no PEM, or key and
  /// certificate do not belong together).
  static Result<Authority> open(const PemPair& pem);
  /// The same from files. The key's file must be private.
  static Result<Authority> load(const std::string& certificate_path, const std::string& key_path);
  /// A new key and a certificate for it: for a client when `wish.uri` is set, for a server otherwise.
  /// Errors: invalid "certificate.host".
  Result<PemPair> issue(const CertificateWish& wish) const;
  /// A certificate for the key that the certificate `pem` is for, so that its holder needs no other key.
  Result<std::string> reissue(std::string_view pem, const CertificateWish& wish) const;
  /// A certificate for `public_key`, a SubjectPublicKeyInfo in DER, as read_signing_request returns it.
  Result<std::string> certify(ByteView public_key, const CertificateWish& wish) const;
  /// Extends a caller's certificate, given in DER, by its lifetime from now. The result has the same key, identity and
  /// start of validity, and a serial number of the same family, so every revocation covers both.
  /// Errors: refused "certificate.foreign" unless this authority or a predecessor that it still lists issued it.
  Result<std::string> renew(ByteView certificate, const Caller& caller, std::string_view trust_domain) const;
  /// The same for a certificate in PEM of any issuer. The caller must know from the log that it is genuine.
  Result<std::string> take_over(std::string_view pem, const Caller& caller, std::string_view trust_domain) const;
  /// As renew, for the first certificate in `pem`, which may also be a server's. The others follow unless they expired.
  Result<std::string> extend(std::string_view pem) const;
  /// True in the last third of the lifetime of a certificate, given in DER, and if an earlier authority issued it.
  bool is_due(ByteView certificate, UnixMillis now) const;
  /// The PEM text that it was opened with: its own certificate first, then those of its predecessors.
  const std::string& certificates() const;
  /// Vouches for `next`, which follows this one, until then: who trusts this authority alone comes to trust what `next`
  /// issues, if the server shows this certificate behind its own. Of itself: its own certificate with another end.
  Result<std::string> vouch_for(const Authority& next, UnixMillis until) const;

  Authority(Authority&&) noexcept;
  Authority& operator=(Authority&&) noexcept;
  ~Authority();

 private:
  struct Impl;
  explicit Authority(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

/// Does the signature of one of `authorities`, PEM, stand under the certificate `pem`?
bool is_issued_by(std::string_view pem, std::string_view authorities);
/// True if the first of `authorities` or one of its listed predecessors issued `pem`. Others may be listed too.
bool is_own_certificate(std::string_view pem, std::string_view authorities);
/// True if `key` is the certificate's private key, and is not encrypted. Both are PEM.
bool is_key_of(std::string_view certificate, std::string_view key);
/// Those of the certificates in `pem` behind the first that have not ended.
std::string others_in_force(std::string_view pem);

/// What a certificate says; of several, the first.
struct CertificateFacts {
  std::string common_name;
  std::vector<std::string> names;  ///< URIs, DNS names and IP addresses of the SAN
  UnixMillis not_before = 0, not_after = 0;
  std::string serial;       ///< in hex, as OpenSSL prints it
  Bytes public_key;         ///< SubjectPublicKeyInfo in DER
  int days = 0;             ///< the lifetime that it was issued or last renewed for, from 1 to 3650
  UnixMillis lifetime = 0;  ///< the same, and exact if it is less than half a day
  std::string issuer = {};  ///< the common name of its authority
  Hash hash = {};           ///< SHA-256 of its DER encoding

  UnixMillis due_at() const;
  UnixMillis overdue_at() const;
};
Result<CertificateFacts> read_certificate(std::string_view pem);

}  // namespace holdfast::pki
