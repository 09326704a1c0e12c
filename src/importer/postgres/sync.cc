#include "importer/postgres/sync.h"

#include <algorithm>
#include <cstring>

namespace holdfast::importer::postgres {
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
            "this subject does not exist, and --if-exists does not create subjects"};
  }
  return {Code::conflict, "cli.import.doubtful", "subject",
          "this subject was either erased, or lost by a restore or an interrupted import. Delete the erased people at "
          "the source, then pass --recreate"};
}

}  // namespace

/// A reference to somebody who was never imported is a mistake, and must not be blanked in silence.
Result<bool> Sync::may_blank_references(std::span<const Cell> cells) {
  bool has_any = false;
  for (const auto& [cell, on_erasure] : converter_.references()) {
    if (on_erasure != agreement::OnErasure::blank || cells[cell].is_null) continue;
    HF_TRY(has_any, state_.may_be_erased(cells[cell].text));
    if (!has_any) break;
  }
  return has_any;
}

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
      ++open_.front().skipped;
      return {};
    }
    if (verdict == SyncState::Verdict::duplicate) faults.push_back(duplicate_row(is_keyed_));
  } else {
    HF_CHECK(state_.note_invalid(subject, key));
  }
  if (!faults.empty()) {
    ++open_.front().rejected;
    for (const Error& fault : faults) {
      open_.front().problems.push_back({rows_, fault.where, std::string(fault.slug), fault.what, ctid});
    }
    return {};
  }
  HF_TRY(const bool blanks_erased, may_blank_references(cells));
  const bool only_held = sent.absence != Absence::creatable;
  Chunk& open = open_[(only_held ? 2U : 0U) + (blanks_erased ? 1U : 0U)];
  open.only_held = only_held;
  open.blanks_erased = blanks_erased;
  if (open.body.empty()) open.body = converter_.header();
  open.body += line_;
  open.rows.push_back(rows_);
  open.ctids.push_back(ctid);
  open.marks.append(reinterpret_cast<const char*>(&sent), sizeof sent);
  hidden_.add(subject, rows_);
  return {};
}

Result<bool> Sync::flush(const std::function<bool(Chunk&&)>& take) {
  for (Chunk& open : open_) {
    Chunk full = std::exchange(open, {});
    if (full.rows.empty() && full.skipped == 0 && full.rejected == 0) continue;
    full.number = chunks_++;
    full.file_bytes = rows_;
    if (!full.rows.empty()) {
      const std::lock_guard lock(mutex_);
      HF_CHECK(state_.write_ahead());
    }
    if (!take(std::move(full))) return false;
  }
  return true;
}

Result<ReadSummary> Sync::read(const std::function<bool(Chunk&&)>& take) {
  Result<bool> goes_on = true;
  std::uint64_t flushed_rows = 0, chunk_rows = kFirstChunkRows;
  auto read = source_.read(converter_.expressions(), [&](std::span<const Cell> cells, std::uint64_t ctid) {
    if (auto added = add_row(cells, ctid); !added) {
      goes_on = std::unexpected(std::move(added).error());
      return false;
    }
    // Skipped rows count too, so that progress is reported when nothing has changed.
    std::size_t bytes = 0;
    for (const Chunk& open : open_) bytes += open.body.size();
    if (rows_ - flushed_rows < chunk_rows && bytes < kChunkBytes) return true;
    flushed_rows = rows_;
    chunk_rows = std::min<std::uint64_t>(4 * chunk_rows, kChunkRows);
    goes_on = flush(take);
    return goes_on.value_or(false);
  });
  if (goes_on.value_or(false)) goes_on = flush(take);
  if (!goes_on) read = std::unexpected(goes_on.error());
  if (!read && rows_ == 0) return std::unexpected(std::move(read).error());
  ReadSummary summary;
  summary.rows = rows_;
  summary.left_out = converter_.left_out();
  summary.remarks.notes = converter_.notes();
  hidden_.add_note(summary.remarks.notes);
  if (read && goes_on.value_or(false)) read = warn_of_large_objects(summary.remarks.warnings);
  if (!read) {
    summary.broken = std::move(read).error();
    summary.broken->what += ". The import is incomplete; run the same command to continue it";
  }
  return summary;
}

/// Java's persistence libraries also keep a large object's number in a column of type text.
Result<void> Sync::warn_of_large_objects(std::vector<std::string>& warnings) {
  for (const auto& [field, numbers] : converter_.numbers_in_texts()) {
    HF_TRY(const bool are_objects, source_.are_large_objects(numbers));
    if (!are_objects) continue;
    warnings.push_back(field +
                       ": the values look like the numbers of large objects, and were read as numbers. To import the "
                       "objects' content, cast the column with ::oid in --query");
  }
  return {};
}

Result<AbsentRows> Sync::confirm(const Chunk& chunk, std::span<const std::uint64_t> rejected_lines,
                                 std::span<const std::uint64_t> absent_lines) {
  const std::lock_guard lock(mutex_);
  std::vector<SentRow> sent(chunk.marks.size() / sizeof(SentRow));
  if (!sent.empty()) std::memcpy(sent.data(), chunk.marks.data(), sent.size() * sizeof(SentRow));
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

}  // namespace holdfast::importer::postgres
