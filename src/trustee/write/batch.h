// Writes for many subjects in one request. Each line has its own outcome, and a subject's lines apply in their order.
#pragma once

#include <functional>
#include <variant>

#include "trustee/rights/erasure.h"
#include "trustee/write/writes.h"

namespace holdfast::trustee {

/// A batch ends with the line that reaches one of these. A retry must be divided in the same way, so they are part of
/// the store's format. The outcomes of a full batch must fit into vault::kAnswerBytesMax.
inline constexpr std::size_t kBatchWritesMax = 2048, kBatchBytesMax = 1u << 20;

struct SubjectWrite {
  std::string subject;
  bool erases = false;
  Write write;  ///< unless it erases
};

struct WriteBatch {
  Caller caller;
  std::optional<std::string> idempotency_key;
  std::uint64_t offset = 0;  ///< how many lines of the request came before
  std::vector<std::string> lines;
  /// Runs on a batch thread, so that parsing delays no read.
  std::function<Result<SubjectWrite>(std::string_view line)> parse;
};

/// One for each line.
struct BatchOutcomes {
  std::vector<Result<std::variant<Deposit, Erasure>>> lines;
};

}  // namespace holdfast::trustee
