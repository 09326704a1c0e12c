// Parses the preconditions of writes, and the body of a request with several writes.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "trustee/write/batch.h"

namespace holdfast::server {

/// From the values of If-Match and If-None-Match. invalid "request.precondition".
Result<trustee::Precondition> parse_precondition(std::optional<std::string_view> if_match,
                                                 std::optional<std::string_view> if_none_match);
/// {"writes": [{"op": "put", "collection": "posts", "key": "p-1", "fields": {…}, "if_match": "\"12\""}, …]}. Each
/// write's fields stay as they were written. invalid "request.writes", "request.precondition".
Result<std::vector<trustee::Write>> parse_writes(std::string_view body);
/// One such write with its "subject", or {"subject": "u-1", "op": "erase"}. Also invalid "vault.subject.id".
Result<trustee::SubjectWrite> parse_subject_write(std::string_view line);

}  // namespace holdfast::server
