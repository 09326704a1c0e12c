#pragma once

#include <openssl/asn1.h>

#include <ctime>

#include "base/clock.h"

namespace holdfast {

/// Converts a date of a certificate. Returns 0 if it is malformed.
inline UnixMillis certificate_millis(const ASN1_TIME* time) {
  std::tm fields{};
  return ASN1_TIME_to_tm(time, &fields) == 1 ? UnixMillis{timegm(&fields)} * 1000 : 0;
}

}  // namespace holdfast
