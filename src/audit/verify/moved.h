#pragma once

#include "base/result.h"

namespace holdfast::verify {

/// True if a server has refused a call, or a read of its log, because it has handed the service over. A Source reports
/// every status under one code, and ends its message with the server's.
inline bool has_moved(const Error& error) {
  return error.slug == "handover.moved" ||
         (error.slug == "verify.fetch.status" && error.what.find("[handover.moved]") != std::string::npos);
}

}  // namespace holdfast::verify
