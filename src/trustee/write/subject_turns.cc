#include "trustee/write/subject_turns.h"

#include <future>

namespace holdfast::trustee {

SubjectTurns::Turn SubjectTurns::turn_of(const LockerId& locker) {
  return {this, [locker](SubjectTurns* turns) { turns->pass_on(locker); }};
}

SubjectTurns::Turn SubjectTurns::try_take(const LockerId& locker) {
  const std::lock_guard lock(mutex_);
  return waiting_.try_emplace(locker).second ? turn_of(locker) : nullptr;
}

void SubjectTurns::wait(const LockerId& locker, std::function<void(Turn)> granted) {
  {
    const std::lock_guard lock(mutex_);
    const auto [queue, is_free] = waiting_.try_emplace(locker);
    if (!is_free) return queue->second.push_back(std::move(granted));
  }
  granted(turn_of(locker));
}

SubjectTurns::Turn SubjectTurns::take(const LockerId& locker) {
  // A turn that is granted too late ends with the promise.
  const auto promise = std::make_shared<std::promise<Turn>>();
  auto granted = promise->get_future();
  wait(locker, [promise](Turn turn) { promise->set_value(std::move(turn)); });
  return granted.wait_for(std::chrono::seconds(1)) == std::future_status::ready ? granted.get() : nullptr;
}

bool SubjectTurns::is_awaited(const LockerId& locker) {
  const std::lock_guard lock(mutex_);
  const auto queue = waiting_.find(locker);
  return queue != waiting_.end() && !queue->second.empty();
}

void SubjectTurns::pass_on(const LockerId& locker) {
  std::function<void(Turn)> next;
  {
    const std::lock_guard lock(mutex_);
    const auto queue = waiting_.find(locker);
    if (queue->second.empty()) return void(waiting_.erase(queue));
    next = std::move(queue->second.front());
    queue->second.pop_front();
  }
  next(turn_of(locker));
}

}  // namespace holdfast::trustee
