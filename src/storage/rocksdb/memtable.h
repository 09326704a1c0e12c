#pragma once

#include <rocksdb/memtablerep.h>

#include <memory>

namespace holdfast::storage {

/// Memtables of `inner`'s kind that compare their keys directly. RocksDB's own comparison counts itself in a
/// thread-local variable of the shared library, which costs more than comparing. Only for families in bytewise order.
std::shared_ptr<rocksdb::MemTableRepFactory> with_direct_comparison(std::shared_ptr<rocksdb::MemTableRepFactory> inner);

}  // namespace holdfast::storage
