// Appends rows whose keys the subject does not have yet.
#include <algorithm>
#include <unordered_map>

#include "vault/keys/cipher.h"
#include "vault/records/appender.h"
#include "vault/records/chunks_back.h"

namespace holdfast::vault {
namespace {

/// A lookup by key opens about this many chunks. With more rows than that allows, one scan is cheaper.
constexpr std::size_t kChunksPerLookup = 8;

Result<void> check_rows(std::span<const EncodedRow> rows) {
  for (std::size_t i = 0; i < rows.size(); ++i) {
    auto fine = check_row_key(rows[i].key);
    if (fine) fine = check_encoded(rows[i].record);
    if (fine) continue;
    fine.error().where = "row " + std::to_string(i);
    return fine;
  }
  return {};
}

/// Every key above all that were there, and above the one before: then none can be known.
bool ascend_from(ByteView running_max, std::span<const EncodedRow> rows) {
  for (const EncodedRow& row : rows) {
    if (!key_less(running_max, row.key)) return false;
    running_max = row.key;
  }
  return true;
}

}  // namespace

Result<void> Vault::Impl::Appender::load(std::size_t incoming_bytes) {
  if (incoming_bytes > kHeadBytes) return load_tail();
  HF_TRY(const auto stored, vault_.load(draft_, head_item(collection_)));
  if (!stored) return load_tail();
  was_stored_ = true;
  HF_TRY(Head head, vault_.open_head(draft_.subject(), collection_, *stored));
  has_name_ = head_.emplace(std::move(head)).tail.has_name;
  return {};
}

Result<void> Vault::Impl::Appender::load_tail() {
  head_.reset();
  HF_TRY(const auto stored, vault_.load_tail(draft_.subject().locker(), &draft_, collection_));
  was_stored_ = stored.has_value();
  if (!stored) return {};
  HF_TRY(tail_, vault_.open_with_head(draft_.subject(), chunk_item(collection_, kTail), stored->tail, stored->head));
  return {};
}

void Vault::Impl::Appender::put_head(const Head& head) {
  put(draft_, head_item(collection_), seal_head(draft_.subject().key_, draft_.subject().locker(), collection_, head));
}

Result<void> Vault::Impl::Appender::close_tail() {
  const Subject& subject = draft_.subject();
  const std::uint32_t number = tail_.header().number;
  if (number + 1 == kTail)
    return fail(Code::exhausted, "vault.rows.many", "",
                "this subject has the maximum number of records in this collection");
  if (!is_directory_whole_ && number > 0) {
    HF_TRY(const std::uint32_t covered, vault_.directory_size(subject, &draft_, collection_));
    is_directory_whole_ = covered == number;
    ChunksBack chunks(vault_, subject, &draft_, collection_);
    HF_TRY(const bool has_lower, chunks.go_to(number - 1));
    if (has_lower) {
      HF_TRY(const Chunk lower, chunks.open());
      lower_max_ = lower.running_max();
    }
  }
  is_directory_whole_ = is_directory_whole_.value_or(true);
  if (is_directory_whole_ == true)
    HF_CHECK(add_to_directory(draft_, collection_, tail_, lower_max_, DepositSpan().first));
  lower_max_ = tail_.running_max();
  // Numbers are never reused, so there is none to replace.
  draft_.change_.puts.push_back(
      {chunk_item(collection_, number), seal_chunk(subject.key_, subject.locker(), collection_, tail_)});
  tail_ = tail_.successor();
  return {};
}

Result<void> Vault::Impl::Appender::add(ByteView key, UnixMillis deposited, ByteView stored) {
  if (head_ && (head_->tail.is_full || head_->rows.row_bytes() + key.size() + stored.size() > kHeadBytes)) {
    if (has_added_) put_head(*head_);
    HF_CHECK(load_tail());
  }
  if (!head_ && tail_.full()) HF_CHECK(close_tail());
  // Only an overtaken draft can find later rows in the tail. It cannot commit, but its chunk must stay readable.
  (head_ ? head_->rows : tail_).add(key, std::max(deposited, newest().header().last), stored);
  has_added_ = true;
  return {};
}

Result<void> Vault::Impl::Appender::finish() {
  if (!has_name_ && (has_added_ || was_stored_)) {
    HF_CHECK(vault_.keep_name(draft_, collection_));
    has_name_ = !draft_.subject().id_.empty();
  }
  if (!has_added_) return {};
  if (!head_) return put_chunk(draft_, chunk_item(collection_, kTail), tail_, has_name_);
  head_->tail.has_name = has_name_;
  put_head(*head_);
  return {};
}

Result<std::vector<AppendOutcome>> Drafts::append(Draft& draft, const Retention& retention,
                                                  std::span<const Row> rows) const {
  std::vector<Bytes> records(rows.size());
  std::vector<EncodedRow> encoded(rows.size());
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (auto fine = encode_record(rows[i].record, records[i]); !fine) {
      fine.error().where = "row " + std::to_string(i);
      return std::unexpected(std::move(fine).error());
    }
    encoded[i] = {rows[i].key, records[i]};
  }
  return append_encoded(draft, retention, encoded);
}

Result<std::vector<AppendOutcome>> Drafts::append_encoded(Draft& draft, const Retention& retention,
                                                          std::span<const EncodedRow> rows, RowErrors* refusals) const {
  HF_CHECK(check_rows(rows));
  if (draft.subject().is_hold()) return hold_closed();
  const CollectionId collection = retention.collection;
  const CipherScope ciphers;
  Vault::Impl::Appender appender(*impl_, draft, collection);
  std::size_t incoming_bytes = 0;
  for (const EncodedRow& row : rows) incoming_bytes += row.key.size() + row.record.size();
  HF_CHECK(appender.load(incoming_bytes));
  std::vector<AppendOutcome> outcomes(rows.size(), AppendOutcome::appended);
  const bool may_repeat = !ascend_from(appender.newest().running_max(), rows);
  if (may_repeat) {
    HF_TRY(const bool has_changed,
           impl_->find_known(draft, retention, rows, appender.newest().header().number, outcomes));
    if (has_changed) HF_CHECK(appender.load(incoming_bytes));
  }
  const bool has_schema = draft.schema_ && draft.schema_->find(collection);
  // A clock that went back must not make rows look older than those before them: retention drops the oldest chunks.
  UnixMillis now = std::max(impl_->clock.now(), appender.newest().header().last);
  if (has_schema && draft.schema_->has_children(collection))
    now = std::max(now, impl_->entry_state.last_removed_parent + 1);
  std::unordered_map<ByteView, ByteView> added;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (outcomes[i] != AppendOutcome::appended) continue;
    const auto& [key, record] = rows[i];
    if (const auto earlier = added.find(key); earlier != added.end()) {
      outcomes[i] = earlier->second == record ? AppendOutcome::unchanged : AppendOutcome::exists;
      continue;
    }
    Result<Bytes> stored;
    if (has_schema) {
      Record decoded;
      HF_CHECK(decode_record(record, decoded));
      now = std::max(now, impl_->stamp(draft, collection));
      stored = impl_->prepare_record(draft, {collection, key, now}, std::move(decoded), nullptr, 0);
    }
    if (!stored) {
      if (!refusals || !(is_taken(stored.error()) || is_unknown_reference(stored.error())))
        return std::unexpected<Error>(stored.error());
      refusals->push_back(std::move(stored).error());
      outcomes[i] = AppendOutcome::refused;
      continue;
    }
    HF_CHECK(appender.add(key, now, has_schema ? ByteView(*stored) : record));
    if (may_repeat && rows.size() > 1) added.emplace(key, record);
  }
  HF_CHECK(appender.finish());
  return outcomes;
}

Result<bool> Vault::Impl::find_known(Draft& draft, const Retention& retention, std::span<const EncodedRow> rows,
                                     std::uint32_t chunk_count, std::vector<AppendOutcome>& outcomes) const {
  const CollectionId collection = retention.collection;
  const DepositSpan kept{expired_until(retention.keep) + 1};
  std::unordered_multimap<ByteView, std::size_t> wanted;
  wanted.reserve(rows.size());
  ByteView low = rows.front().key, high = low;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    wanted.emplace(rows[i].key, i);
    if (key_less(rows[i].key, low)) low = rows[i].key;
    if (key_less(high, rows[i].key)) high = rows[i].key;
  }
  std::set<Bytes> removed;
  const auto compare = [&](ByteView key, Record stored) -> Result<void> {
    HF_TRY(const OpenedRecord opened, open_stored(collection, std::move(stored), {&draft}));
    if (opened.is_removed) return removed.emplace(key), Result<void>();
    Bytes held;
    HF_CHECK(encode_record(opened.record, held));
    for (auto [at, end] = wanted.equal_range(key); at != end; ++at) {
      outcomes[at->second] =
          !opened.is_orphan && rows[at->second].record == held ? AppendOutcome::unchanged : AppendOutcome::exists;
    }
    return {};
  };
  HF_CHECK(prefetch(draft, chunk_item(collection, kTail)));
  if (chunk_count > kChunksPerLookup * rows.size() || rows.size() == 1) {
    if (chunk_count > 0) HF_CHECK(prefetch(draft, fingerprints_item(collection)));
    for (const EncodedRow& each : rows) {
      HF_TRY(auto row, locate_row(draft.subject(), &draft, collection, each.key, kept));
      if (row) HF_CHECK(compare(each.key, std::move(row->stored)));
    }
    if (std::ranges::count(outcomes, AppendOutcome::appended) > 0)
      HF_CHECK(refresh_fingerprints(draft, collection, chunk_count));
  } else {
    HF_CHECK(chunks(draft.subject(), &draft, collection, [&](const Chunk& chunk) -> Result<bool> {
      if (chunk.header().last < kept.first || !chunk.covers(low, high)) return true;
      RowReader row(chunk);
      while (row.next()) {
        if (row.deposited() < kept.first || !wanted.contains(row.key())) continue;
        Record stored;
        row.copy_to(stored);
        HF_CHECK(compare(row.key(), std::move(stored)));
      }
      if (!row.ok()) return rows_malformed(draft.subject().locker(), chunk);
      return true;
    }));
  }
  for (const Bytes& key : removed) {
    HF_TRY(const auto row, locate_row(draft.subject(), &draft, collection, key, kept));
    if (row) HF_CHECK(replace_row(draft, collection, *row, key, std::nullopt));
  }
  return !removed.empty();
}

}  // namespace holdfast::vault
