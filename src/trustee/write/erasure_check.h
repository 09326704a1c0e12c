// The rules by which deposits, batches, imports and uploads never bring back an erased person.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "trustee/trustee.h"
#include "vault/records/drafts.h"

namespace holdfast::trustee {

/// For a request about one subject, before the subject is opened. `key` is the idempotency key with its party.
/// conflict "idempotency.erased", "subject.erased".
Result<void> refuse_erased_retry(const Trustee::Impl& self, std::string_view subject, std::string_view key);

/// For work on many subjects. It reads the store only after an erasure or a restore. conflict "subject.erased".
class ErasureCheck {
 public:
  /// `work` names it in errors. The erasures that a recovery repeats count as later than any work, except a mirror's,
  /// whose rows name their pseudonyms.
  ErasureCheck(const Trustee::Impl& self, std::string_view work, bool is_from_mirror = false)
      : self_(self), work_(work), is_from_mirror_(is_from_mirror) {}

  /// The subject is refused if they were erased after Lifecycle::erasures() was `since`.
  void add(const LockerId& locker, std::uint64_t since);
  /// One result for each subject. Opening a refused one would recreate them.
  std::vector<Result<void>> before_opening() const;
  /// Takes one draft for each subject, and replaces those of erased people with errors.
  void after_opening(std::span<Result<vault::Draft>> drafts) const;

 private:
  const Trustee::Impl& self_;
  std::string_view work_;
  bool is_from_mirror_;
  std::vector<LockerId> lockers_;
  std::vector<std::uint64_t> since_;
};

/// Lets the erased ones among `lockers` be created again, at the request of a depositor, and logs how many they are.
Result<void> allow_recreation(Trustee::Impl& self, const std::string& party, const std::string& collection,
                              std::span<const LockerId> lockers);

/// conflict "subject.erased".
std::unexpected<Error> erasure_requested();

/// True if the same write could succeed in a moment. The request must end then, or later writes would overtake it.
inline bool is_transient(const Error& error) {
  return error.code == Code::unavailable && !vault::is_being_erased(error);
}

}  // namespace holdfast::trustee
