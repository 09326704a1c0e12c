#pragma once

#include <string>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"
#include "vault/records/record.h"
#include "vault/vault.h"

namespace holdfast::trustee {

/// The values by which people of the collection are found that have no shape to find them by, each as invalid
/// "find.value", at the field. Who has typed an address wrongly is told at once, and not when nobody finds them any
/// more.
std::vector<Error> unfindable(const agreement::Collection& collection, const vault::Record& received);
/// The first of them, which tells of the others too.
Result<void> check_findable(const agreement::Collection& collection, const vault::Record& received);

/// What a record says of a field of which no two subjects may have the same.
struct UniqueValue {
  vault::FieldTag field = 0;
  std::string plain;  ///< as disclosure::comparable_as has it; empty: it has no value
};
/// Of a record of which nothing is unfindable.
std::vector<UniqueValue> unique_values(const agreement::Collection& collection, const vault::Record& received);

}  // namespace holdfast::trustee
