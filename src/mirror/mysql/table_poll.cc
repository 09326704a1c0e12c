#include "mirror/mysql/table_poll.h"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::mirror::mysql {
namespace {

constexpr std::size_t kPageRowsMin = 64, kPageRowsMax = 65'536, kHeldChangesMax = 32'768;
constexpr std::chrono::milliseconds kPageTime{200};

std::uint64_t wrapped_number(const std::optional<std::string>& digits) {
  std::uint64_t out = 0;
  for (const char c : digits.value_or("")) out = out * 10 + static_cast<std::uint64_t>(c - '0');
  return out;
}

}  // namespace

/// The secret first value keeps the state's hashes from confirming a guess, and anybody from making two rows collide.
ChecksumSql checksum_sql(const RowSource& source, const State& state) {
  std::vector<std::string> values{fmt::format("'{:x}'", static_cast<std::uint64_t>(state.hash("checksums")))};
  for (std::size_t table = 0; table < source.tables().size(); ++table) {
    for (const Column& column : source.tables()[table]->columns) {
      if (source.uses(column)) values.push_back(column_for_hash(column, alias_of(source.mapping(), table)));
    }
  }
  return {bucket_sql(*source.tables().front()), engine_of(Engine::mysql).hash_sql(values)};
}

/// A join's condition may warn about a row. The read of that row reports it.
Result<void> TablePoll::add_sums() {
  const auto begun = std::chrono::steady_clock::now();
  HF_TRY(KeyRange range,
         next_range(database_, table(), pages_.empty() ? Row() : pages_.back().range.upper, page_rows_));
  Page& page = pages_.emplace_back(Page{std::move(range)});
  const Selection rows = select_range(table(), page.range);
  HF_TRY(const auto sums,
         database_.mysql().query_leniently(fmt::format("SELECT {}, count(*), sum({}) FROM {} WHERE {} GROUP BY 1",
                                                       sql_.bucket, sql_.hash, source_.from(), rows.where),
                                           rows.parameters));
  for (const Row& sum : sums) {
    const std::int64_t bucket = to_number(sum[0]);
    sums_[bucket].rows += wrapped_number(sum[1]);
    sums_[bucket].hashes += wrapped_number(sum[2]);
    page.first_bucket = std::min(page.first_bucket, bucket);
    page.last_bucket = std::max(page.last_bucket, bucket);
  }
  const auto took = std::chrono::steady_clock::now() - begun;
  if (took > kPageTime) page_rows_ = std::max(page_rows_ / 2, kPageRowsMin);
  if (took < kPageTime / 4) page_rows_ = std::min(page_rows_ * 2, kPageRowsMax);
  if (page.range.upper.empty()) compare_sums();
  return {};
}

void TablePoll::compare_sums() {
  for (const auto& [bucket, known] : checksums_.sums()) {
    if (sums_[bucket] != known) differing_.insert(bucket);
    sums_.erase(bucket);
  }
  for (const auto& [bucket, sum] : sums_) differing_.insert(bucket);
  std::erase_if(pages_, [this](const Page& page) {
    const auto next = differing_.lower_bound(page.first_bucket);
    return next == differing_.end() || *next > page.last_bucket;
  });
  if (!differing_.empty()) checksums_.begin_search();
  phase_ = differing_.empty() ? Phase::done : pages_.empty() ? Phase::missing : Phase::rows;
}

Result<void> TablePoll::compare_rows() {
  const Page& page = pages_.front();
  const Selection rows = select_range(table(), page.range);
  const std::string buckets = fmt::format(
      "{}", fmt::join(differing_.lower_bound(page.first_bucket), differing_.upper_bound(page.last_bucket), ", "));
  HF_TRY(const auto found,
         database_.mysql().query_leniently(
             fmt::format("SELECT {0}, {1}, {2} FROM {3} WHERE {4} AND {0} IN ({5})", sql_.bucket, sql_.hash,
                         key_columns_sql(table(), "t"), source_.from(), rows.where, buckets),
             rows.parameters));
  for (const Row& row : found) {
    std::string id;
    for (std::size_t i = 2; i < row.size(); ++i) append_to_row_id(id, i == 2, row[i].value_or(""));
    if (!checksums_.meet(id, {to_number(row[0]), to_number(row[1])})) changed_[std::move(id)] = false;
  }
  pages_.pop_front();
  if (pages_.empty()) phase_ = Phase::missing;
  return {};
}

/// A row that has arrived since its page was read is among these too. It stays, because the mirror looks for each.
void TablePoll::find_missing() {
  while (!differing_.empty() && missing_.size() < kHeldChangesMax) {
    const std::vector<Checksums::Entry> entries = checksums_.take_unmet(*differing_.begin());
    if (entries.empty()) differing_.erase(differing_.begin());
    for (const Checksums::Entry& entry : entries) {
      if (entry.id) changed_[*entry.id] = true;
      missing_.push_back(entry);
    }
  }
  if (differing_.empty()) phase_ = Phase::done;
}

Result<ChangedRows> TablePoll::step() {
  switch (phase_) {
    case Phase::sums:
      HF_CHECK(add_sums());
      break;
    case Phase::rows:
      HF_CHECK(compare_rows());
      break;
    case Phase::missing:
      find_missing();
      return std::exchange(changed_, {});
    case Phase::done:
      break;
  }
  return changed_.size() >= kHeldChangesMax ? std::exchange(changed_, {}) : ChangedRows();
}

void TablePoll::finish_step() {
  for (const Checksums::Entry& entry : std::exchange(missing_, {})) checksums_.forget(entry);
}

}  // namespace holdfast::mirror::mysql
