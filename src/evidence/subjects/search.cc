// The reading side of the index.
#include <algorithm>
#include <limits>

#include "evidence/subjects/index.h"

namespace holdfast::evidence::subjects {
namespace {

constexpr std::uint64_t kEndOfLog = std::numeric_limits<std::uint64_t>::max() / kTileWidth;
constexpr std::size_t kDamagedMax = 4096;  // further damage is reported again by a later search

}  // namespace

Result<void> Index::load() {
  const std::lock_guard loading(load_mutex_);
  if (is_loaded_) return {};
  HF_TRY(const Progress stored, runs_.load_progress());
  const std::lock_guard lock(mutex_);
  progress_ = stored;
  indexed_bundles_ = stored.bundles(shape_);
  is_loaded_ = true;
  return {};
}

bool Index::report_damage(Run run, std::uint64_t part) {
  const std::lock_guard lock(mutex_);
  if (!progress_.is_live(shape_, run)) return false;
  if (damaged_.size() < kDamagedMax) damaged_.insert({run, part - part % shape_.repair_parts});
  return true;
}

Result<std::optional<std::vector<Index::Range>>> Index::candidates(Key key) {
  Progress progress;
  std::vector<Range> newest;
  {
    const std::lock_guard lock(mutex_);
    progress = progress_;
    for (const Posting posting : recent_) {
      if (key_in(posting) != key) continue;
      const std::uint64_t bundle = progress.bundles(shape_) + offset_in(posting);
      if (newest.empty() || newest.back().first != bundle) newest.push_back({bundle, bundle + 1});
    }
    newest.push_back({indexed_bundles_, kEndOfLog});
  }
  std::vector<Range> out;
  for (const Run run : progress.live_runs(shape_)) {
    const Range all{shape_.first_bundle(run), shape_.end_bundle(run)};
    const std::uint64_t number = shape_.part_of(key, run.level);
    HF_TRY(const Hash binding, runs_.binding(all.end));
    HF_TRY(const std::optional<Part> part, runs_.read(run, number, binding));
    if (!part && !report_damage(run, number)) return std::optional<std::vector<Range>>();
    if (!part || part->is_overfull) {
      out.push_back(all);
      continue;
    }
    auto posting = std::lower_bound(part->postings.begin(), part->postings.end(), posting_of(key, 0));
    for (; posting != part->postings.end() && key_in(*posting) == key; ++posting) {
      out.push_back({all.first + offset_in(*posting), all.first + offset_in(*posting) + 1});
    }
  }
  out.insert(out.end(), newest.begin(), newest.end());
  return std::optional(std::move(out));
}

Result<void> Index::search(const Pseudonym& subject, const Visit& visit) {
  HF_CHECK(load());
  std::optional<std::vector<Range>> ranges;
  while (!ranges) {
    HF_TRY(ranges, candidates(key_of(subject)));
  }
  const std::string text = to_base64url(subject.view());
  const auto visit_matching = [&](std::uint64_t index, ByteView record) {
    if (record.find(text) != ByteView::npos) visit(index, record);
    return Result<bool>(true);
  };
  const std::uint64_t size = log_.size();
  for (const Range& range : *ranges) {
    HF_CHECK(log_.entries(range.first * kTileWidth, std::min(range.end * kTileWidth, size), visit_matching));
  }
  return {};
}

Index::Status Index::status() const {
  const std::lock_guard lock(mutex_);
  return {.unindexed_entries = log_.size() - indexed_bundles_ * kTileWidth,
          .repairs_waiting = damaged_.size(),
          .repairs_done = repairs_done_,
          .is_failing = is_failing_};
}

}  // namespace holdfast::evidence::subjects
