#pragma once

#include <string>

namespace holdfast {

/// By the extension, for common uploads; otherwise application/octet-stream.
std::string media_type_of_file(const std::string& name);

}  // namespace holdfast
