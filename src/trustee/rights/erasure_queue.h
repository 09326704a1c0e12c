#pragma once

#include <boost/asio/thread_pool.hpp>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "trustee/rights/erasure.h"
#include "trustee/write/request_key.h"

namespace holdfast::trustee {

/// An erasure that waits for its turn.
struct AskedErasure {
  Caller caller;
  std::string subject;
  std::function<void(Result<Erasure>)> done;
  std::shared_ptr<const RequestKey> request = nullptr;  ///< null: it has no idempotency key
};

/// Collects erasures and runs them in batches on one thread of its own. Each batch replaces the root of the key tree
/// and waits for a running backup, whatever its size. Thread-safe.
class ErasureQueue {
 public:
  /// Erasures beyond this number wait for the next batch, which bounds how long one batch takes.
  static constexpr std::size_t kBatchSizeMax = 8192;

  /// Returns one result for each erasure, in order. The queue calls it on its own thread.
  using EraseBatch = std::function<std::vector<Result<Erasure>>(std::span<const AskedErasure>)>;
  explicit ErasureQueue(EraseBatch erase_batch) : erase_batch_(std::move(erase_batch)) {}

  /// Adds all of them under one lock, so that the first does not start a batch by itself.
  void add(std::vector<AskedErasure> asked);
  /// Runs `work` on the queue's thread while no batch runs, and blocks until it returns.
  Result<void> run_between_batches(const std::function<Result<void>()>& work);
  /// The number of erasures whose batch has not started.
  std::size_t waiting() const;
  /// Finishes all queued erasures and ends the thread.
  void join() { thread_.join(); }

 private:
  void run_batch();

  const EraseBatch erase_batch_;
  mutable std::mutex mutex_;
  std::vector<AskedErasure> waiting_;   ///< guarded by mutex_
  boost::asio::thread_pool thread_{1};  ///< last, so that it ends before the members that it uses
};

}  // namespace holdfast::trustee
