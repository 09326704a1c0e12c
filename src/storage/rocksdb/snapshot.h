#pragma once

#include <vector>

#include "storage/rocksdb/instance.h"
#include "storage/snapshot.h"

namespace holdfast::storage {

/// It holds iterators, because a RocksDB snapshot would make compactions keep erased values. An iterator only delays
/// the deletion of the old files.
class RocksSnapshot final : public Snapshot {
 public:
  RocksSnapshot(const MovableStore& store, const RocksInstance& records, const RocksInstance& keys);

  Result<void> walk(Shelf shelf, const Visitor& visit) override;

 private:
  const RocksInstance &records_, &keys_;
  /// The items and then the states of each shelf.
  std::vector<std::unique_ptr<rocksdb::Iterator>> iterators_;
};

}  // namespace holdfast::storage
