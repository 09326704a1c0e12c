#pragma once

#include <cstdint>
#include <optional>

#include "agreement/plan.h"
#include "base/result.h"
#include "vault/records/drafts.h"
#include "vault/vault.h"

namespace holdfast::trustee {

// A record changes field by field (RFC 7396). What says how holds a value of no bytes where a field's value goes, as
// readers make it that are asked for ingest::NoValue::told.

/// Does a record, as it is or encoded, give a value to any field?
bool says_anything(const vault::Record& record);
bool says_anything(ByteView record);

/// True if an encoded change removes the value of a field.
bool removes_anything(ByteView change);
/// The encoded record that `change` makes where none is held.
Result<Bytes> without_removals(ByteView change);

/// Puts what `change` says into `held`. Answers how many values went and have none in their place.
std::uint64_t merge(const vault::Record& change, vault::Record& held);

/// What is held in this collection, as the draft found it: what changes after that makes the draft stale. Nothing when
/// nothing is.
Result<std::optional<vault::Record>> held_record(const vault::Vault& vault, const vault::Draft& draft,
                                                 const agreement::Collection& collection);

}  // namespace holdfast::trustee
