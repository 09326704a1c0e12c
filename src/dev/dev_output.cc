#include "dev/dev_output.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <boost/json.hpp>

#include "base/plain.h"
#include "dev/dev_gateway.h"
#include "workload/client/blocked_advice.h"

namespace holdfast::dev {
namespace {

constexpr std::size_t kLinesBeforeExit = 20;

}  // namespace

void DevOutput::tell(const char* event, boost::json::object members, const std::string& text) const {
  members["event"] = event;
  frontend_.print(frontend_.as_json ? boost::json::serialize(members) : to_plain(text, "\n\t"));
}

void DevOutput::say(const std::string& message) const { tell("message", {{"message", message}}, message); }

void DevOutput::say_once(const std::string& message) {
  if (said_.insert(message).second) say(message);
}

void DevOutput::problem(const std::string& message) const {
  tell("problem", {{"ok", false}, {"message", message}}, "error: " + message);
}

void DevOutput::blocked(const std::string& attempt, const agreement::Workload& workload) {
  const std::optional<workload::BlockedAdvice> advice = workload::advise_on_blocked(attempt, workload);
  if (!advice) return;
  const auto& [term, line, note] = *advice;
  std::string text = "blocked: " + attempt + (note.empty() ? "" : " (" + note + ")");
  if (!line.empty()) text += fmt::format("\n  To allow it, add this to the agreement under {}:\n    {}", term, line);
  tell("blocked", {{"attempt", attempt}, {"term", term}, {"line", line}, {"note", note}}, text);
  if (line.find("PARTY") == std::string::npos) return;
  say_once(
      "  PARTY is the organisation that receives the data. Add it under parties, as in 'mailer: {role: recipient, "
      "country: US}'.\n  USE is the purpose, such as essential.service.");
}

void DevOutput::follow(const std::string& path) {
  path_ = path;
  file_ = Descriptor(open(path_.c_str(), O_RDONLY | O_CLOEXEC));
  if (file_) lseek(file_.get(), 0, SEEK_END);
}

void DevOutput::print_containers(bool is_starting) {
  struct stat named {};
  struct stat opened {};
  if (stat(path_.c_str(), &named) != 0) return;
  const bool is_open = file_ && fstat(file_.get(), &opened) == 0;
  // A full file is renamed, and is read to its end first.
  if (!is_open || (named.st_ino != opened.st_ino && lseek(file_.get(), 0, SEEK_CUR) >= opened.st_size))
    file_ = Descriptor(open(path_.c_str(), O_RDONLY | O_CLOEXEC));
  for (const std::string& line : read_new_lines(file_, rest_)) take_line(line, is_starting);
}

/// OutputLog writes "TIME CONTAINER: TEXT".
void DevOutput::take_line(const std::string& line, bool is_starting) {
  const std::size_t begin = line.find(' ') + 1, end = line.find(": ", begin);
  if (end == std::string::npos) return;
  const std::string container = line.substr(begin, end - begin);
  std::deque<std::string>& lines = unprinted_[container];
  if (is_starting) lines.clear();
  lines.push_back(line.substr(end + 2));
  if (lines.size() > kLinesBeforeExit) lines.pop_front();
  // The mirror says little, and reports a wrong mapping without exiting.
  if (!is_starting && !frontend_.as_json && container != "mirror" && !lines.back().starts_with("[exited with code"))
    return;
  for (const std::string& text : std::exchange(lines, {})) {
    tell("output", {{"container", container}, {"text", text}}, fmt::format("  {} | {}", container, text));
  }
}

}  // namespace holdfast::dev
