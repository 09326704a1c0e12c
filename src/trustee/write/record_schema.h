// Tells the vault what an agreement declares about references, indexes and legal holds.
#pragma once

#include <boost/json/array.hpp>
#include <map>
#include <vector>

#include "agreement/plan.h"
#include "trustee/trustee.h"
#include "vault/index/queries.h"
#include "vault/vault.h"

namespace holdfast::trustee {

/// By collection, the fields whose type an adoption is about to change, as its agreement declares them.
using Retyping = std::map<vault::CollectionId, std::vector<agreement::Field>>;
vault::Schema schema_of(const agreement::Plan& plan, const Retyping& retyping = {});
/// From its return until the next call, a write gets "agreement.adopting" if a value does not fit `retyping`.
Result<void> declare_schema(Trustee::Impl& self, const agreement::Plan& plan, const Retyping& retyping);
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
