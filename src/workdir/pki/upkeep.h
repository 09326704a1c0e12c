// The server and its clients both follow their certificate files, and report what is wrong with them.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::pki {

inline constexpr std::chrono::milliseconds kFilesCheckedEvery{250};

/// Notices that files were replaced, rewritten, removed or given another mode. It follows links.
class FileWatch {
 public:
  explicit FileWatch(std::vector<std::string> paths) : paths_(std::move(paths)) {}
  /// Call this before reading the files.
  void mark_read() { read_ = versions(); }
  /// True if the files differ from those that were read, and have stayed the same since the previous call.
  bool has_changed();

 private:
  std::string versions() const;

  std::vector<std::string> paths_;
  std::string read_, seen_;
};

/// Keeps a lasting problem from filling the journal.
class DailyReminder {
 public:
  /// True once a day for each topic.
  bool is_due(const std::string& topic);
  void reset() { reported_.clear(); }

 private:
  std::map<std::string, std::chrono::steady_clock::time_point> reported_;
};

}  // namespace holdfast::pki
