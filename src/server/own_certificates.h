#pragma once

#include <chrono>
#include <mutex>
#include <string>

#include "server/core.h"
#include "workdir/pki/upkeep.h"

namespace holdfast::server {

/// Loads the certificates of the API and the console into `shared`, and renews the API's. Thread-safe.
class OwnCertificates {
 public:
  /// Borrows `shared`.
  explicit OwnCertificates(Shared& shared);

  /// Reads the files, and renews a certificate that is due or has expired. An address whose files cannot be used keeps
  /// its certificate. A failed renewal is only logged. Errors: of make_tls.
  Result<void> reload();
  /// Reloads if a file has changed or a renewal is due, and logs the outcome. Call it every pki::kFilesCheckedEvery.
  void step();

 private:
  /// Unless a person asks for the reload, a valid certificate is not given up for one that is out of date.
  enum class Cause : bool { asked, noticed };

  Result<void> load(Cause cause);
  Result<void> load_main(Cause cause);
  Result<void> load_console(Cause cause);
  Result<std::shared_ptr<boost::asio::ssl::context>> renew(const std::string& present);
  void tell(const char* event, const std::string& problem);

  Shared& shared_;
  std::mutex mutex_;  ///< guards the rest
  pki::FileWatch watch_, console_watch_;
  unsigned steps_ = 0;
  pki::DailyReminder reminder_;
  UnixMillis due_at_ = 0;  ///< of the certificate in the file; 0 after a failure
  std::chrono::milliseconds retry_after_{0};
  std::chrono::steady_clock::time_point loaded_at_;
};

}  // namespace holdfast::server
