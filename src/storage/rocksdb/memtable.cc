#include "storage/rocksdb/memtable.h"

#include <boost/endian/conversion.hpp>
#include <cstdint>

namespace holdfast::storage {
namespace {

/// An entry begins with the length of its key, as a varint. The key ends with a type byte and a sequence number of
/// seven bytes. The order is that of InternalKeyComparator::CompareKeySeq (RocksDB, db/dbformat.h): newer ones first.
class DirectComparator final : public rocksdb::MemTableRep::KeyComparator {
 public:
  rocksdb::Slice decode_key(const char* entry) const override {
    std::size_t size = 0;
    for (unsigned shift = 0;; shift += 7) {
      const auto byte = static_cast<unsigned char>(*entry++);
      size |= std::size_t{byte & 0x7fu} << shift;
      if (byte < 0x80) return {entry, size};
    }
  }

  int operator()(const char* left, const char* right) const override { return (*this)(left, decode_key(right)); }

  int operator()(const char* entry, const rocksdb::Slice& right) const override {
    const rocksdb::Slice left = decode_key(entry);
    if (const int order = user_key(left).compare(user_key(right)); order != 0) return order;
    return sequence(left) > sequence(right) ? -1 : sequence(left) < sequence(right) ? 1 : 0;
  }

 private:
  static constexpr std::size_t kTrailerBytes = 8;

  static rocksdb::Slice user_key(const rocksdb::Slice& key) { return {key.data(), key.size() - kTrailerBytes}; }
  static std::uint64_t sequence(const rocksdb::Slice& key) {
    const auto* const end = reinterpret_cast<const unsigned char*>(key.data()) + key.size();
    return boost::endian::load_little_u64(end - kTrailerBytes) >> 8;
  }
};

class DirectComparisonFactory final : public rocksdb::MemTableRepFactory {
 public:
  explicit DirectComparisonFactory(std::shared_ptr<rocksdb::MemTableRepFactory> inner) : inner_(std::move(inner)) {}

  const char* Name() const override { return "holdfast.direct"; }

  using MemTableRepFactory::CreateMemTableRep;
  rocksdb::MemTableRep* CreateMemTableRep(const rocksdb::MemTableRep::KeyComparator&, rocksdb::Allocator* allocator,
                                          const rocksdb::SliceTransform* prefix, rocksdb::Logger* logger) override {
    return inner_->CreateMemTableRep(comparator_, allocator, prefix, logger);
  }

 private:
  std::shared_ptr<rocksdb::MemTableRepFactory> inner_;
  DirectComparator comparator_;
};

}  // namespace

std::shared_ptr<rocksdb::MemTableRepFactory> with_direct_comparison(
    std::shared_ptr<rocksdb::MemTableRepFactory> inner) {
  return std::make_shared<DirectComparisonFactory>(std::move(inner));
}

}  // namespace holdfast::storage
