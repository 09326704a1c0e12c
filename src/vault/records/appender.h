// Adds rows at the end of one collection in a draft.
#pragma once

#include "vault/vault_impl.h"

namespace holdfast::vault {

class Vault::Impl::Appender {
 public:
  /// Borrows `vault` and `draft`.
  Appender(const Vault::Impl& vault, Draft& draft, CollectionId collection)
      : vault_(vault), draft_(draft), collection_(collection) {}

  /// Reads the newest rows as the draft has them. Call it first, and again after any other change to the collection.
  /// With more than a head of `incoming_bytes`, it reads the whole last chunk at once.
  Result<void> load(std::size_t incoming_bytes);
  /// The head or the whole last chunk. Both have its number, its largest key and its latest deposit time.
  const Chunk& newest() const { return head_ ? head_->rows : tail_; }
  /// `stored` is an encoded record in its stored form. `deposited` must not be before that of the newest row.
  Result<void> add(ByteView key, UnixMillis deposited, ByteView stored);
  /// Puts the newest rows into the draft. Until then, reads of the draft may miss the added rows.
  Result<void> finish();

 private:
  Result<void> load_tail();
  void put_head(const Head& head);
  Result<void> close_tail();

  const Vault::Impl& vault_;
  Draft& draft_;
  CollectionId collection_;
  std::optional<Head> head_;  ///< takes the rows until it spills
  Chunk tail_;
  bool was_stored_ = false, has_added_ = false, has_name_ = false;
  std::optional<bool> is_directory_whole_;  ///< read when the first chunk is closed
  Bytes lower_max_;                         ///< the largest key before the tail, from then on
};

}  // namespace holdfast::vault
