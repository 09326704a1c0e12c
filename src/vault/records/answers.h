#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vault/vault.h"

namespace holdfast::vault {

inline constexpr std::size_t kAnswerBytesMax = 64u << 10;
/// How long an idempotency key is remembered at least.
inline constexpr std::chrono::hours kIdempotencyKept{24};

/// What was answered to a request that carried an idempotency key.
struct Remembered {
  Hash request;  ///< a retry with another digest is another request under the same key
  Bytes answer;
};

/// The outcomes of one subject's lines in a batch. They must contain no id and no value.
struct SubjectOutcomes {
  std::uint64_t first_line = 0;  ///< identifies the subject within the batch
  Bytes outcomes;
};

class Draft;

/// Stores the responses to requests that have an idempotency key.
class Answers {
 public:
  explicit Answers(Vault::Impl& impl) : impl_(&impl) {}

  // ---- idempotency keys; `key` should name the caller too, so that two never share one
  Result<std::optional<Remembered>> recall(const Subject&, std::string_view key) const;
  /// Goes to disk together with the draft's other changes.
  Result<void> remember(Draft&, std::string_view key, const Remembered&) const;
  /// Was what this request deposited erased since, within the time that it would be remembered? Of an erased subject's
  /// requests only a keyed hash is kept, in which neither the subject nor the key can be found.
  Result<bool> answer_erased(std::string_view subject_id, std::string_view key) const;
  /// For requests that touch many subjects. `begin_batch` answers what erasures() was when this key first came.
  Result<std::uint64_t> begin_batch(std::string_view key);
  Result<std::optional<Remembered>> recall_batch(std::string_view key) const;
  Result<void> remember_batch(std::string_view key, const Remembered&);
  /// Several keys with one sync.
  Result<void> remember_batches(std::span<const std::pair<std::string, Remembered>> answers);
  /// As Drafts::commit, and stores each draft's outcomes atomically with it. An embedded store gets one item for all of
  /// them, which `recall_parts` reads. Any other gets one for each subject, which `recall` reads. `remember_batch` must
  /// have been called for `key`.
  std::vector<Result<void>> commit_part(std::vector<Draft> drafts, std::string_view key, const Hash& request,
 std::span<const SubjectOutcomes> outcomes);
  /// In no particular order. A subject occurs once for each part that wrote lines of it.
  Result<std::vector<SubjectOutcomes>> recall_parts(std::string_view key, const Hash& request) const;

 private:
  Vault::Impl* impl_;
};

}  // namespace holdfast::vault
