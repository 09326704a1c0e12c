#pragma once

#include "storage/movable.h"

namespace holdfast::storage {

/// A store's lockers and uploaded files at one moment. The keys are no older than the records.
class Snapshot {
 public:
  struct Visitor {
    std::function<Result<void>(const ListedLocker&)> locker;
    std::function<Result<void>(ByteView key, ByteView value)> item;  ///< of the last locker
  };

  /// Reads through the Store interface, so nothing may write to `store` meanwhile.
  explicit Snapshot(const MovableStore& store) : store_(store) {}
  virtual ~Snapshot() = default;
  Snapshot(const Snapshot&) = delete;
  Snapshot& operator=(const Snapshot&) = delete;

  /// Visits a shelf in order, at most once. Begin with the keys shelf, because erasures may wait until it is read.
  virtual Result<void> walk(Shelf shelf, const Visitor& visit);
  const FileStore& files() const { return store_.files(); }

 private:
  const MovableStore& store_;
};

}  // namespace holdfast::storage
