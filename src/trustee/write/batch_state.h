// The state of a batch while it is applied. batch.cc schedules passes, and batch_part.cc writes one part of a pass.
#pragma once

#include <algorithm>
#include <span>
#include <unordered_map>

#include "trustee/impl.h"
#include "trustee/write/batch.h"

namespace holdfast::trustee {

struct BatchLine {
  SubjectWrite request;
  Result<Deposit> outcome;  ///< provisional until SubjectLines::done has passed the line
  /// The line's entry and the agreement version that admitted it. A repeated draft needs no second entry.
  std::uint64_t receipt = 0;
  std::uint32_t logged_under = 0;
  /// How often it has waited for other subjects' lines, which may create a referenced person or free a unique value.
  unsigned deferrals = 0;
  bool is_pending = false;  ///< when the pass began; other parts read only this and `request`
};

/// The writes of one subject. During a pass, only the thread of its part uses it and its lines.
struct SubjectLines {
  std::string_view id;
  LockerId locker;
  std::vector<BatchLine*> lines{};
  std::size_t done = 0;    ///< how many have their final outcome
  unsigned conflicts = 0;  ///< consecutive passes in which another writer came first

  std::span<BatchLine* const> pending() const { return std::span(lines).subspan(done); }
};

/// Values of Lifecycle::erasures() at the first attempt. A batch does not recreate a person who was erased later.
struct ErasureCounts {
  std::uint64_t at_start = 0;
  std::unordered_map<std::string, std::uint64_t> after_own;  ///< for those whom the batch itself has erased
  std::vector<std::string> just_erased;                      ///< they get the count that the next segment stores

  std::uint64_t of(std::string_view id) const {
    const auto own = after_own.empty() ? after_own.end() : after_own.find(std::string(id));
    return own == after_own.end() ? at_start : std::max(at_start, own->second);
  }
};

/// What the parts of a pass share. It does not change during the pass.
struct BatchContext {
  Trustee::Impl& self;
  const Caller& caller;
  ErasureCounts& erasures;
  std::string key{};  ///< under which outcomes are stored; empty without an idempotency key
  Hash digest{};      ///< of the lines
  bool is_retry = false;
  /// The outcomes that earlier attempts stored for whole parts, by the position of each subject's first line.
  std::unordered_multimap<std::uint64_t, Bytes> applied{};
  std::span<const BatchLine> lines{};
};

/// Logs and stores pending lines of these subjects, who are in the order of their lockers. It blocks. Some lines may
/// remain for the next pass. An error ends the request.
Result<void> write_batch_part(const BatchContext& batch, std::span<SubjectLines* const> subjects);

/// The stored form of outcomes, for a retry.
Bytes encode_outcomes(std::span<BatchLine* const> lines);
/// Sets the outcomes of the first lines, and returns how many. corrupt "deposit.answer".
Result<std::size_t> decode_outcomes(ByteView stored, std::span<BatchLine* const> lines);

}  // namespace holdfast::trustee
