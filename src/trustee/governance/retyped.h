#pragma once

#include <atomic>

#include "agreement/plan.h"
#include "base/result.h"
#include "storage/store.h"
#include "trustee/governance/declared.h"
#include "vault/records/record.h"
#include "vault/vault.h"

namespace holdfast::trustee {

/// What an agreement makes of the values held in a field that has another type in it, or another `convert`.
struct HeldField {
  std::string field;  ///< "profile.birthdate"
  std::uint64_t held = 0;
  std::uint64_t removed = 0;   ///< of these: they go
  std::uint64_t replaced = 0;  ///< of these: they cannot be converted, and what `else` says comes in their place
  std::uint64_t unfit = 0;  ///< of these: they cannot be converted or can be read two ways, so that it is not adopted
};

/// Counts what becomes under `next` of the values in fields that have another type there than where they were
/// last declared, or are converted otherwise.
class RetypedCounter {
 public:
  RetypedCounter(const Declared& declared, const agreement::Plan& next);
  bool has_work() const { return !fields_.empty(); }
  void add(vault::CollectionId collection, const vault::Record& record);
  /// Fields of which nothing is held are left out.
  std::vector<HeldField> fields() const;

 private:
  struct Retyped {
    vault::CollectionId collection = 0;
    agreement::Field field, strict;  ///< the second without its `else`
    HeldField counted;
  };
  std::vector<Retyped> fields_;
};

/// Can everything that was counted be read under `next`? conflict "agreement.type.held" names the fields and says how
/// many values are in the way.
Result<void> check_fit(const agreement::Plan& next, std::span<const HeldField> fields);

/// The fields of a collection that have another type or conversion in `next` than where they were last declared. That
/// can be versions ago, because values outlive a version that omits their field.
std::vector<agreement::Field> find_retyped(const Declared& declared, const agreement::Plan& next,
                                           vault::CollectionId collection);
/// Has the record a value that does not fit one of these fields?
bool has_unfit(std::span<const agreement::Field> fields, const vault::Record& record);

/// Writes anew what is held of fields that have a `convert`, and another type than now. Readers see the same before and
/// after, since they convert as well; from then on the agreement may say no more of it. That it is done is kept in
/// `store`, and what was cut short begins anew, as where `in_force` says that `plan` is so no more. For a thread that
/// nothing waits for.
Result<void> convert_held(storage::Store& store, vault::Vault& vault, const agreement::Plan& plan,
                          const std::atomic<bool>& stopping, const std::function<bool()>& in_force);

}  // namespace holdfast::trustee
