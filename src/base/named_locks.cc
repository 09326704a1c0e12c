#include "base/named_locks.h"

#include <algorithm>

namespace holdfast {

NamedLocks::Guard::Guard(NamedLocks& locks, std::optional<Names> names) : locks_(locks), names_(std::move(names)) {
  if (names_) std::ranges::sort(*names_);
  std::unique_lock lock(locks_.mutex_);
  auto& guards = locks_.guards_;
  while (std::ranges::find(guards, slot_, &Guard::slot_) != guards.end()) ++slot_;
  const auto place = guards.insert(guards.end(), this);
  locks_.released_.wait(lock, [&] {
    return std::none_of(guards.begin(), place, [this](const Guard* earlier) { return conflicts_with(*earlier); });
  });
}

NamedLocks::Guard::~Guard() {
  const std::lock_guard lock(locks_.mutex_);
  locks_.guards_.remove(this);
  locks_.released_.notify_all();
}

bool NamedLocks::Guard::conflicts_with(const Guard& other) const {
  if (!names_ || !other.names_) return true;
  for (auto ours = names_->begin(), theirs = other.names_->begin();
       ours != names_->end() && theirs != other.names_->end();) {
    if (*ours == *theirs) return true;
    ++(*ours < *theirs ? ours : theirs);
  }
  return false;
}

}  // namespace holdfast
