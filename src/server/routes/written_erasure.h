#pragma once

#include <optional>
#include <string>
#include <vector>

#include "trustee/rights/rights.h"

namespace holdfast::server {

/// An id as somebody wrote it, and the subjects that it resolves to now.
struct WrittenId {
  std::string written;
  std::vector<std::string> held;  ///< never empty
};

/// Erases people by ids as written, for a request with an Idempotency-Key. Returns one result for each of `ids`.
///
/// The trustee recognises a retry by the exact id, but a retry may resolve to a spelling that was deposited later. So
/// the spellings that nobody is held under are erased too, and first: the trustee then knows all of them as part of
/// this request, even after a crash. The caller must be a party that serves subjects.
trustee::Async<std::vector<Result<trustee::Erasure>>> erase_written(trustee::Trustee& trustee, Caller caller,
                                                                    std::vector<WrittenId> ids,
                                                                    trustee::RequestKey request);

}  // namespace holdfast::server
