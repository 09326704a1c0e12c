// The textual encoding of RFC 7468, as it arrives after mail programs, editors and Windows shells.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace holdfast::pki {

std::string to_armour(std::string_view label, ByteView content);
/// Skips the text around the block, white space and quotation marks ('>') in it, and the zero bytes of UTF-16.
/// Empty unless there is exactly one block with this label, and it is complete.
std::optional<Bytes> from_armour(std::string_view label, std::string_view text);
/// Does `text`, in UTF-8 or UTF-16, contain the ASCII text `part`?
bool mentions(std::string_view text, std::string_view part);

}  // namespace holdfast::pki
