#pragma once

#include <string>

#include "base/result.h"
#include "trustee/errors.h"

namespace holdfast::server {

/// The HTTP status of an error. `conditional`: the request had If-Match or If-None-Match, so a conflict is 412.
unsigned status_of(const Error& error, bool conditional);
using trustee::is_contained_run;
/// Does the path take other methods only?
/// Do others send so many orders that this one must come again?
inline bool is_crowded_out(const Error& error) { return error.slug == "order.busy"; }
/// Seconds for Retry-After; 0: the status has none.
int retry_after_s(const Error& error, unsigned status);
/// The body of the answer: RFC 9457 application/problem+json.
std::string problem_json(const Error& error, unsigned status);
/// RFC 9110's words for a status; "Error" for one that we never answer.
std::string_view reason_of(unsigned status);
/// not_found "request.path".
std::unexpected<Error> no_path();
/// As a JSON string with its quotes. `text` must be UTF-8; other bytes become U+FFFD.
std::string json_string(std::string_view text);

}  // namespace holdfast::server
