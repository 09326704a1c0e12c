#pragma once

#include "base/clock.h"
#include "fetch/http_client.h"

namespace holdfast::fetch {

/// Returns the request's headers with those of AWS Signature Version 4: Host, x-amz-date and Authorization.
///
/// libcurl's own signer cannot be used. Version 8.14 refuses CURLOPT_PATH_AS_IS, and signs "%2B" in a query as a space.
Headers signed_headers(const Request& request, const AwsSigning& signing, UnixMillis now);

}  // namespace holdfast::fetch
