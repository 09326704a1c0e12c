#include "workload/sandbox/task_history.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>

#include "base/file.h"
#include "base/process.h"

namespace holdfast::workload {
namespace {

/// No container's name has a plus sign, so 0.6.0 ignores these marks.
constexpr std::string_view kStartedEnding = "+started";

std::string start_of(const std::string& mark) { return mark + std::string(kStartedEnding); }

bool is_task_mark(std::string_view text) {
  constexpr std::size_t kDigits = 64;
  if (text.ends_with(kStartedEnding)) text.remove_suffix(kStartedEnding.size());
  return text.find('.') == kDigits && from_hex(text.substr(0, kDigits)) &&
         sealed::is_container_name(text.substr(kDigits + 1));
}

}  // namespace

std::string TaskHistory::mark(const Hash& release, const std::string& container) {
  return to_hex(release.view()) + "." + container;
}

bool TaskHistory::is_start(const std::string& mark) { return mark.ends_with(kStartedEnding); }

bool TaskHistory::has(const std::string& mark) const {
  return is_task_mark(mark) && access((folder_ + "/" + mark).c_str(), F_OK) == 0;
}

bool TaskHistory::is_open(const std::string& mark) const { return has(start_of(mark)) && !has(mark); }

Result<std::set<std::string>> TaskHistory::marks() const {
  std::set<std::string> out;
  std::error_code failed;
  for (const auto& each : std::filesystem::directory_iterator(folder_, failed)) {
    if (const std::string name = each.path().filename(); is_task_mark(name)) out.insert(name);
  }
  if (failed && failed != std::errc::no_such_file_or_directory) return system_failure("list " + folder_);
  return out;
}

Result<void> TaskHistory::create(const std::string& name) const {
  HF_CHECK(make_folder(folder_));
  HF_CHECK(sync_folder_of(folder_));
  return write_file(folder_ + "/" + name, "", 0600);
}

Result<void> TaskHistory::remove(const std::string& name) const {
  const std::string path = folder_ + "/" + name;
  if (unlink(path.c_str()) != 0 && errno != ENOENT) return system_failure("delete " + path);
  return sync_folder_of(path);
}

Result<void> TaskHistory::record_start(const std::string& mark) const {
  Result<void> created = create(start_of(mark));
  // The task does not run, so a mark that is only half stored must not stay.
  if (!created) static_cast<void>(remove(start_of(mark)).has_value());
  return created;
}

/// A rename needs no new block, so it usually works on a full disk.
Result<void> TaskHistory::record_success(const std::string& mark) const {
  const Descriptor folder(open(folder_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder || syncfs(folder.get()) != 0) return system_failure("sync " + folder_);
  if (!has(mark) && renameat(folder.get(), start_of(mark).c_str(), folder.get(), mark.c_str()) != 0)
    return system_failure("record a task's success in " + folder_);
  return sync_folder_of(folder_ + "/" + mark);
}

Result<void> TaskHistory::record_failure(const std::string& mark) const { return remove(start_of(mark)); }

Result<void> TaskHistory::replace(const std::set<std::string>& wanted) const {
  HF_TRY(const std::set<std::string> present, marks());
  for (const std::string& each : wanted) {
    if (is_task_mark(each) && !present.contains(each)) HF_CHECK(create(each));
  }
  for (const std::string& each : present) {
    if (!wanted.contains(each)) HF_CHECK(remove(each));
  }
  return {};
}

Result<void> TaskHistory::doubt_all(const std::optional<Hash>& repeated) const {
  HF_TRY(const std::set<std::string> present, marks());
  std::set<std::string> doubted;
  for (const std::string& each : present) {
    if (!repeated || !each.starts_with(mark(*repeated, ""))) doubted.insert(is_start(each) ? each : start_of(each));
  }
  return replace(doubted);
}

}  // namespace holdfast::workload
