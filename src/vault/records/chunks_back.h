// Walks through a collection's chunks from the newest, and opens only those that are asked for.
#pragma once

#include <algorithm>

#include "vault/vault_impl.h"

namespace holdfast::vault {

class Vault::Impl::ChunksBack {
 public:
  /// Borrows all; `draft` may be null.
  ChunksBack(const Vault::Impl& vault, const Subject& subject, const Draft* draft, CollectionId collection)
      : vault_(vault), subject_(subject), draft_(draft), collection_(collection) {}

  /// Goes to the newest chunk, then to the one before. False: there is none.
  Result<bool> next() {
    if (!begun_) return go_to_tail();
    if (header_.number == 0) return false;
    const std::uint32_t older = header_.number - 1;
    HF_TRY(const bool there, go_to(older));
    if (there) return true;
    // The oldest go when they are past their keep. What is older than one that is not there was not missed then.
    HF_TRY(const auto oldest, oldest_number());
    if (oldest && *oldest < older) return chunks_missing(subject_.locker(), chunk_item(collection_, older));
    return false;
  }

  /// The newest chunk that is no newer than `number`.
  Result<bool> begin_at(std::uint32_t number) {
    HF_TRY(const bool any, next());
    if (!any || header_.number <= number) return any;
    return go_to(number);
  }

  /// From a chunk whose rows are all too new to the newest that has one deposited before `until`. Times ascend from
  /// chunk to chunk.
  Result<bool> skip_to_before(UnixMillis until) {
    HF_TRY(const auto oldest, oldest_number());
    std::uint32_t low = std::min(oldest.value_or(header_.number), header_.number), high = header_.number;
    const std::uint32_t none = low;
    while (low < high) {
      const std::uint32_t middle = low + (high - low) / 2;
      HF_TRY(const bool there, go_to(middle));
      if (!there || header_.first < until) {
        low = middle + 1;  // one that is not there went for its age just now
      } else {
        high = middle;
      }
    }
    return low == none ? Result<bool>(false) : go_to(low - 1);
  }

  const ChunkHeader& header() const { return header_; }
  const Bytes& item_key() const { return item_key_; }
  Result<Chunk> open() const { return vault_.open_with_head(subject_, item_key_, value_, head_); }

  Result<bool> go_to(std::uint32_t number) {
    begun_ = true;
    Bytes key = chunk_item(collection_, number);
    HF_TRY(auto value, draft_ != nullptr ? vault_.load(*draft_, key)
                                         : vault_.store.get(storage::Shelf::records, subject_.locker(), key));
    if (!value) return false;
    HF_TRY(header_, read_chunk_header(subject_.locker(), key, *value));
    item_key_ = std::move(key);
    value_ = std::move(*value);
    head_.reset();
    return true;
  }

  Result<std::optional<std::uint32_t>> oldest_number() const {
    Result<std::optional<std::uint32_t>> out;
    HF_CHECK(vault_.store.scan(storage::Shelf::records, subject_.locker(), chunks_prefix(collection_), {},
                               [&](ByteView key, ByteView value) {
                                 const auto header = read_chunk_header(subject_.locker(), key, value);
                                 if (header) out = header->number;
                                 if (!header) out = std::unexpected(header.error());
                                 return false;
                               }));
    return out;
  }

 private:
  Result<bool> go_to_tail() {
    begun_ = true;
    HF_TRY(auto stored, vault_.load_tail(subject_.locker(), draft_, collection_));
    if (!stored) return false;
    header_ = stored->header;
    item_key_ = chunk_item(collection_, kTail);
    value_ = std::move(stored->tail);
    head_ = std::move(stored->head);
    return true;
  }

  const Vault::Impl& vault_;
  const Subject& subject_;
  const Draft* draft_;
  CollectionId collection_;
  bool begun_ = false;
  ChunkHeader header_;
  Bytes item_key_, value_;
  std::optional<Bytes> head_;
};

}  // namespace holdfast::vault
