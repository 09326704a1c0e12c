// The trustee's certificates for HTTPS ports.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

struct x509_st;

namespace holdfast::workload {

struct CertificateFiles {
  std::string chain, key;  ///< paths of PEM files
};

/// A complete chain with the matching key.
struct SiteCertificate {
  std::string file;
  std::string pem;  ///< the chain, and then the key
  UnixMillis not_before = 0, not_after = 0;
  std::shared_ptr<x509_st> leaf{};
  bool operator==(const SiteCertificate& other) const { return pem == other.pem; }
};
using CertificateOfHost = std::map<std::string, SiteCertificate>;
/// One item for each pair of files. Errors: invalid "workload.https.certificate".
using CertificateOffer = std::vector<Result<SiteCertificate>>;

/// Follows files that an ACME client replaces.
class CertificateReader {
 public:
  explicit CertificateReader(std::vector<CertificateFiles> files) : files_(std::move(files)) {}
  /// Blocks. A change counts once two calls in a row have seen it, because the files are written one after another.
  CertificateOffer read();

 private:
  std::vector<CertificateFiles> files_;
  std::string seen_, loaded_;  ///< the contents of all files
  CertificateOffer offer_;
};

struct CertificateChoice {
  CertificateOfHost chosen;
  std::string problem;  ///< for the trustee; empty if the files are good and cover every host
};

/// Gives each host the first valid certificate that covers it. Failing that, a host keeps the one `in_use`.
CertificateChoice choose_certificates(const std::vector<std::string>& hosts, const CertificateOffer& offer,
                                      const CertificateOfHost& in_use, UnixMillis now);

}  // namespace holdfast::workload
