// Rate limits on subjects' requests. Each limit has its own bucket, so exports cannot use up the requests that a person
// needs to object or to erase, and a party cannot use up a person's exports. Errors: exhausted "subject.rate".
#pragma once

#include "server/routes/routes.h"

namespace holdfast::server {

inline constexpr std::string_view kExportPath = "/v1/subjects/{subject}/export";
inline constexpr std::string_view kArchivePath = "/v1/subjects/{subject}/export.zip";
inline constexpr std::string_view kArchiveLinkPath = "/v1/archives/{token}";
inline constexpr std::string_view kOwnFileLinkPath = "/v1/subjects/{subject}/files/{id}/link";

/// Unlike the trustee's own check, this records no refusal.
bool is_serving_party(const Service& service, const Caller& caller);
/// Counts a request whose caller is a subject, if it is for a self-service route.
Result<void> limit_own_request(Service& service, std::string_view path, const Caller& subject);
/// Counts an export that a party requests for `subject`. Exports of different subjects do not limit each other.
Result<void> limit_party_export(Service& service, const Caller& party, std::string_view subject);

}  // namespace holdfast::server
