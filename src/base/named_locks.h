#pragma once

#include <condition_variable>
#include <cstddef>
#include <list>
#include <mutex>
#include <optional>
#include <vector>

namespace holdfast {

/// Locks on sets of names, such as the owners and the unique values of a commit. A name is a hash, so a collision only
/// causes a wait. A set is granted as a whole and in the order of arrival, which prevents deadlock and starvation.
class NamedLocks {
 public:
  using Names = std::vector<std::size_t>;

  class Guard {
   public:
    /// Without `names`, it excludes every other guard, even one with an empty set.
    explicit Guard(NamedLocks& locks, std::optional<Names> names = std::nullopt);
    Guard(const Guard&) = delete;
    Guard& operator=(const Guard&) = delete;
    ~Guard();

    /// A small number that no other guard has at the same time.
    unsigned slot() const { return slot_; }

   private:
    bool conflicts_with(const Guard& other) const;

    NamedLocks& locks_;
    std::optional<Names> names_;  ///< sorted
    unsigned slot_ = 0;
  };

 private:
  std::mutex mutex_;
  std::condition_variable released_;
  std::list<const Guard*> guards_;  ///< Guarded by `mutex_`. Holding and waiting, in the order of arrival.
};

}  // namespace holdfast
