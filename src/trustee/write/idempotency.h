#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "trustee/write/request_key.h"
#include "vault/records/answers.h"
#include "vault/vault.h"

namespace holdfast::trustee {

/// Responses to requests with an Idempotency-Key, other than deposits, which store theirs with the record. A response
/// is stored under a keyed hash and encrypted with a key that both depend on the request's key and subject, so the
/// store alone links no id to a receipt. Thread-safe.
class StoredResponses {
 public:
  /// `vault` must outlive this.
  explicit StoredResponses(vault::Vault& vault);

  /// Names one request, or one line of a batch.
  struct Slot {
    std::string name;
    Key256 key;
  };
  Slot slot_of(const RequestKey& request, std::string_view line = {}) const;

  /// `owner`: the subject that the response was tied to, as held now; null if there is none.
  /// conflict "idempotency.erased" if that subject was erased since.
  Result<std::optional<Bytes>> find(const Slot& slot, const vault::Subject* owner) const;
  using Pending = std::vector<std::pair<std::string, vault::Remembered>>;
  /// Adds a response to those that store() will write. With an `owner` it is unreadable after that subject's erasure.
  static void add(Pending& pending, const Slot& slot, const vault::Subject* owner, ByteView response);
  Result<void> store(const Pending& pending) { return vault_.answers().remember_batches(pending); }

  /// Marks the request as running until the result is dropped. unavailable "idempotency.running".
  Result<std::shared_ptr<void>> claim(const Slot& slot);

 private:
  struct Running {
    std::mutex mutex;
    std::set<std::string> names;
  };
  vault::Vault& vault_;
  Key256 secret_;
  std::shared_ptr<Running> running_ = std::make_shared<Running>();
};

/// conflict "idempotency.erased".
std::unexpected<Error> erased_since_first_request();
inline bool is_erased_since_first_request(const Error& error) { return error.slug == "idempotency.erased"; }

}  // namespace holdfast::trustee
