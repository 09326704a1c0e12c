#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/bytes.h"

namespace holdfast::workload {

/// A ClientHello with its record headers may have this many bytes.
inline constexpr std::size_t kClientHelloBytesMax = 32U << 10;

struct ClientHello {
  enum class State : std::uint8_t { incomplete, complete, malformed };
  State state = State::incomplete;
  std::string server_name{};  ///< in lower case, without a final dot; empty if there is none
};

/// Reads the first bytes of a TLS connection (RFC 8446, 5.1 and 4.1.2; RFC 6066, 3). The message may span records. More
/// than one server name is malformed, because the server might choose another one than the gateway checked.
ClientHello parse_client_hello(ByteView stream);

/// Finds where TLS begins in what an SMTP client sends: at a line that starts with a handshake record (RFC 3207, 4).
/// It ignores the STARTTLS command, so no spelling of that command avoids the check. Before TLS, only the commands
/// that lead to it may pass, so that neither mail nor a password travels in plain text.
class StartTlsFinder {
 public:
  /// The offset in `next`, or npos if all of it is plain text.
  std::size_t find(ByteView next);
  /// True once the plain text has had another command than EHLO, HELO, STARTTLS, NOOP, RSET and QUIT.
  bool has_plain_mail() const { return has_plain_mail_; }

 private:
  std::string verb_;  ///< the first four characters of the present line, in lower case
  bool has_plain_mail_ = false;
  bool at_line_start_ = true;
};

}  // namespace holdfast::workload
