// Reads the rows of an append-only collection from their newest end, without opening the rest.
#include <algorithm>

#include "vault/records/chunks_back.h"

namespace holdfast::vault {

namespace {

/// A row of a chunk that is gone through from its end.
struct RowAtHand {
  std::uint32_t number = 0;
  ByteView key;
  UnixMillis deposited = 0;
  Record record;
};

/// Those of the range, oldest first. `number_end`: only rows before that one.
Result<std::vector<RowAtHand>> rows_of(const LockerId& locker, const Chunk& chunk, const RowRange& range,
                                       UnixMillis since, std::uint32_t number_end) {
  std::vector<RowAtHand> out;
  RowReader row(chunk);
  while (row.next()) {
    const auto number = static_cast<std::uint32_t>(row.ordinal());
    if (number >= number_end || row.deposited() < since) continue;
    if (range.until && row.deposited() >= *range.until) continue;
    if (range.after && !key_less(*range.after, row.key())) continue;
    if (range.before && !key_less(row.key(), *range.before)) continue;
    out.push_back({number, row.key(), row.deposited(), {}});
    row.copy_to(out.back().record);
  }
  if (!row.ok()) return rows_malformed(locker, chunk);
  return out;
}

}  // namespace

Result<void> Records::read_newest(const Subject& subject, const Retention& retention, const RowRange& range,
                                  const NewestVisitor& visit) const {
  const UnixMillis since =
      std::max(impl_->expired_until(retention.keep) + 1, range.since.value_or(std::numeric_limits<UnixMillis>::min()));
  Vault::Impl::ChunksBack chunks(*impl_, subject, nullptr, retention.collection);
  HF_TRY(bool more, range.older_than ? chunks.begin_at(range.older_than->chunk) : chunks.next());
  if (more && range.until && chunks.header().first >= *range.until) {
    HF_TRY(more, chunks.skip_to_before(*range.until));
  }
  while (more && chunks.header().last >= since) {
    HF_TRY(const Chunk chunk, chunks.open());
    const std::uint32_t number = chunk.header().number;
    // Every older row has a key of at most this, too.
    if (range.after && !key_less(*range.after, chunk.running_max())) return {};
    const bool cut = range.older_than && number == range.older_than->chunk;
    HF_TRY(const auto rows, rows_of(subject.locker(), chunk, range, since,
                                    cut ? range.older_than->row : std::numeric_limits<std::uint32_t>::max()));
    for (auto row = rows.rbegin(); row != rows.rend(); ++row) {
      const auto at_position = [&](const StoredRow& opened) { return visit(opened, {number, row->number}); };
      HF_TRY(const bool goes_on, impl_->visit_opened(retention.collection, {row->key, row->deposited, row->record},
                                                     std::cref(at_position)));
      if (!goes_on) return {};
    }
    HF_TRY(more, chunks.next());
  }
  return {};
}

}  // namespace holdfast::vault
