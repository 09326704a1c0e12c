#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "workdir/certificates.h"
#include "workdir/client.h"
#include "workdir/issued_certificate.h"
#include "workdir/pki/upkeep.h"

namespace holdfast {

/// Keeps a service's client certificate valid, on a thread of its own. It renews the certificate when that is due, and
/// loads files that a person has replaced. After any failure it warns, keeps what it has, and tries again.
class CertificateKeeper {
 public:
  /// Gets a line for the service's journal, on any thread.
  using Notify = std::function<void(const std::string&)>;

  /// Renews a certificate that is due before it returns. If the file is read-only, renewals go to `state_folder`, or
  /// to systemd's $STATE_DIRECTORY if that is empty. Errors: those of Client::create.
  static Result<std::unique_ptr<CertificateKeeper>> start(const ClientOptions& options, const std::string& state_folder,
                                                          Notify notify);

  /// Clients made from these options use the credentials in force. They borrow the keeper.
  const ClientOptions& client() const { return options_; }
  /// An error if the files could not be loaded at the start, such as an encrypted key. The credentials are null
  /// until they can be, and clients leave the files to libcurl meanwhile.
  const Result<void>& loaded() const { return loaded_; }

 private:
  using Steady = std::chrono::steady_clock;

  CertificateKeeper(ClientOptions options, fetch::HttpOptions files, std::string server, std::string state_folder,
                    Notify notify);
  void step();
  Result<void> load();
  Result<void> check_replacement(const CertificateFacts& next) const;
  void reload();
  Result<void> publish(TlsCredentials credentials);
  void renew();
  Result<std::optional<IssuedCertificate>> ask();
  Result<void> save(const IssuedCertificate& issued);
  std::string spare_file(const CertificateFacts& facts) const;
  void remind();
  void warn(const std::string& topic, const std::string& text);

  ClientOptions options_;
  const fetch::HttpOptions files_;
  const std::string server_, state_folder_;
  const Notify notify_;
  Result<void> loaded_;

  std::mutex mutex_;
  std::shared_ptr<const TlsCredentials> current_;  ///< The thread writes it under mutex_, and others read it so.

  // Only the thread uses the rest.
  CertificateFacts facts_;  ///< of current_
  std::string file_text_;   ///< of the certificate's file, as it was loaded or saved
  std::string stand_in_;    ///< see ask()
  std::optional<IssuedCertificate> unsaved_;
  std::optional<std::string> authority_warning_;
  std::optional<Error> refusal_;  ///< of the last request
  Steady::time_point ask_at_, retry_at_, save_at_, reload_at_ = Steady::time_point::max();
  pki::FileWatch watch_;
  pki::DailyReminder reminder_;
  std::jthread thread_;
};

/// A gateway is root, and its certificate may lie in the server's directory. That directory's owner could plant a link
/// to any file, so root writes there with that owner's rights.
Result<void> replace_as_folder_owner(const std::string& path, const std::string& content);

/// The pause after a failed renewal. It is shortest near the expiry. The log records refusals, so they are spaced
/// wider.
std::chrono::milliseconds renewal_retry_after(UnixMillis left, bool was_refused);

}  // namespace holdfast
