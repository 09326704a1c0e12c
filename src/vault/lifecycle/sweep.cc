#include <algorithm>

#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

using storage::Shelf;

/// As much as one piece of a sweep holds in memory, of chunks that are written anew.
constexpr std::size_t kSweepBytes = 32u << 20;

/// Longer than any keep that an agreement can spell; keeps the arithmetic far from overflow.
constexpr std::chrono::seconds kKeepMax = std::chrono::hours(24 * 366 * 10'000);

UnixMillis millis(std::chrono::seconds keep) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::clamp(keep, std::chrono::seconds(0), kKeepMax))
      .count();
}

}  // namespace

UnixMillis Vault::Impl::expired_until(std::chrono::seconds keep) const { return clock.now() - millis(keep); }

Result<bool> Vault::Impl::any_expired(const LockerId& locker, std::span<const Retention> rules) const {
  Result<bool> found = false;
  for (const Retention& rule : rules) {
    const Bytes item_key = record_item(rule.collection);
    HF_TRY(const auto value, store.get(Shelf::records, locker, item_key));
    if (value) {
      HF_TRY(const RecordHeader header, read_record_header(locker, item_key, *value));
      if (header.deposited <= expired_until(rule.keep)) return true;
    }
    // Deposit times ascend, so the first chunk tells.
    bool has_full_chunks = false;
    HF_CHECK(store.scan(Shelf::records, locker, chunks_prefix(rule.collection), {}, [&](ByteView key, ByteView chunk) {
      const auto header = read_chunk_header(locker, key, chunk);
      if (!header) {
        found = std::unexpected(header.error());
      } else {
        found = header->first <= expired_until(rule.keep);
        has_full_chunks = key != chunk_item(rule.collection, kTail) || header->number > 0;
      }
      return false;
    }));
    if (found && !*found && has_full_chunks) found = is_directory_behind(locker, rule.collection);
    if (!found || *found) return found;
  }
  HF_CHECK(store.scan(Shelf::records, locker, "i", {}, [&](ByteView key, ByteView answer) {
    const auto created = read_answer_created(locker, key, answer);
    if (!created) {
      found = std::unexpected(created.error());
    } else {
      found = *created <= expired_until(kIdempotencyKept);
    }
    return found && !*found;
  }));
  return found;
}

Result<std::uint64_t> Vault::Impl::expire_record(Draft& draft, const Retention& rule) const {
  Bytes item_key = record_item(rule.collection);
  const LockerId& locker = draft.subject().locker();
  HF_TRY(const auto value, store.get(Shelf::records, locker, item_key));
  if (!value) return 0;
  HF_TRY(const RecordHeader header, read_record_header(locker, item_key, *value));
  if (header.deposited > expired_until(rule.keep)) return 0;
  draft.change_.deletes.push_back(std::move(item_key));
  draft.change_.deletes.push_back(name_item(rule.collection));
  end_lookups(draft, rule.collection);
  HF_TRY(const bool is_indexed, may_have_entries(draft, rule.collection));
  if (is_indexed) note_removal(draft, {rule.collection, {}, header.deposited});
  return 1;
}

Result<void> Vault::Impl::forget_rows(Draft& draft, CollectionId collection, const Chunk& chunk, UnixMillis cutoff,
                                      bool in_directory, bool in_index) const {
  RowReader row(chunk);
  while (row.next() && row.deposited() <= cutoff) {
    if (in_directory) remove_from_directory(draft, collection, row.key(), chunk.header().number);
    if (in_index) note_removal(draft, {collection, row.key(), row.deposited()});
  }
  return row.ok() ? Result<void>() : rows_malformed(draft.subject().locker(), chunk);
}

Result<std::uint64_t> Vault::Impl::expire_rows(Draft& draft, const Retention& rule) const {
  const Subject& subject = draft.subject();
  const LockerId& locker = subject.locker();
  const UnixMillis cutoff = expired_until(rule.keep);
  Result<std::uint64_t> count = 0;
  if (locker == kBatchLocker) return count;
  HF_TRY(const bool in_directory, has_directory_items(locker, rule.collection));
  HF_TRY(const bool in_index, may_have_entries(draft, rule.collection));
  bool has_changed = false;
  const auto expire = [&](const ChunkHeader& header, ByteView key, ByteView value,
                          const std::optional<Bytes>& head) -> Result<bool> {
    if (header.first > cutoff) return false;
    has_changed = true;
    if (in_directory || in_index) {
      HF_TRY(const Chunk chunk, open_with_head(subject, key, value, head));
      HF_CHECK(forget_rows(draft, rule.collection, chunk, cutoff, in_directory, in_index));
    }
    if (header.last <= cutoff) {
      draft.change_.deletes.emplace_back(key);
      *count += header.count;
      return true;
    }
    HF_TRY(const Chunk chunk, open_with_head(subject, key, value, head));
    HF_TRY(const Chunk rest, chunk.after(cutoff));
    HF_CHECK(put_chunk(draft, Bytes(key), rest));
    *count += header.count - rest.header().count;
    return false;
  };
  const Bytes tail_key = chunk_item(rule.collection, kTail);
  bool all = true, reaches_tail = false;
  HF_CHECK(store.scan(Shelf::records, locker, chunks_prefix(rule.collection), {}, [&](ByteView key, ByteView value) {
    if (key == tail_key) return reaches_tail = true, false;
    const auto header = read_chunk_header(locker, key, value);
    auto more = header ? expire(*header, key, value, std::nullopt) : std::unexpected(header.error());
    if (!more) count = std::unexpected(std::move(more).error());
    return all = more && *more;
  }));
  HF_TRY(const auto last, reaches_tail ? load_tail(locker, nullptr, rule.collection) : std::optional<StoredTail>());
  if (last) {
    HF_TRY(all, expire(last->header, tail_key, last->tail, last->head));
  }
  if (has_changed) drop_fingerprints(draft, rule.collection);
  if (all && has_changed) {
    draft.change_.deletes.push_back(head_item(rule.collection));
    draft.change_.deletes.push_back(name_item(rule.collection));
    drop_directory(draft, rule.collection);
  }
  if (!all && count) HF_CHECK(extend_directory(draft, rule.collection, cutoff));
  return count;
}

Result<std::uint64_t> Vault::Impl::expire_answers(Draft& draft) const {
  const LockerId& locker = draft.change_.locker;
  Result<std::uint64_t> count = 0;
  HF_CHECK(store.scan(Shelf::records, locker, "i", {}, [&](ByteView key, ByteView value) {
    const auto created = read_answer_created(locker, key, value);
    if (!created) {
      count = std::unexpected(created.error());
    } else if (*created <= expired_until(kIdempotencyKept)) {
      draft.change_.deletes.emplace_back(key);
      ++*count;
    }
    return count.has_value();
  }));
  return count;
}

Result<Draft> Vault::Impl::draft_expiry(const LockerId& locker, std::span<const Retention> rules, Sweep& counts) const {
  Subject subject;
  subject.locker_ = locker;
  subject.erasures_ = finished.erasures;
  storage::Version version = storage::kAnyVersion;  // an answer is dropped whatever else is remembered meanwhile
  if (locker != kBatchLocker) {
    HF_TRY(subject, open(locker));
    HF_TRY(version, store.version(Shelf::records, locker));
  }
  Draft draft = new_draft(std::move(subject), version);
  std::vector<std::uint64_t> expired(rules.size());
  for (std::size_t i = 0; i < rules.size(); ++i) {
    HF_TRY(const std::uint64_t records, expire_record(draft, rules[i]));
    HF_TRY(const std::uint64_t rows, expire_rows(draft, rules[i]));
    expired[i] = records + rows;
  }
  HF_TRY(const std::uint64_t answers, expire_answers(draft));
  for (std::size_t i = 0; i < rules.size(); ++i) counts.expired[i] += expired[i];
  counts.expired_answers += answers;
  return draft;
}

Result<Sweep> Lifecycle::prepare_sweep(std::span<const Retention> rules, std::optional<LockerId> after,
                                       std::size_t lockers) const {
  HF_TRY(const auto listed, impl_->store.list(Shelf::records, after, lockers));
  Sweep sweep;
  sweep.expired.resize(rules.size());
  std::size_t size_bytes = 0;
  for (const LockerId& locker : listed) {
    const auto noted = is_hold_locker(locker) ? impl_->note_hold(locker, rules, sweep) : Result<void>();
    if (!noted) sweep.failed.push_back(noted.error());
    const auto due = impl_->any_expired(locker, rules);
    if (due && !*due) continue;
    // Being erased: all of it goes anyway, and its key may be gone already.
    if (impl_->is_erasing(locker)) continue;
    if (!due) {
      sweep.failed.push_back(due.error());
      continue;
    }
    const std::vector<std::uint64_t> before = sweep.expired;
    auto draft = impl_->draft_expiry(locker, rules, sweep);
    if (draft) {
      size_bytes += draft->size_bytes();
      if (!draft->empty()) {
        sweep.drafts.push_back(std::move(*draft));
        auto& collections = sweep.expired_in.emplace_back();
        for (std::size_t i = 0; i < rules.size(); ++i) {
          if (sweep.expired[i] > before[i]) collections.push_back(rules[i].collection);
        }
      }
      if (size_bytes < kSweepBytes) continue;
      sweep.next = locker;
      return sweep;
    } else if (draft.error().code != Code::not_found) {
      sweep.failed.push_back(std::move(draft).error());
    }
  }
  if (listed.size() == lockers && lockers > 0) sweep.next = listed.back();
  return sweep;
}

}  // namespace holdfast::vault
