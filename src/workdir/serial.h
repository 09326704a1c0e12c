#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast {

/// The number of a certificate, PEM, in hex as OpenSSL prints it. invalid "certificate.malformed".
Result<std::string> read_serial(std::string_view pem);

}  // namespace holdfast
