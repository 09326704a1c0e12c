#include "trustee/files/own_links.h"

#include <algorithm>

namespace holdfast::trustee {

void OwnLinks::add(const Pseudonym& subject, std::uint64_t since, UnixMillis now) {
  const UnixMillis end = now + std::chrono::milliseconds(kOwnLinkLifetime).count();
  const std::lock_guard lock(mutex_);
  if (now >= sweep_at_) {
    std::erase_if(by_subject_, [now](const auto& each) { return each.second.last_end < now; });
    sweep_at_ = end;
  }
  Links& links = by_subject_.try_emplace(subject, Links{since, end}).first->second;
  links = {std::min(links.first_since, since), std::max(links.last_end, end)};
}

void OwnLinks::end(const Pseudonym& subject) {
  const std::lock_guard lock(mutex_);
  by_subject_.erase(subject);
}

bool OwnLinks::has(const Pseudonym& subject, std::uint64_t since) const {
  const std::lock_guard lock(mutex_);
  const auto found = by_subject_.find(subject);
  return found != by_subject_.end() && found->second.first_since <= since;
}

}  // namespace holdfast::trustee
