#include "importer/mysql/url.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/url/parse.hpp>
#include <utility>

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/plain.h"
#include "importer/postgres/local_host.h"

namespace holdfast::importer::mysql {
namespace {

constexpr std::array<std::pair<std::string_view, std::string Url::*>, 6> kTextParameters{{
    {"user", &Url::user},
    {"socket", &Url::socket},
    {"password-file", &Url::password_file},
    {"ssl-ca", &Url::ca_file},
    {"ssl-cert", &Url::certificate_file},
    {"ssl-key", &Url::key_file},
}};
constexpr std::array<std::pair<std::string_view, TlsMode>, 5> kTlsModes{{
    {"disabled", TlsMode::disabled},
    {"preferred", TlsMode::preferred},
    {"required", TlsMode::required},
    {"verify-identity", TlsMode::verified},
    {"verify-ca", TlsMode::verified},
}};

std::unexpected<Error> malformed_url() {
  return fail(Code::invalid, "cli.mysql.url", "",
              "the database URL is malformed, and is not shown because it may contain a password. Expected "
              "mysql://USER@HOST:PORT/DATABASE, with only these parameters: socket, password-file, ssl-mode (disabled, "
              "preferred, required or verify_identity), ssl-ca, ssl-cert and ssl-key. Within a name or a password, "
              "write @ as %40, / as %2F, ? as %3F, # as %23 and % as %25");
}

std::string with_hyphens(std::string_view word) {
  std::string out = ascii_lower(word);
  std::ranges::replace(out, '_', '-');
  return out;
}

/// Returns false for an unknown parameter, which may be a mistyped demand for TLS.
bool set_parameter(const std::string& name, const std::string& value, std::optional<TlsMode>& tls, Url& out) {
  if (name == "password") {
    out.password = value;
    return true;
  }
  for (const auto& [known, member] : kTextParameters) {
    if (name != known) continue;
    out.*member = value;
    return true;
  }
  for (const auto& [known, mode] : kTlsModes) {
    if (name != "ssl-mode" || with_hyphens(value) != known) continue;
    tls = mode;
    return true;
  }
  return false;
}

/// MySQL Reference Manual, "Command Options for Encrypted Connections": --ssl-ca implies verification.
TlsMode default_tls_mode(const Url& url) {
  const bool is_local = !url.socket.empty() || is_local_database(url.host);
  return is_local && url.ca_file.empty() ? TlsMode::preferred : TlsMode::verified;
}

std::string address_of(const Url& url) {
  const bool is_ipv6 = url.host.find(':') != std::string::npos;
  return fmt::format("{}://{}{}{}{}/{}", url.scheme, percent_encode(url.user), url.user.empty() ? "" : "@",
                     is_ipv6 ? "[" + url.host + "]" : url.host, url.port == 0 ? "" : fmt::format(":{}", url.port),
                     percent_encode(url.database));
}

}  // namespace

bool is_url(std::string_view text) { return text.starts_with("mysql://") || text.starts_with("mariadb://"); }

std::string Url::display() const { return to_plain(address_of(*this)); }

std::string Url::without_password() const {
  std::string out = address_of(*this);
  char separator = '?';
  for (const auto& [name, member] : kTextParameters) {
    if (member != &Url::user && !(this->*member).empty())
      out += fmt::format("{}{}={}", std::exchange(separator, '&'), name, percent_encode(this->*member));
  }
  if (tls == default_tls_mode(*this)) return out;
  const auto* const mode = std::ranges::find(kTlsModes, tls, &std::pair<std::string_view, TlsMode>::second);
  return fmt::format("{}{}ssl-mode={}", out, separator, mode->first);
}

Result<Url> parse_url(std::string_view text) {
  const auto parsed = boost::urls::parse_uri(text);
  if (!is_url(text) || !parsed || parsed->has_fragment()) return malformed_url();
  // An unescaped slash or question mark in a password would move the rest of it into the path or the query.
  const std::size_t at = text.rfind('@');
  if (at != std::string_view::npos && (!parsed->has_userinfo() || at != text.find('@'))) return malformed_url();
  if ((parsed->has_port() && parsed->port_number() == 0) || parsed->segments().size() > 1) return malformed_url();
  Url out;
  out.scheme = parsed->scheme();
  out.user = parsed->user();
  out.host = parsed->host_address();
  out.port = parsed->port_number();
  if (parsed->has_password()) out.password = parsed->password();
  if (!parsed->segments().empty()) out.database = parsed->segments().front();
  std::optional<TlsMode> tls;
  for (const auto& parameter : parsed->encoded_params()) {
    // A plus sign is no space outside a form.
    const std::string name = with_hyphens(parameter.key.decode());
    if (!set_parameter(name, parameter.value.decode(), tls, out)) return malformed_url();
  }
  out.tls = tls.value_or(default_tls_mode(out));
  if (!out.database.empty()) return out;
  return fail(Code::invalid, "cli.mysql.url", "", "the URL names no database; expected mysql://USER@HOST/DATABASE");
}

}  // namespace holdfast::importer::mysql
