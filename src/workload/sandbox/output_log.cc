#include "workload/sandbox/output_log.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <sstream>

#include "base/clock.h"
#include "base/file.h"
#include "base/plain.h"
#include "workload/host/output_request.h"

namespace holdfast::workload {
namespace {

constexpr off_t kOutputFileBytesMax = 8 << 20;

}  // namespace

void OutputLog::append(const std::string& container, std::string_view line) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  const std::string text = fmt::format("{} {}: {}\n", to_rfc3339(SystemClock().now()), container, to_plain(line, "\t"));
  const std::lock_guard lock(mutex_);
  if (file_ && lseek(file_.get(), 0, SEEK_END) + std::ssize(text) > kOutputFileBytesMax) {
    if (rename(path_.c_str(), (path_ + ".1").c_str()) != 0 && errno != ENOENT) return;
    file_ = Descriptor();
  }
  if (!file_) file_ = Descriptor(open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (!write_all(file_.get(), text)) file_ = Descriptor();
}

Result<std::string> OutputLog::read(std::size_t lines, const std::string& container) const {
  const Result<std::string> newer = read_file(path_);
  if (!newer && newer.error().code == Code::not_found) {
    return fail(
        Code::not_found, "workload.logs.none", path_,
        "this workload has written no output here; run this on the machine that runs it, with the same --state");
  }
  HF_CHECK(newer);
  std::istringstream all(read_file(path_ + ".1").value_or(std::string()) + *newer);
  std::string out;
  for (std::string line; std::getline(all, line);) {
    if (container.empty() || line.substr(line.find(' ') + 1).starts_with(container + ": ")) out += line + "\n";
  }
  if (out.empty() && !container.empty())
    return fail(Code::not_found, "workload.logs.none", to_plain(container),
                "no container of this name has written output");
  return last_lines(out, lines);
}

}  // namespace holdfast::workload
