// The kernel's admin guide describes the files: "Cgroup Freezer" for v1, and "Core Interface Files" for v2.
#include "workload/sandbox/cgroups.h"

#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <thread>

#include "base/pause.h"

namespace holdfast::workload {
namespace {

using CgroupPaths = std::vector<std::filesystem::path>;

/// All hierarchies are searched, because an earlier gateway may have run in another group than this one.
CgroupPaths find_cgroups(const std::vector<std::string>& names) {
  namespace fs = std::filesystem;
  CgroupPaths out, pending{"/sys/fs/cgroup"};
  while (!names.empty() && !pending.empty()) {
    const fs::path folder = std::move(pending.back());
    pending.pop_back();
    std::error_code failed, ignored;
    for (fs::directory_iterator it(folder, failed), end; !failed && it != end; it.increment(failed)) {
      if (it->is_symlink(ignored) || !it->is_directory(ignored)) continue;
      (std::ranges::count(names, it->path().filename().string()) > 0 ? out : pending).push_back(it->path());
    }
  }
  return out;
}

/// A machine with both versions gets v2's freezer, because a process can be killed in it.
CgroupPaths find_freezers(const std::vector<std::string>& names) {
  const CgroupPaths groups = find_cgroups(names);
  CgroupPaths out;
  for (const char* file : {"cgroup.freeze", "freezer.state"}) {
    for (const auto& group : groups) {
      if (access((group / file).c_str(), F_OK) == 0) out.push_back(group / file);
    }
    if (!out.empty()) break;
  }
  return out;
}

void set_frozen(const CgroupPaths& freezers, bool freezes) {
  for (const auto& each : freezers) {
    const bool is_v2 = each.filename() == "cgroup.freeze";
    std::ofstream(each) << (freezes ? (is_v2 ? "1" : "FROZEN") : (is_v2 ? "0" : "THAWED"));
  }
}

bool is_freezing(const std::filesystem::path& freezer) {
  std::ifstream lines(freezer.filename() == "cgroup.freeze" ? freezer.parent_path() / "cgroup.events" : freezer);
  for (std::string line; std::getline(lines, line);) {
    if (line == "frozen 0" || line == "FREEZING" || line == "THAWED") return true;
  }
  return false;
}

}  // namespace

void make_room_for_cgroups() {
  std::string own;
  std::getline(std::ifstream("/proc/self/cgroup"), own);
  if (!own.starts_with("0::/")) return;
  const std::filesystem::path group = "/sys/fs/cgroup" + own.substr(3);
  // In a unit without Delegate=, systemd would turn the containers' controllers off at its next reload.
  if (getxattr(group.c_str(), "trusted.delegate", nullptr, 0) <= 0) return;
  std::ifstream members(group / "cgroup.procs");
  pid_t first = 0, second = 0;
  members >> first >> second;
  // A group with processes of its own cannot pass controllers to its children.
  if (first != getpid() || second != 0) return;
  std::error_code ignored;
  std::filesystem::create_directory(group / "gateway", ignored);
  std::ofstream(group / "gateway/cgroup.procs") << getpid();
}

void remove_cgroups(const std::vector<std::string>& names) {
  for (const auto& each : find_cgroups(names)) rmdir(each.c_str());
}

void thaw_cgroups(const std::vector<std::string>& names) { set_frozen(find_freezers(names), false); }

Result<bool> while_frozen(const std::vector<std::string>& names, std::chrono::milliseconds longest,
                          const std::function<Result<void>()>& work) {
  const CgroupPaths freezers = find_freezers(names);
  set_frozen(freezers, true);
  std::atomic<bool> is_late = false;
  const std::jthread thawer([&](const std::stop_token& done) {
    is_late = holdfast::pause_for(longest, done);
    set_frozen(freezers, false);
  });
  while (!is_late && std::ranges::any_of(freezers, is_freezing))
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  HF_CHECK(work());
  return !is_late && (names.empty() || !freezers.empty());
}

}  // namespace holdfast::workload
