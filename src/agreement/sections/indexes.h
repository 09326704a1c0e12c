// Indexes across subjects (`indexes` of a collection), and the flows that use them (`queries`, `counts`).
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/checks/channels.h"
#include "agreement/plan.h"

namespace holdfast::agreement {

class Terms;
struct Draft;
struct Node;

inline const Index& index_of(const Plan& plan, const IndexGrant& grant) {
  return plan.collections[grant.collection].indexes[grant.index];
}
/// Null if none of `grants` has this name.
const IndexGrant* find_grant(std::span<const IndexGrant> grants, std::string_view name);
std::vector<std::string> names_of(std::span<const IndexGrant> grants);
/// "by video, oldest first by created, unique".
std::string describe(const Collection& collection, const Index& index);

/// The indexed fields and the key, in the clear, because a match confirms their values.
std::vector<Datum> indexed_data(CollectionIndex collection, const Index& index, std::uint32_t line);
/// The indexed data and the sort field.
std::vector<Datum> carried_by_query(const Plan& plan, const IndexGrant& grant);
/// The indexed data, and with ranges the sort field. A count for one named person shows that they have such records, so
/// it counts as all fields.
std::vector<Datum> carried_by_count(const Plan& plan, const IndexGrant& grant);

void read_indexes(const Node& node, Collection& collection, Findings& findings);
/// Reads `queries` and `counts`. The flow's recipient and `gives` must have been read.
void read_index_grants(const Terms& terms, Flow& flow, Draft& draft);

}  // namespace holdfast::agreement
