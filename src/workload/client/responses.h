// Reads the server's responses about workloads.
#pragma once

#include <boost/json/value.hpp>
#include <string>

#include "protocol/message.h"
#include "workdir/client.h"

namespace holdfast::workload {

inline fetch::Headers json_body_headers() { return {{"Content-Type", "application/json"}}; }

/// Errors: corrupt "cli.answer".
Result<boost::json::value> parse_response(const Result<fetch::Response>& response);
/// Errors: the server's; those of protocol::decode.
template <class Message>
Result<Message> decode_response(const Result<fetch::Response>& response) {
  HF_CHECK(response);
  if (!response->ok()) return std::unexpected<Error>(error_of(*response));
  return protocol::decode<Message>(response->body);
}
/// The entry of `name` in the response of GET /v1/workloads. Errors: not_found "workload.undeclared".
Result<boost::json::value> find_listed_workload(const boost::json::value& listed, const std::string& name);

}  // namespace holdfast::workload
