// Tells the vault what an agreement declares about references, indexes and legal holds.
#pragma once

#include <boost/json/array.hpp>
#include <vector>

#include "agreement/plan.h"
#include "vault/index/queries.h"
#include "vault/vault.h"

namespace holdfast::trustee {

vault::Schema schema_of(const agreement::Plan& plan);
bool is_parent_or_child(const agreement::Plan& plan, const agreement::Collection& collection);
/// The values under which a stored value of `field` is indexed: one, or one for each item of a list.
std::vector<Bytes> index_values(const agreement::Field& field, ByteView stored);
/// What a stored value of `field` is sorted by. An empty one sorts before all others.
std::int64_t sort_value(const agreement::Field& field, ByteView stored);
/// The text of a searched field, with a list's items on lines of their own. Empty if the record lacks it.
std::string searched_text(const agreement::Field& field, const vault::Record& record);
/// The key that the record has in its parent `field`. Empty if it lacks that.
Bytes parent_key_in(const agreement::Field& field, const vault::Record& record);
/// For the status: {"index": "comments.by-video", "state": "ready"}, with the progress of one that is being built.
boost::json::array indexes_json(const vault::RecordIndexStatus& status);

}  // namespace holdfast::trustee
