#include "workload/sandbox/task_history.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>

#include "base/file.h"
#include "base/process.h"

namespace holdfast::workload {
namespace {

bool is_task_mark(const std::string& text) {
  constexpr std::size_t kDigits = 64;
  return text.find('.') == kDigits && from_hex(text.substr(0, kDigits)) &&
         sealed::is_container_name(text.substr(kDigits + 1));
}

}  // namespace

std::string TaskHistory::mark(const Hash& release, const std::string& container) {
  return to_hex(release.view()) + "." + container;
}

bool TaskHistory::has(const std::string& mark) const {
  return is_task_mark(mark) && access((folder_ + "/" + mark).c_str(), F_OK) == 0;
}

Result<std::set<std::string>> TaskHistory::marks() const {
  std::set<std::string> out;
  std::error_code failed;
  for (const auto& each : std::filesystem::directory_iterator(folder_, failed)) {
    if (const std::string name = each.path().filename(); is_task_mark(name)) out.insert(name);
  }
  if (failed && failed != std::errc::no_such_file_or_directory) return system_failure("list " + folder_);
  return out;
}

Result<void> TaskHistory::add(const std::string& mark) const {
  HF_CHECK(make_folder(folder_));
  const Descriptor folder(open(folder_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder || syncfs(folder.get()) != 0) return system_failure("sync " + folder_);
  return write_file(folder_ + "/" + mark, "", 0600);
}

Result<void> TaskHistory::replace(const std::set<std::string>& wanted) const {
  HF_TRY(const std::set<std::string> present, marks());
  for (const std::string& each : present) {
    if (wanted.contains(each)) continue;
    const std::string path = folder_ + "/" + each;
    if (unlink(path.c_str()) != 0) return system_failure("delete " + path);
    HF_CHECK(sync_folder_of(path));
  }
  for (const std::string& each : wanted) {
    if (is_task_mark(each) && !present.contains(each)) HF_CHECK(add(each));
  }
  return {};
}

Result<void> TaskHistory::keep_only(const Hash& release) const {
  HF_TRY(const std::set<std::string> present, marks());
  for (const std::string& each : present) {
    const std::string path = folder_ + "/" + each;
    if (!each.starts_with(mark(release, "")) && unlink(path.c_str()) != 0) return system_failure("delete " + path);
  }
  return {};
}

}  // namespace holdfast::workload
