#include "importer/postgres/url.h"

#include <fmt/format.h>
#include <libpq-fe.h>

#include <algorithm>
#include <memory>

#include "base/ascii.h"
#include "base/plain.h"

namespace holdfast::importer::postgres {
namespace {

constexpr std::size_t kNowhere = std::string_view::npos;

/// The position after "password=" or "pwd=", in any letter case and with optional spaces before the equals sign.
std::size_t find_password_value(std::string_view text) {
  const std::string lower = ascii_lower(text);
  for (std::size_t equals = lower.find('='); equals != kNowhere; equals = lower.find('=', equals + 1)) {
    std::string_view name = std::string_view(lower).substr(0, equals);
    while (name.ends_with(' ')) name.remove_suffix(1);
    if (name.ends_with("password") || name.ends_with("pwd")) return equals + 1;
  }
  return kNowhere;
}

/// libpq ends the credentials at the first '@' that precedes every '/' (conninfo_uri_parse_options in fe-connect.c).
bool has_stray_at_sign(std::string_view rest) {
  const std::size_t at = rest.find('@');
  if (at == kNowhere) return false;
  const bool in_parameters = rest.find('=', rest.find('?')) < at;
  return at != rest.rfind('@') || rest.find('/') < at || in_parameters;
}

/// False for a value that may be a misplaced password, as the port is in postgres://user:password/database.
bool is_plausible(std::string_view keyword, std::string_view value) {
  if (keyword == "password" || keyword == "sslpassword") return true;
  if (keyword == "port") return value.find_first_not_of("0123456789,") == kNowhere;
  return find_password_value(value) == kNowhere && value.find("://") == kNowhere;
}

std::unexpected<Error> malformed_url() {
  return fail(
      Code::invalid, "cli.postgres.url", "",
      "the database URL is malformed, and is not shown because it may contain a password. Expected "
      "postgres://USER@HOST:PORT/DATABASE?sslmode=MODE. Within a name or a password, write @ as %40, / as %2F, "
      "? as %3F, & as %26 and % as %25, or put the password in PGPASSWORD or ~/.pgpass. Remove parameters that psql "
      "does not know, such as schema and pgbouncer");
}

}  // namespace

bool is_url(std::string_view text) { return text.starts_with("postgres://") || text.starts_with("postgresql://"); }

Result<Parameters> parse_url(const std::string& url) {
  if (!is_url(url) || has_stray_at_sign(std::string_view(url).substr(url.find("://") + 3))) return malformed_url();
  // libpq's own explanation quotes the URL, so it is not requested.
  const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> parsed(PQconninfoParse(url.c_str(), nullptr),
                                                                              PQconninfoFree);
  if (!parsed) return malformed_url();
  Parameters out;
  for (const PQconninfoOption* option = parsed.get(); option->keyword != nullptr; ++option) {
    if (option->val == nullptr) continue;
    if (!is_plausible(option->keyword, option->val)) return malformed_url();
    out.emplace_back(option->keyword, option->val);
  }
  return out;
}

std::string display_url(const std::string& url) {
  const auto parameters = parse_url(url);
  if (!parameters) return "postgres://…";
  const auto part = [&parameters](std::string_view keyword, std::string_view before, std::string_view after) {
    const auto found = std::ranges::find(*parameters, keyword, &Parameters::value_type::first);
    return found == parameters->end() ? std::string() : fmt::format("{}{}{}", before, found->second, after);
  };
  return to_plain("postgres://" + part("user", "", "@") + part("host", "", "") + part("port", ":", "") +
                  part("dbname", "/", ""));
}

std::string without_password(std::string_view word) {
  const std::size_t value = std::min(find_password_value(word), word.size());
  const std::size_t scheme = word.find(":/");
  const std::size_t colon = word.find(':', scheme == kNowhere ? kNowhere : scheme + 1);
  if (colon >= value) return std::string(word.substr(0, value));
  const std::size_t at = word.rfind('@');
  if (at == kNowhere || at < colon) return std::string(word.substr(0, value));
  // If the last '@' follows "password=", either of the two may be part of the password.
  return std::string(word.substr(0, colon)).append(at < value ? word.substr(at, value - at) : "");
}

}  // namespace holdfast::importer::postgres
