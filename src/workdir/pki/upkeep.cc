#include "workdir/pki/upkeep.h"

#include <fmt/format.h>
#include <sys/stat.h>

namespace holdfast::pki {

std::string FileWatch::versions() const {
  std::string out;
  for (const std::string& path : paths_) {
    if (struct stat file{}; ::stat(path.c_str(), &file) == 0)
      out += fmt::format("{} {} {}.{}", file.st_ino, file.st_size, file.st_ctim.tv_sec, file.st_ctim.tv_nsec);
    out += '\n';
  }
  return out;
}

bool FileWatch::has_changed() {
  const std::string before = std::exchange(seen_, versions());
  return seen_ == before && seen_ != read_;
}

bool DailyReminder::is_due(const std::string& topic) {
  const auto now = std::chrono::steady_clock::now();
  std::erase_if(reported_, [now](const auto& each) { return now - each.second >= std::chrono::hours(24); });
  return reported_.emplace(topic, now).second;
}

}  // namespace holdfast::pki
