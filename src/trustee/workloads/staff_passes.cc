#include "trustee/workloads/staff_passes.h"

#include <algorithm>

namespace holdfast::trustee {
namespace {

template <class Pass>
void add_pass(std::vector<Pass>& passes, const Pass& added) {
  if (passes.size() == StaffPasses::kPassesMax) passes.erase(passes.begin());
  passes.push_back(added);
}

}  // namespace

void StaffPasses::add_link(const Door& door, const Hash& link, Moment now) {
  const std::lock_guard lock(mutex_);
  add_pass(held_[door].links, {link, now + kLinkLasts});
  ++additions_;
}

std::optional<StaffPasses::Door> StaffPasses::take_link(const Hash& link, Moment now) {
  const std::lock_guard lock(mutex_);
  for (auto& [door, held] : held_) {
    if (std::erase_if(held.links, [&](const Link& each) { return each.digest == link && now < each.expires; }) > 0)
      return door;
  }
  return std::nullopt;
}

void StaffPasses::add_session(const Door& door, const Hash& session) {
  const std::lock_guard lock(mutex_);
  add_pass(held_[door].sessions, session);
  ++additions_;
}

StaffPasses::Listed StaffPasses::list(const Door& door, Moment now) const {
  const std::lock_guard lock(mutex_);
  const auto found = held_.find(door);
  if (found == held_.end()) return {};
  Listed out{{}, found->second.sessions};
  for (const Link& each : found->second.links) {
    if (now < each.expires) out.links.push_back(each.digest);
  }
  return out;
}

void StaffPasses::keep_only(const std::vector<std::uint64_t>& tickets) {
  const std::lock_guard lock(mutex_);
  std::erase_if(held_, [&](const auto& each) { return std::ranges::count(tickets, each.first.ticket) == 0; });
}

}  // namespace holdfast::trustee
