#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/http/batch_lines.h"
#include "server/routes/routes.h"
#include "trustee/rights/erasure.h"

namespace holdfast::server {

/// One line that came in: whom it asks for, or why not.
struct BatchRequest {
  std::uint64_t line = 0;
  Result<std::string> subject;
};

/// How a body of lines, a subject each, is answered line by line.
struct BatchTerms {
  enum class When : std::uint8_t {
    as_they_come,  ///< before more is waited for: a caller may send the next line when it has read the last
    together,      ///< not before `count` have come, or the end
  };
  Task<void> (*answer)(Service&, Exchange&, std::vector<BatchRequest>);
  std::size_t count;  ///< at most so many at a time
  When when;
};
Task<void> answer_batch(Service& service, Exchange& exchange, BatchTerms terms);

/// Ends a line's object, which has begun, with what went wrong.
void append_error(std::string& out, const Error& error, std::string_view where = {});
/// Appends the JSON members that describe an erasure.
void append_erasure(std::string& out, const trustee::Erasure& done);
/// Tells the caller of an erasure which workloads it does not reach, and which mirror passes it on.
void name_other_copies(const Service& service, Exchange& exchange);

}  // namespace holdfast::server
