#pragma once

#include <string>
#include <string_view>

namespace holdfast::trustee {

/// A name that an uploader chose, fit for a header, an archive and any common file system. It is one plain line without
/// separators, has at most 200 bytes, keeps its extension, and is never empty.
std::string safe_file_name(std::string_view name);
/// The same for the end of a URL. A file without a name gets the extension of its type.
std::string name_in_link(std::string_view name, std::string_view media_type);
/// By the extension, for the formats of streaming video; otherwise application/octet-stream.
std::string_view media_type_by_name(std::string_view name);

}  // namespace holdfast::trustee
