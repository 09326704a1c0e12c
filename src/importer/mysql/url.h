#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast::importer::mysql {

/// True if `text` begins with mysql:// or mariadb://. Either scheme serves both servers.
bool is_url(std::string_view text);

/// As the option --ssl-mode of MySQL's client. libmariadb checks the host's name whenever it checks a certificate.
enum class TlsMode : std::uint8_t { disabled, preferred, required, verified };

struct Url {
  std::string scheme, user, host, database;
  std::uint16_t port = 0;  ///< 0 for the default
  std::optional<std::string> password;
  std::string socket, password_file, ca_file, certificate_file, key_file;
  TlsMode tls = TlsMode::preferred;

  /// The scheme, user, host, port and database.
  std::string display() const;
  /// The whole URL, but without the password.
  std::string without_password() const;
};

/// Errors: invalid "cli.mysql.url", which quotes no part of the URL.
Result<Url> parse_url(std::string_view text);

}  // namespace holdfast::importer::mysql
