// The writing side of the index. Each action stores its parts before the progress that refers to them. A part's content
// depends only on the log, so repeating an action after a crash or a failover writes the same bytes.
#include <algorithm>
#include <chrono>

#include "base/pause.h"
#include "base/priority.h"
#include "evidence/subjects/index.h"

namespace holdfast::evidence::subjects {
namespace {

constexpr std::chrono::milliseconds kIdlePause{250};
constexpr std::chrono::seconds kFailurePause{5};
// A step adds at most 16 parts to level 0. Merging and deleting are faster, so runs do not pile up on any level.
constexpr std::uint64_t kPartsMergedAtOnce = 4;  // of each input run
constexpr std::uint64_t kPartsDeletedAtOnce = 256;

void sort_distinct(std::vector<Posting>& postings) {
  std::sort(postings.begin(), postings.end());
  postings.erase(std::unique(postings.begin(), postings.end()), postings.end());
}

/// Merges sorted inputs pairwise. Their number is a power of two.
std::vector<Posting> merge_all(std::vector<std::vector<Posting>> inputs) {
  for (std::size_t count = inputs.size(); count > 1; count /= 2) {
    for (std::size_t i = 0; i < count / 2; ++i) {
      const std::vector<Posting> left = std::move(inputs[2 * i]), right = std::move(inputs[2 * i + 1]);
      inputs[i] = std::vector<Posting>(left.size() + right.size());
      std::merge(left.begin(), left.end(), right.begin(), right.end(), inputs[i].begin());
      yield_now_and_then();
    }
  }
  return std::move(inputs.front());
}

}  // namespace

void Index::start() {
  thread_ = std::jthread([this](const std::stop_token& stop) {
    give_way();
    while (!stop.stop_requested()) {
      const Result<bool> worked = step();
      is_failing_ = !worked;
      if (!worked || !*worked) pause_for(worked ? kIdlePause : kFailurePause, stop);
    }
  });
}

// Every kind of work gets a turn, so a long merge or repair does not let the unindexed tail grow.
Result<bool> Index::step() {
  HF_CHECK(load());
  HF_TRY(bool worked, index_new_bundles());
  for (unsigned level = 1; level < kLevels; ++level) {
    HF_TRY(const bool merged, merge_into(level));
    HF_TRY(const bool deleted, delete_merged(level - 1));
    worked = worked || merged || deleted;
  }
  HF_TRY(const bool repaired, repair());
  return worked || repaired;
}

Result<void> Index::commit(const Progress& next) {
  HF_CHECK(runs_.save_progress(next));
  const std::lock_guard lock(mutex_);
  if (next.written[0] != progress_.written[0]) recent_.clear();
  progress_ = next;
  return {};
}

Result<bool> Index::index_new_bundles() {
  const Run run{0, progress_.complete_runs(shape_, 0)};
  const std::uint64_t end = std::min(runs_.indexable_bundles(), shape_.end_bundle(run));
  std::vector<Posting> found;
  while (indexed_bundles_ < end) {
    found.clear();
    HF_CHECK(runs_.scan_bundle(run, indexed_bundles_, found));
    const std::lock_guard lock(mutex_);
    recent_.insert(recent_.end(), found.begin(), found.end());
    ++indexed_bundles_;
  }
  // Having caught up counts as no work, so that the thread pauses and the next bundles accumulate.
  if (end < shape_.end_bundle(run)) return false;

  Part content{recent_};
  sort_distinct(content.postings);
  HF_CHECK(runs_.write(run, 0, shape_.parts(0), content));
  Progress next = progress_;
  next.written[0] += shape_.parts(0);
  HF_TRY(next.binding, runs_.binding(end));
  HF_CHECK(commit(next));
  return true;
}

// Part p of each input run has the keys of the output parts from p * fan up to before (p + 1) * fan.
Result<bool> Index::merge_into(unsigned level) {
  const Run output{level, progress_.complete_runs(shape_, level)};
  const std::uint64_t fan = shape_.fan();
  if (progress_.complete_runs(shape_, level - 1) < (output.number + 1) * fan) return false;
  const std::uint64_t first = progress_.written[level] % shape_.parts(level) / fan;
  const std::uint64_t end = std::min(first + kPartsMergedAtOnce, shape_.parts(level - 1));

  std::vector<std::vector<Posting>> inputs(fan);
  Part content;
  for (std::uint64_t i = 0; i < fan; ++i) {
    const Run input{level - 1, output.number * fan + i};
    HF_TRY(const Hash binding, runs_.binding(shape_.end_bundle(input)));
    for (std::uint64_t number = first; number < end; ++number) {
      HF_TRY(const std::optional<Part> part, runs_.read(input, number, binding));
      if (!part) return report_damage(input, number);
      content.is_overfull = content.is_overfull || part->is_overfull;
      for (const Posting posting : part->postings) inputs[i].push_back(posting + i * shape_.bundles(input.level));
      yield_now_and_then();
    }
  }
  content.postings = merge_all(std::move(inputs));
  HF_CHECK(runs_.write(output, first * fan, (end - first) * fan, content));
  Progress next = progress_;
  next.written[level] += (end - first) * fan;
  HF_CHECK(commit(next));
  return true;
}

Result<bool> Index::delete_merged(unsigned level) {
  Progress next = progress_;
  next.deleted[level] = std::min(progress_.deleted[level] + kPartsDeletedAtOnce,
                                 progress_.merged_runs(shape_, level) * shape_.parts(level));
  if (next == progress_) return false;
  HF_CHECK(runs_.remove(level, progress_.deleted[level], next.deleted[level]));
  HF_CHECK(commit(next));
  return true;
}

Result<bool> Index::repair() {
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(damaged_, [this](const Damage& each) { return !progress_.is_live(shape_, each.run); });
    if (repair_ && !damaged_.contains(repair_->damage)) repair_.reset();
    if (!repair_ && !damaged_.empty()) {
      repair_ = Repair{*damaged_.begin(), shape_.first_bundle(damaged_.begin()->run), {}};
    }
  }
  if (!repair_) return false;
  Repair& current = *repair_;
  const Damage damage = current.damage;
  const std::uint64_t parts = std::min(shape_.repair_parts, shape_.parts(damage.run.level));
  const std::uint64_t end = std::min(current.next_bundle + shape_.bundles(0), shape_.end_bundle(damage.run));
  std::vector<Posting> found;
  for (; current.next_bundle < end; ++current.next_bundle) {
    found.clear();
    HF_CHECK(runs_.scan_bundle(damage.run, current.next_bundle, found));
    std::erase_if(found, [&](Posting posting) {
      return shape_.part_of(key_in(posting), damage.run.level) / parts != damage.first_part / parts;
    });
    sort_distinct(found);
    current.content.postings.insert(current.content.postings.end(), found.begin(), found.end());
  }
  if (end < shape_.end_bundle(damage.run)) return true;

  sort_distinct(current.content.postings);
  HF_CHECK(runs_.write(damage.run, damage.first_part, parts, current.content));
  repair_.reset();
  const std::lock_guard lock(mutex_);
  damaged_.erase(damage);
  ++repairs_done_;
  return true;
}

}  // namespace holdfast::evidence::subjects
