#include "cli/postgres/sync.h"

#include <algorithm>

namespace holdfast::cli::postgres {
namespace {

Error duplicate_row(bool is_keyed) {
  return {Code::invalid, "cli.import.duplicate", "subject",
          is_keyed ? "another row has the same subject and key; map the key to a unique column, or build one in --query"
                   : "another row has the same subject, and this collection holds one record for each; choose one row "
                     "in --query, for example with DISTINCT ON"};
}

Error absent_subject(Absence absence) {
  if (absence == Absence::unknown) {
    return {Code::not_found, "vault.subject.unknown", "subject",
            "nothing is stored on this subject, and --if-exists creates nobody"};
  }
  return {Code::conflict, "cli.import.doubtful", "subject",
          "this subject was either erased, or lost by a restore or an interrupted import. Delete the erased people at "
          "the source, then pass --recreate"};
}

}  // namespace

Result<void> Sync::add_row(std::span<const Cell> cells, std::uint64_t ctid) {
  ++rows_;
  line_.clear();
  std::vector<Error> faults = converter_.append(cells, line_);
  const std::string_view subject = cells.front().text, key = is_keyed_ ? cells.back().text : "";
  SentRow sent{.has_values = converter_.had_values()};
  const std::lock_guard lock(mutex_);
  if (faults.empty()) {
    HF_TRY(const SyncState::Verdict verdict, state_.judge(subject, key, line_, sent));
    if (verdict == SyncState::Verdict::unchanged) {
      ++creating_.chunk.skipped;
      return {};
    }
    if (verdict == SyncState::Verdict::duplicate) faults.push_back(duplicate_row(is_keyed_));
  } else {
    HF_CHECK(state_.note_invalid(subject, key));
  }
  if (!faults.empty()) {
    ++creating_.chunk.rejected;
    for (const Error& fault : faults) {
      creating_.chunk.problems.push_back({rows_, fault.where, std::string(fault.slug), fault.what, ctid});
    }
    return {};
  }
  OpenChunk& open = sent.absence == Absence::creatable ? creating_ : only_held_;
  if (open.chunk.body.empty()) open.chunk.body = converter_.header();
  open.chunk.body += line_;
  open.chunk.rows.push_back(rows_);
  open.chunk.ctids.push_back(ctid);
  open.sent.push_back(sent);
  return {};
}

Result<bool> Sync::flush(const std::function<bool(Chunk&&)>& take) {
  only_held_.chunk.only_held = true;
  // New people go first, because a changed row can reference them.
  for (OpenChunk* const open : {&creating_, &only_held_}) {
    OpenChunk full = std::exchange(*open, {});
    if (full.sent.empty() && full.chunk.skipped == 0 && full.chunk.rejected == 0) continue;
    full.chunk.number = chunks_++;
    full.chunk.file_bytes = rows_;
    if (!full.sent.empty()) {
      const std::lock_guard lock(mutex_);
      HF_CHECK(state_.write_ahead());
      in_flight_.emplace(full.chunk.number, std::move(full.sent));
    }
    if (!take(std::move(full.chunk))) return false;
  }
  return true;
}

Result<ReadSummary> Sync::read(const std::function<bool(Chunk&&)>& take) {
  Result<bool> goes_on = true;
  std::uint64_t flushed_rows = 0, chunk_rows = kFirstChunkRows;
  auto read = source_.read(converter_.expressions(), [&](std::span<const Cell> cells, std::uint64_t ctid) {
    if (auto added = add_row(cells, ctid); !added) {
      goes_on = tl::unexpected(std::move(added).error());
      return false;
    }
    // Skipped rows count too, so that progress is reported when nothing has changed.
    const std::size_t bytes = creating_.chunk.body.size() + only_held_.chunk.body.size();
    if (rows_ - flushed_rows < chunk_rows && bytes < kChunkBytes) return true;
    flushed_rows = rows_;
    chunk_rows = std::min<std::uint64_t>(4 * chunk_rows, kChunkRows);
    goes_on = flush(take);
    return goes_on.value_or(false);
  });
  if (goes_on.value_or(false)) goes_on = flush(take);
  if (!goes_on) read = tl::unexpected(std::move(goes_on).error());
  if (!read && rows_ == 0) return tl::unexpected(std::move(read).error());
  ReadSummary summary;
  summary.rows = rows_;
  summary.left_out = converter_.left_out();
  summary.remarks.notes = converter_.notes();
  if (!read) {
    summary.broken = std::move(read).error();
    summary.broken->what += ". The import is incomplete; the same command continues it";
  }
  return summary;
}

std::vector<SentRow> Sync::take_sent(const Chunk& chunk) {
  auto node = in_flight_.extract(chunk.number);
  return node ? std::move(node.mapped()) : std::vector<SentRow>();
}

void Sync::forget(const Chunk& chunk) {
  const std::lock_guard lock(mutex_);
  take_sent(chunk);
}

Result<AbsentRows> Sync::confirm(const Chunk& chunk, std::span<const std::uint64_t> rejected_lines,
                                 std::span<const std::uint64_t> absent_lines) {
  const std::lock_guard lock(mutex_);
  const std::vector<SentRow> sent = take_sent(chunk);
  std::vector<bool> is_stored(sent.size(), true);
  for (const std::uint64_t line : rejected_lines) {
    if (const auto index = chunk.index_of(line)) is_stored[*index] = false;
  }
  AbsentRows absent;
  for (const std::uint64_t line : absent_lines) {
    const auto index = chunk.index_of(line);
    if (!index) continue;
    is_stored[*index] = false;
    const SentRow& row = sent[*index];
    if (row.absence == Absence::creatable || row.absence == Absence::erased) {
      ++absent.erased;
      HF_CHECK(state_.confirm_erased(row));
      continue;
    }
    Error error = absent_subject(row.absence);
    absent.rejected.push_back({chunk.rows[*index], std::move(error.where), std::string(error.slug),
                               std::move(error.what), chunk.ctids[*index]});
  }
  for (std::size_t i = 0; i < sent.size(); ++i) {
    if (is_stored[i]) HF_CHECK(state_.confirm_stored(sent[i]));
  }
  HF_CHECK(state_.write_confirmations());
  return absent;
}

Result<std::uint64_t> Sync::finish() {
  const std::lock_guard lock(mutex_);
  return state_.finish();
}

}  // namespace holdfast::cli::postgres
