// Puts values into a statement. MySQL infers no type for a parameter, and compares texts loosely: it reads 'abc' as the
// number 0, and most collations ignore case, accents and trailing spaces.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast::importer::mysql {

/// For a session in UTF-8, in which a backslash escapes.
std::string quote_literal(std::string_view text);

/// Replaces each $1, $2, … outside quotes and comments by its text.
std::string bind_parameters(std::string_view sql, std::span<const std::string> parameters);

/// True for the one spelling in which MySQL prints an integer.
bool is_integer(std::string_view text);

/// Rewrites a mapping's statement, so that its $1 equals no value but `id`, byte for byte. `COLUMN = $1` keeps its
/// index. `collation` is the session's. Errors: invalid "cli.mysql.query" if a rollback may not undo the statement, or
/// if it does not use $1.
Result<std::string> with_exact_id(std::string_view sql, std::string_view id, std::string_view collation);

}  // namespace holdfast::importer::mysql
