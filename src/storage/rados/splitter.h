#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <random>
#include <stop_token>
#include <string>
#include <thread>

#include "base/fair_mutex.h"
#include "storage/rados/parts.h"

namespace holdfast::storage {

/// Keeps the objects of Maps small. It moves the items of a heavy main object into parts, and splits heavy parts. Only
/// the leader runs it. Every step leaves a valid map, so a crash needs no recovery. Thread-safe.
class Splitter {
 public:
  /// Items leave a main object when it weighs more than `weight_max`, and a part is split at twice that.
  Splitter(Cluster& cluster, std::uint64_t weight_max) : cluster_(cluster), weight_max_(weight_max) {}

  /// Starts the background thread. Until then, `note` does nothing.
  void start();
  void stop() { thread_ = {}; }
  /// Reports a write of this weight. Delays a bulk writer for up to a second if the thread is far behind.
  void note(const std::string& object, std::uint64_t weight);
  /// Reports that a map with parts was removed.
  void note_removal();
  /// Moves most of the main object's items into parts, if it is too heavy.
  Result<void> examine(const std::string& object, const std::stop_token& stop);
  /// Removes deleted items from the parts, and their marks from the main object.
  Result<void> purge(const std::string& object);

  std::uint64_t pending() const;
  std::uint64_t failures() const { return failures_; }

 private:
  using PageVisitor = std::function<Result<bool>(std::vector<Item>&)>;
  /// The caller holds mutex_.
  bool is_examination_due(std::uint64_t weight);
  void run(const std::stop_token& stop);
  Result<void> send(Write& write, const std::string& object);
  Result<void> delete_object(const std::string& object);
  Result<std::string> attribute(const std::string& object, const char* name);
  Result<void> for_each_page(const std::string& object, const PageVisitor& visit);
  /// Stops counting above `enough`.
  Result<std::uint64_t> weigh(const std::string& object, std::uint64_t enough);
  void note_moved(const std::string& object, std::uint64_t weight);
  /// Gives the object a directory if it has none.
  Result<std::string> token_for(const std::string& object);
  Result<void> move_all(const std::string& object, const std::string& token,
                        const std::function<bool(const Item&)>& stays, const std::stop_token& stop);
  Result<std::string> add_directory(const std::string& object);
  Result<void> delete_unused(const std::string& token);
  Result<void> move(const std::string& object, const std::string& token, std::vector<Item> items);
  Result<void> copy_to_parts(const std::string& token, std::span<const Item> items);
  Result<void> split(const std::string& token, MapPart part);
  /// Deletes the parts of maps that were removed.
  Result<void> collect();

  Cluster& cluster_;
  const std::uint64_t weight_max_;
  std::atomic<std::uint64_t> failures_ = 0;
  FairMutex work_mutex_;      ///< held while parts or directories change
  mutable std::mutex mutex_;  ///< guards the members below
  std::condition_variable_any changed_;
  std::deque<std::string> queue_;
  std::map<std::string, std::uint64_t> backlog_;  ///< of each queued object, the weight written since it was queued
  bool is_started_ = false, must_collect_ = true;
  std::mt19937_64 random_{std::random_device()()};
  std::jthread thread_;
};

}  // namespace holdfast::storage
