#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace holdfast::importer::postgres {

/// True if `text` begins with postgres:// or postgresql://.
bool is_url(std::string_view text);

/// libpq's keywords with their values. They include the password, so never show them.
using Parameters = std::vector<std::pair<std::string, std::string>>;

/// Refuses a URL in which libpq would take a part of the password for a host, a port or a database, because libpq
/// repeats those in its errors. Errors: invalid "cli.postgres.url", which quotes no part of the URL.
Result<Parameters> parse_url(const std::string& url);

/// The user, host, port and database of a URL, as a URL. For a malformed one, only the scheme.
std::string display_url(const std::string& url);

/// Any word of a command line, without what may be a password in it. It also covers mistyped URLs, those of other
/// databases, and "password=…". The result is never longer than `word`.
std::string without_password(std::string_view word);

}  // namespace holdfast::importer::postgres
