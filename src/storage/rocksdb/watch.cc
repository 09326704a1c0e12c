#include "storage/rocksdb/watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <filesystem>
#include <vector>

#include "base/priority.h"

namespace holdfast::storage {
namespace {

using Clock = std::chrono::steady_clock;

/// Between two looks, or so much longer that they take a five-hundredth of the time.
constexpr std::chrono::seconds kLookEvery{5};
constexpr int kLookShare = 500;
constexpr std::chrono::minutes kDiskEvery{1}, kLogsEvery{1};
constexpr std::chrono::hours kTellAgain{24};
/// As the doctor and the alerts have them.
constexpr std::uint64_t kLowBytes = 2'000'000'000, kFullBytes = 200'000'000, kLowDays = 14;

}  // namespace

Watch::Watch(FileMonitor& files, std::mutex& upkeep, std::string folder, std::function<void(const Notice&)> notice)
    : files_(files),
      upkeep_(upkeep),
      folder_(std::move(folder)),
      notice_(std::move(notice)),
      looked_at_disk_(Clock::now() - kDiskEvery),
      tables_([this] { return stopping_.load(); }),
      thread_([this] { run(); }) {}

Watch::~Watch() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_all();
  thread_.join();
}

Clock::duration Watch::look() {
  const auto begin = Clock::now();
  Clock::duration took{};
  std::vector<std::string> tables;
  if (const std::unique_lock upkeep(upkeep_, std::try_to_lock); upkeep) {  // a backup looks for itself
    files_.look();
    took = Clock::now() - begin;
    tables = files_.tables();
  }
  look_at_disk();
  if (begin - read_logs_ >= kLogsEvery) {
    files_.read_logs();
    read_logs_ = begin;
  }
  if (const auto whole = tables_.read_next(tables)) {
    files_.note_whole(*whole);
  } else {
    files_.note_damage(whole.error().where);
  }
  return took;
}

void Watch::run() {
  give_way();
  while (!stopping_) {
    const auto begin = Clock::now();
    Clock::duration took{};
    try {
      took = look();
    } catch (const std::exception&) {  // for want of memory: the next one may have it
    }
    std::unique_lock lock(mutex_);
    wake_.wait_until(lock, begin + std::max<Clock::duration>(kLookEvery, took * kLookShare),
                     [this] { return stopping_.load(); });
  }
}

void Watch::look_at_disk() {
  const auto now = Clock::now();
  if (now - looked_at_disk_ < kDiskEvery) return;
  looked_at_disk_ = now;
  std::error_code unknown;
  const std::uint64_t left = std::filesystem::space(folder_, unknown).available;
  if (unknown) return;
  std::optional<std::uint64_t> days;
  {
    const std::lock_guard lock(mutex_);
    forecast_.add(now, left);
    days = forecast_.days_left();
  }
  const int bad = left < kFullBytes ? 2 : left < kLowBytes || days.value_or(kLowDays) < kLowDays ? 1 : 0;
  if (bad == 0 || (bad <= told_ && now - told_of_disk_ < kTellAgain)) return;
  told_ = bad, told_of_disk_ = now;
  const std::string when =
      days ? fmt::format(", which is enough for {} at the recent rate", *days == 0   ? "less than a day"
                                                                         : *days == 1 ? "a day"
                                                                                      : fmt::format("{} days", *days))
           : "";
  notice_({"storage.disk.fills", bad == 2,
           fmt::format("{} MB are left on the disk of {}{}; free some space, because a full disk stops every deposit "
                       "and release",
                       left / 1'000'000, folder_, when)});
}

std::optional<std::uint64_t> Watch::days_left() const {
  const std::lock_guard lock(mutex_);
  return forecast_.days_left();
}

}  // namespace holdfast::storage
