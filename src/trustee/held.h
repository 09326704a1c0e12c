#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <span>

#include "agreement/plan.h"
#include "base/result.h"
#include "trustee/upkeep/trusted_clock.h"
#include "vault/lookup.h"
#include "vault/records/record.h"
#include "vault/schema.h"
#include "vault/vault.h"

namespace holdfast::trustee {

inline vault::Retention retention_of(const agreement::Collection& collection) {
  return {collection.tag, collection.keep};
}

/// How a collection is held. Goes with the plan.
struct Holding {
  explicit Holding(const agreement::Collection& collection)
      : retention(retention_of(collection)), append_only(collection.append_only()), fields(collection.fields) {}
  vault::Retention retention;
  bool append_only = false;
  std::span<const agreement::Field> fields;
};

/// `record` with the types that its fields have now. What was deposited under another type is converted, in `spare`
/// (disclosure/written/convert.h); what cannot be stays, and whoever reads it fails (disclosure.value.stored).
const vault::Record& as_declared(std::span<const agreement::Field> fields, const vault::Record& record,
                                 vault::Record& spare);

/// All on whom something is held, one after the other. One who is erased meanwhile is passed over, also when `visit`
/// answers so. Errors: those of `visit` and the vault; unavailable "server.stopping".
Result<void> visit_subjects(const vault::Vault& vault, const std::atomic<bool>& stopping,
                            const std::function<Result<void>(vault::Subject)>& visit);

/// A record that a flow may see, during the visit: the only one of its collection, or a row.
struct Held {
  ByteView id;  ///< tells it from the others of its collection: a row's key, a single record's version
  std::optional<std::uint64_t> version;  ///< of a single record
  const vault::Record& record;
  std::span<const vault::Referenced> referenced{};
  /// True if only a legal hold keeps the record.
  bool is_on_hold() const { return std::ranges::any_of(referenced, &vault::Referenced::is_held); }
};

/// Visits what is held of `subject` in one collection and within its keep, oldest first, as_declared; none is no error.
/// `visit` answers false to stop, and must not call the vault. Errors: those of the vault and of
/// TrustedClock::may_leave.
Result<void> read_held(const vault::Vault& vault, const TrustedClock& clock, const vault::Subject& subject,
                       const Holding& holding, const std::function<bool(const Held&)>& visit);

}  // namespace holdfast::trustee
