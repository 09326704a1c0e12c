// What the errors and warnings of MySQL and MariaDB mean. Their numbers are in MySQL's "Server Error Message
// Reference" and in "MariaDB Error Codes".
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast::importer::mysql {

/// It repeats the message only if that cannot quote a value.
std::unexpected<Error> statement_error(unsigned number, std::string_view state, std::string_view message,
                                       const std::string& where);
std::unexpected<Error> connect_error(unsigned number, std::string_view message, const std::string& where);

/// True for a warning about a deprecation or the server's own settings, which says nothing about a value.
bool is_harmless_warning(unsigned number);

}  // namespace holdfast::importer::mysql
