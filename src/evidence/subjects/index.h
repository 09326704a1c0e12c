#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <thread>
#include <vector>

#include "evidence/subjects/run_store.h"

namespace holdfast::evidence::subjects {

/// Finds the log's entries about one subject without reading the whole log. The index only selects which bundles are
/// read. Where it is incomplete or damaged, all bundles are read, so its state affects the speed but not the result.
///
/// The index links entries whose pseudonyms are private, so no route may serve it.
class Index {
 public:
  struct Status {
    std::uint64_t unindexed_entries = 0;  ///< that every search reads
    std::uint64_t repairs_waiting = 0, repairs_done = 0;
    bool is_failing = false;  ///< the last step failed
  };
  using Visit = std::function<void(std::uint64_t index, ByteView record)>;

  /// Reads nothing yet. `store` and `log` must outlive the index.
  Index(storage::Store& store, const Log& log, Shape shape = {}) : shape_(shape), log_(log), runs_(store, log, shape) {}

  /// Starts a low-priority thread that calls step() until the index is destroyed.
  void start();
  /// Does a bounded amount of work, and returns false if there was none. Only one thread may call it. After an error, a
  /// later call continues.
  Result<bool> step();

  /// Visits every record that contains the pseudonym's text, oldest first. It blocks, and is thread-safe.
  Result<void> search(const Pseudonym& subject, const Visit& visit);
  Status status() const;

 private:
  /// The bundles from `first` up to before `end`.
  struct Range {
    std::uint64_t first, end;
  };
  /// The parts of a run that one pass over its bundles rebuilds.
  struct Damage {
    Run run;
    std::uint64_t first_part = 0;
    auto operator<=>(const Damage&) const = default;
  };
  struct Repair {
    Damage damage;
    std::uint64_t next_bundle = 0;
    Part content;
  };

  Result<void> load();
  /// Ascending ranges that contain all entries with `key`. Returns nothing if a merge removed a run meanwhile.
  Result<std::optional<std::vector<Range>>> candidates(Key key);
  /// Queues a repair. Returns false if the run is no longer in use.
  bool report_damage(Run run, std::uint64_t part);

  Result<bool> index_new_bundles();
  Result<bool> merge_into(unsigned level);
  Result<bool> delete_merged(unsigned level);
  Result<bool> repair();
  /// Stores `next`, and then lets searches use it.
  Result<void> commit(const Progress& next);

  const Shape shape_;
  const Log& log_;
  RunStore runs_;
  std::mutex load_mutex_;
  bool is_loaded_ = false;  ///< guarded by load_mutex_

  /// After load(), only step() changes the next three members, so it reads them without the lock.
  mutable std::mutex mutex_;
  Progress progress_;                  ///< guarded by mutex_
  std::vector<Posting> recent_;        ///< guarded by mutex_; of the incomplete run of level 0, in the order of the log
  std::uint64_t indexed_bundles_ = 0;  ///< guarded by mutex_; in the runs and in recent_
  std::set<Damage> damaged_;           ///< guarded by mutex_
  std::uint64_t repairs_done_ = 0;     ///< guarded by mutex_

  std::optional<Repair> repair_;  ///< only step() uses it
  std::atomic<bool> is_failing_ = false;
  std::jthread thread_;  ///< last, so that it ends before the other members
};

}  // namespace holdfast::evidence::subjects
