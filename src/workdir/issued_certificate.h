#pragma once

#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/result.h"

namespace holdfast {

struct IssuedCertificate {
  std::string certificate, authority;  ///< PEM
  UnixMillis not_after = 0;
};

/// Reads the response to an enrolment or a renewal. The certificate must be for `public_key`, and issued by the
/// authority in the response, or else by `authority`. Errors: corrupt "cli.answer".
Result<IssuedCertificate> read_issued(std::string_view body, ByteView public_key, std::string_view authority);

}  // namespace holdfast
