#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "workdir/config/config.h"
#include "workdir/pki/certificates.h"

namespace holdfast::pki {

struct SuccessionOptions {
  std::string certificate, key;  ///< the authority's files
  std::string clients;           ///< the folder of the callers' certificates
  int days = 0;                  ///< the lifetime of the new authority
  int overlap = 0;               ///< for how many days the old one stays valid
};

/// Rotates the certificate authority, and reissues the certificates of the server and its callers.
class Succession {
 public:
  /// A certificate that is not reissued.
  struct Left {
    std::string path, why;
  };

  /// Borrows `config`.
  Succession(const server::Config& config, SuccessionOptions options);

  /// Computes the results below, and writes nothing. Errors: conflict "certificate.client-ca"; those of read_file and
  /// Authority.
  Result<void> prepare();

  /// The caller writes them in this order.
  const std::vector<NewFile>& files() const { return files_; }
  /// The paths of the callers' reissued certificates.
  const std::vector<std::string>& callers() const { return callers_; }
  const std::vector<Left>& left() const { return left_; }
  /// When the new authority expires.
  UnixMillis until() const;
  /// The old authority's certificates are accepted until then. 0 if there is no overlap.
  UnixMillis overlap_end() const { return overlap_end_; }

 private:
  Result<void> succeed();
  Result<void> renew_server();
  Result<void> renew_caller(const std::string& path);

  const server::Config& config_;
  const SuccessionOptions options_;
  const UnixMillis now_;
  std::string before_;         ///< the certificates of the authorities until now
  UnixMillis before_end_ = 0;  ///< of the last of them
  UnixMillis overlap_end_ = 0;
  std::optional<Authority> authority_;
  std::string bridge_;  ///< by which those who know only the old authority know the server
  std::vector<NewFile> files_;
  std::vector<std::string> callers_;
  std::vector<Left> left_;
};

}  // namespace holdfast::pki
