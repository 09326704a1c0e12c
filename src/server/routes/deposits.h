// What the routes that write records have in common.
#pragma once

#include "server/routes/routes.h"
#include "trustee/write/writes.h"

namespace holdfast::server {

/// invalid "request.precondition".
Result<trustee::Precondition> precondition_of(const Exchange& exchange);
/// For a request with several writes, each of which has its own condition. invalid "request.precondition".
Result<void> refuse_request_condition(const Exchange& exchange);
std::string_view name_of(trustee::Deposit::Outcome outcome);
/// `more` are further members of the JSON object, each after a comma.
void answer_deposit(Exchange& exchange, const trustee::Deposit& deposit, std::string_view more = {});

/// write_stream.cc
Task<void> write_stream(Service& service, Exchange& exchange);

}  // namespace holdfast::server
