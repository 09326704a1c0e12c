// Submits plain-text mail to an SMTP relay.
#pragma once

#include <chrono>
#include <cstdint>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace holdfast::fetch {

/// The port on which TLS starts at once (RFC 8314 §3.3).
inline constexpr std::uint16_t kSubmissionsPort = 465;

struct MailRelay {
  std::string host;
  std::uint16_t port = 587;
  /// False: STARTTLS is required, except on a loopback host without `ca_file`.
  bool has_implicit_tls = false;
  std::string ca_file{};        ///< empty: the system's authorities
  std::string user{};           ///< empty: no authentication
  std::string password_file{};  ///< read for each mail
  std::chrono::seconds timeout{30};
};

struct Mail {
  std::string from;
  std::vector<std::string> to;
  std::string subject, body;  ///< any UTF-8 text
  UnixMillis date = 0;
  std::string id{};  ///< Mails with the same id get the same Message-ID, which marks a repeat. Empty: a random one
};

/// True for a single address without a display name, quotes or comments, such as ada@example.org.
bool is_mail_address(std::string_view text);

/// The message in the format of RFC 5322. Errors: invalid "mail.address".
Result<std::string> format_mail(const Mail& mail);

/// Blocks until the relay has accepted the mail for all recipients. No error contains an address or the relay's text.
/// Errors: those of format_mail, read_file and require_authority; "mail.connect", "mail.tls", "mail.login",
/// "mail.rejected".
Result<void> send_mail(const MailRelay& relay, const Mail& mail, std::stop_token stop = {});

}  // namespace holdfast::fetch
