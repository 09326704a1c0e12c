#pragma once

#include <cstdint>
#include <string>

namespace holdfast {

/// "999 B", "1.5 KiB", "3.2 GiB".
std::string size_text(std::uint64_t bytes);

}  // namespace holdfast
