// What the routes for files have in common.
#pragma once

#include "server/routes/routes.h"
#include "trustee/files/downloads.h"

namespace holdfast::server {

/// For every response that holds a file. A browser that opens it anyway gets an opaque origin and no scripts, and no
/// cache keeps it beyond an erasure.
inline constexpr std::string_view kFileFields =
    "Content-Security-Policy: sandbox; default-src 'none'; media-src *; style-src 'unsafe-inline'\r\n"
    "X-Content-Type-Options: nosniff\r\nReferrer-Policy: no-referrer\r\nCache-Control: no-store\r\n";

inline constexpr std::string_view kFileLinkPrefix = "/v1/files/";

/// What stands before the path of a link, as the start of a JSON string.
std::string link_origin(const Service& service, const Exchange& exchange);
/// The members "url", "path" and "expires" of a link. The URL is at the console's address if there is one, because
/// browsers trust its certificate.
std::string link_members(const Service& service, const Exchange& exchange, std::string_view path, UnixMillis expires);
void answer_link(const Service& service, Exchange& exchange, std::string_view prefix, const trustee::FileLink& link);
/// Evaluates If-Match and If-None-Match for a GET or HEAD (RFC 9110, 13.2.2). If one fails, it sends 412 or 304 and
/// returns true. `etag` is empty if the target has none. Nothing has a modification date, so conditions on dates are
/// ignored (13.1.3 and 13.1.4).
bool answer_failed_precondition(Exchange& exchange, std::string_view etag);
/// For a request that makes a link. invalid "request.precondition" for any condition but "If-Match: *".
Result<void> refuse_link_conditions(const Exchange& exchange);
/// As Download::read. It logs damage, because a response that has begun cannot report it.
Task<std::span<const Bytes>> read_logged(Service& service, trustee::Download& download, std::uint64_t offset,
                                         std::uint64_t end);

}  // namespace holdfast::server
