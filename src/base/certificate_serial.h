// Serial numbers of renewable certificates. A revocation names one serial number, and must also cover the certificates
// that were renewed from it or into it. Such a number therefore identifies its family:
//
//   "HF" (2 bytes) | lifetime in days (2) | family (10) | random (6)      20 bytes, the limit of RFC 5280 §4.1.2.2
//
// A lifetime of less than half a day has 0 days, and its seconds replace the first two random bytes.
// The family of any other number is the start of its SHA-256. Numbers are text here: upper-case hex, as OpenSSL prints.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace holdfast {

/// A new number in the family of `earlier`, or in a new family if that is empty. `seconds`, unless 0, replaces `days`.
std::string renewable_serial(std::string_view earlier, int days, int seconds = 0);
/// Empty for a number that renewable_serial did not make.
std::optional<int> serial_lifetime_days(std::string_view serial);
bool same_serial_family(std::string_view a, std::string_view b);

/// The time that a certificate was issued or last renewed for: whole days, or seconds if it is less than half a day.
UnixMillis certificate_lifetime(std::string_view serial, UnixMillis not_before, UnixMillis not_after);
/// A certificate is renewed in the last third of its lifetime.
UnixMillis renewal_due_at(UnixMillis not_after, UnixMillis lifetime);
/// A certificate that is still in use then needs a person: in the last quarter of its lifetime, at most 30 days ahead.
UnixMillis renewal_overdue_at(UnixMillis not_after, UnixMillis lifetime);

}  // namespace holdfast
