#pragma once

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "storage/rocksdb/store.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/records/items.h"
#include "vault/testing.h"

namespace holdfast::vault {

/// Runs on RocksDB if its parameter is true, where a draft reads the tail only when it needs it. The memory engine
/// takes the same paths as Ceph.
class EnginesTest : public VaultTest, public ::testing::WithParamInterface<bool> {
 protected:
  EnginesTest() {
    if (!GetParam()) return;
    open_store = [this] { return storage::open_rocksdb(folder.file("store")).value(); };
    restart();
  }

  /// Empty if the item does not exist.
  Bytes item(std::string_view id, ByteView key) {
    return store->get(storage::Shelf::records, vault->locker_of(id), key).value().value_or("");
  }
  void delete_items(std::string_view id, std::vector<Bytes> keys) {
    const storage::LockerChange change{
        storage::Shelf::records, vault->locker_of(id), storage::kAnyVersion, {}, std::move(keys)};
    ASSERT_TRUE(store->apply({&change, 1}).front());
  }
  std::size_t rows_in_head(std::string_view id, CollectionId collection = kViews) {
    const Bytes head = item(id, head_item(collection));
    return head.empty() ? 0 : read_head_header(vault->locker_of(id), collection, head).value().rows.count;
  }
  /// Returns the number of expired rows.
  std::uint64_t sweep(const Retention& rule) {
    Sweep piece = vault->lifecycle().prepare_sweep({&rule, 1}, std::nullopt, 100).value();
    EXPECT_TRUE(piece.failed.empty());
    for (const auto& result : vault->drafts().commit(std::move(piece.drafts))) EXPECT_TRUE(result);
    return piece.expired.at(0);
  }
};

inline std::string engine_name(const ::testing::TestParamInfo<bool>& info) { return info.param ? "rocksdb" : "memory"; }

}  // namespace holdfast::vault
