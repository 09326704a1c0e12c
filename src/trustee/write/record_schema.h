// Tells the vault what an agreement declares about references, indexes and legal holds.
#pragma once

#include <boost/json/array.hpp>
#include <vector>

#include "agreement/plan.h"
#include "vault/index/queries.h"
#include "vault/vault.h"

namespace holdfast::trustee {

vault::Schema schema_of(const agreement::Plan& plan);
/// The values under which a stored value of `field` is indexed: one, or one for each item of a list.
std::vector<Bytes> index_values(const agreement::Field& field, ByteView stored);
/// For the status: {"index": "comments.by-video", "state": "ready"}, with the progress of one that is being built.
boost::json::array indexes_json(const vault::RecordIndexStatus& status);

}  // namespace holdfast::trustee
