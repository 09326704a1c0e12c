#pragma once

#include <chrono>

#include "base/result.h"

namespace holdfast::vault {

/// While one exists, the reads of this thread fail once they have taken longer than `allowed`. Nobody knows the cost of
/// a read beforehand, because rows that are expired, hidden or out of range count too. The owner must ask `is_spent`,
/// and then discard the whole result, since callers in between may have taken the error for something else.
class ReadBudget {
 public:
  explicit ReadBudget(std::chrono::steady_clock::duration allowed) : allowed_(allowed) {
    HF_ASSERT(current == nullptr);
    current = this;
  }
  ReadBudget(const ReadBudget&) = delete;
  ReadBudget& operator=(const ReadBudget&) = delete;
  ~ReadBudget() { current = nullptr; }

  /// False if this thread has no budget.
  static bool is_spent() { return current != nullptr && current->is_spent_; }

  /// The vault calls it before it opens a record, a chunk or an index entry.
  static Result<void> spend() {
    if (current == nullptr || ++current->steps_ < kFirstTimedStep) return {};
    const auto now = std::chrono::steady_clock::now();
    if (current->steps_ == kFirstTimedStep) current->end_ = now + current->allowed_;
    current->is_spent_ = now >= current->end_;
    if (!current->is_spent_) return {};
    return fail(Code::internal, "server.fault", "", "a long read was not continued on another thread");
  }

 private:
  /// A small read ends earlier, and never asks the clock.
  static constexpr unsigned kFirstTimedStep = 4;
  static inline thread_local ReadBudget* current = nullptr;

  std::chrono::steady_clock::duration allowed_;
  std::chrono::steady_clock::time_point end_;
  unsigned steps_ = 0;
  bool is_spent_ = false;
};

}  // namespace holdfast::vault
