#pragma once

#include <atomic>
#include <boost/asio/thread_pool.hpp>
#include <cstdint>
#include <stop_token>
#include <string>

#include "server/access_log.h"
#include "server/console/mail_codes.h"
#include "trustee/loops/task.h"
#include "trustee/rights/mail_sign_in.h"
#include "workdir/config/config.h"

namespace holdfast::server {

/// Mails sign-in codes in the background, so that no response depends on whether an address is known. Thread-safe.
class CodeMailer {
 public:
  /// `url` is the console's. `trustee` and `log` must outlive it.
  CodeMailer(MailConfig config, std::string url, trustee::Trustee& trustee, const AccessLog& log);
  /// Drops the waiting mail, whose codes end with this server.
  ~CodeMailer();

  /// Returns before the address is looked up. Errors: those of may_mail_codes, address_key and MailCodes::issue.
  trustee::Task<void> request(std::string address, std::string browser, std::string language);
  /// Errors: those of address_key and MailCodes::redeem.
  Result<Grant> redeem(std::string_view address, std::string_view browser, std::string_view code);
  /// In Prometheus's text format. Only the trustee may see them, because they change only for known addresses.
  std::string metrics() const;

 private:
  struct Request {
    std::string address, key, code, language;
    MailCodes::Clock::time_point at;
  };

  trustee::Async<void> look_up(Request request);
  Result<void> deliver(const Request& request, const trustee::CodeRecipient& recipient);
  void note_failure(const Error& error);

  const MailConfig config_;
  const std::string url_;
  trustee::Trustee& trustee_;
  const AccessLog& log_;
  MailCodes codes_;
  std::atomic<std::uint64_t> sent_{0}, failed_{0}, failed_in_a_row_{0};
  std::stop_source stop_;
  boost::asio::thread_pool senders_{8};
};

/// Checks what can be checked without the relay. Errors: invalid "config.value"; those of the files.
Result<void> check_mail_config(const MailConfig& config);

}  // namespace holdfast::server
