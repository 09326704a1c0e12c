// Files that a person names on the command line.
#pragma once

#include <string>

#include "base/result.h"

namespace holdfast {

/// Before anything is done: may the command read the file that a person named? It may be a pipe.
/// Errors: not_found "file.missing"; invalid "file.folder", "file.io".
Result<void> require_input(const std::string& path);

/// The file's text. Lines that end as Windows has them (CRLF) end in LF, as they do in all that is signed.
/// Errors: of read_input.
Result<std::string> read_agreement_text(const std::string& path);

/// The document of a file, without the signatures that it may have. Errors: of read_input.
Result<std::string> read_document(const std::string& path);

}  // namespace holdfast
