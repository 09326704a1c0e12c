// A gateway passes its workload's requests on under its own certificate. It marks the requests that are its own with a
// signature by that certificate's key, which the workload never sees.
#pragma once

#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"

namespace holdfast {

inline constexpr std::string_view kGatewayProofField = "Holdfast-Gateway-Proof";

/// The field's value, which is a secret. Errors: invalid "gateway.key".
Result<std::string> make_gateway_proof(std::string_view private_key_pem);
bool is_gateway_proof(std::string_view proof, ByteView certificate_der);

}  // namespace holdfast
