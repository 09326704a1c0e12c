#pragma once

#include <optional>
#include <string>

#include "server/routes/routes.h"
#include "trustee/write/request_key.h"
#include "trustee/write/whom.h"

// Preconditions (RFC 9110, 13) and Idempotency-Key on the routes that change something.
namespace holdfast::server {

/// Calls the operation's handler, unless a precondition cannot be evaluated or the request is a retry.
Task<void> call_guarded(Service& service, const Operation& operation, Exchange& exchange);

/// For a target without an ETag, where call_guarded lets only "If-Match: *" through: it brings nobody into custody.
trustee::Whom whom_of(const Exchange& exchange);
/// True for "Holdfast-Recreate: true", with which a write may use the id of an erased person.
Result<bool> wants_recreation(const Exchange& exchange);

/// invalid "request.idempotency_key".
Result<std::optional<std::string>> idempotency_key(const Exchange& exchange);
/// The key with its scope: the caller, `target` and the path's parameters. Errors: as idempotency_key.
Result<std::optional<trustee::RequestKey>> request_key(const Exchange& exchange, std::string_view target);

}  // namespace holdfast::server
