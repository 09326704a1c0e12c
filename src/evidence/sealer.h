#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <thread>

#include "base/result.h"
#include "evidence/tail.h"
#include "evidence/tiles.h"
#include "storage/store.h"

namespace holdfast::evidence {

/// Moves full tiles and bundles out of the tail into blobs, in groups, and then lets the journal forget them.
/// On a thread of its own, so that compressing delays no commit.
class Sealer {
 public:
  Sealer(storage::Store& store, Tail& tail);
  /// Stops without sealing more.
  ~Sealer();

  /// The tail grew. Cheap.
  void notify();
  /// Waits until the tail is within its bound again. unavailable, as the store said, when sealing fails.
  Result<void> wait_for_room();
  /// Seals every complete bundle, and ends the thread.
  Result<void> finish();

 private:
  void run();
  Result<void> seal(std::uint64_t upto);
  Result<void> put(std::span<const TileId> ids);
  std::uint64_t complete() const { return tail_.size() / kTileWidth * kTileWidth; }

  storage::Store& store_;
  Tail& tail_;

  mutable std::mutex mutex_;
  std::condition_variable wake_, progress_;
  std::uint64_t attempts_ = 0;  ///< rounds of sealing so far
  Result<void> outcome_;        ///< of the newest round
  bool working_ = false, stopping_ = false;
  std::thread thread_;
};

}  // namespace holdfast::evidence
