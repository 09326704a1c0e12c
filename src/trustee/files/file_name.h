#pragma once

#include <string>
#include <string_view>

namespace holdfast::trustee {

/// A name that an uploader chose, fit for a header, an archive and any common file system. It is one plain line without
/// separators, has at most 200 bytes, keeps its extension, and is never empty.
std::string safe_file_name(std::string_view name);

}  // namespace holdfast::trustee
