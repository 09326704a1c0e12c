// Parses the body of a query or a count, and checks it against the flow's grants.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"
#include "trustee/read/pages.h"
#include "vault/index/queries.h"

namespace holdfast::trustee {

inline constexpr std::size_t kQueryPageUsual = 20, kQueryPageMax = 200;
/// How many values one query or one count may select.
inline constexpr std::size_t kQueryValuesMax = 1000, kCountValuesMax = 200;

struct QueryRequest {
  const agreement::IndexGrant* grant = nullptr;  ///< borrowed from the plan
  std::vector<std::vector<Bytes>> values;        ///< as vault::Selection has them
  bool has_alternatives = false;                 ///< one of the terms was given as an array
  std::vector<Bytes> single_values;              ///< of the other terms
  std::vector<Bytes> words;                      ///< of a search
  vault::SortRange range;
  LinksWanted links;
  bool oldest_first = false;
  std::size_t limit = kQueryPageUsual;
  std::string cursor;
};

/// Errors: refused "flow.index"; invalid "query.malformed", "query.large", and those of values. None repeats a value.
Result<QueryRequest> parse_query(const agreement::Plan& plan, const agreement::Flow& flow, std::string_view body,
                                 bool is_count);

}  // namespace holdfast::trustee
