// Serial numbers of renewable certificates. A revocation names one serial number, and must also cover the certificates
// that were renewed from it or into it. Such a number therefore identifies its family:
//
//   "HF" (2 bytes) | lifetime in days (2) | family (10) | random (6)      20 bytes, the limit of RFC 5280 §4.1.2.2
//
// The family of any other number is the start of its SHA-256. Numbers are text here: upper-case hex, as OpenSSL prints.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace holdfast {

/// A new number in the family of `earlier`, or in a new family if that is empty.
std::string renewable_serial(std::string_view earlier, int days);
/// Empty for a number that renewable_serial did not make.
std::optional<int> serial_lifetime_days(std::string_view serial);
bool same_serial_family(std::string_view a, std::string_view b);

}  // namespace holdfast
