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

/// The members "url", "path" and "expires" of a link. The URL is at the console's address if there is one, because
/// browsers trust its certificate.
std::string link_members(const Service& service, const Exchange& exchange, std::string_view path, UnixMillis expires);
void answer_link(const Service& service, Exchange& exchange, std::string_view prefix, const trustee::FileLink& link);
/// As Download::read. It logs damage, because a response that has begun cannot report it.
Task<std::span<const Bytes>> read_logged(Service& service, trustee::Download& download, std::uint64_t offset,
                                         std::uint64_t end);

}  // namespace holdfast::server
