#include "dev/dev_mirror_draft.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <ranges>
#include <sstream>

#include "base/plain.h"
#include "dev/dev_coverage.h"
#include "dev/dev_lines.h"

namespace holdfast::dev {
namespace {

bool is_readable_now(int descriptor) {
  pollfd event{descriptor, POLLIN, 0};
  return ::poll(&event, 1, 0) > 0;
}

/// A terminal delivers whole lines, so this does not wait.
std::optional<std::string> take_typed_line() {
  const pid_t foreground = ::tcgetpgrp(STDIN_FILENO);
  if ((foreground > 0 && foreground != ::getpgrp()) || !is_readable_now(STDIN_FILENO)) return std::nullopt;
  std::array<char, 4096> line{};
  const ssize_t size = ::read(STDIN_FILENO, line.data(), line.size());
  if (size <= 0) return std::nullopt;
  return std::string(line.data(), static_cast<std::size_t>(size));
}

}  // namespace

std::string advice_on_root_password(const std::string& container, const std::string& url) {
  if (!url.starts_with("mysql://") || url.starts_with("mysql://root@")) return "";
  return fmt::format(
      "the mirror needs the root password of '{}', so set one before you install the app or draft the mirror:\n"
      "  1. In the service's environment, set MYSQL_ROOT_PASSWORD, and remove MYSQL_RANDOM_ROOT_PASSWORD or its "
      "MARIADB_ form.\n"
      "  2. List MYSQL_ROOT_PASSWORD under 'secrets' in the workload file.\n"
      "  3. Start 'holdfast dev' again with an empty database, because the image sets the password only then.",
      container);
}

DevMirrorDraft::DevMirrorDraft(DevProject project, MirrorDraftOptions options, std::string dir,
                               const Frontend& frontend)
    : project_(std::move(project)),
      options_(std::move(options)),
      asks_(frontend.may_ask),
      as_json_(frontend.as_json),
      dir_(std::move(dir)),
      output_(frontend) {}

void DevMirrorDraft::offer(const std::map<std::string, std::string>& databases) {
  // What was typed while the app started is no answer.
  ::tcflush(STDIN_FILENO, TCIFLUSH);
  is_offered_ = true;
  output_.say(
      fmt::format("\nMy data and erasures need the mirror. Once the app is installed, press Enter here to draft it "
                  "with two test accounts.\n"
                  "Type 'quick' first to draft from the tables alone, which finds less. {} as CONTAINER/NAME.",
                  databases.size() > 1 && options_.database.empty()
                      ? fmt::format("Also type the database, in {},", fmt::join(std::views::keys(databases), " or "))
                      : "You can also type another database"));
}

Result<void> DevMirrorDraft::start(const std::map<std::string, std::string>& databases, bool is_quick,
                                   const std::string& database) {
  const std::size_t slash = database.find('/');
  const auto found =
      database.empty() && databases.size() == 1 ? databases.begin() : databases.find(database.substr(0, slash));
  if (found == databases.end()) {
    return fail(Code::invalid, "cli.draft.answer", "--database",
                fmt::format("expected the app's database as CONTAINER or CONTAINER/NAME, in {}",
                            fmt::join(std::views::keys(databases), " or ")));
  }
  const std::string url =
      slash == std::string::npos ? found->second : with_database(found->second, database.substr(slash + 1));
  std::vector<std::string> words{
      "agreement",       "new",         url,         "--into", project_.agreement, "--workload",
      project_.workload, "--container", found->first};
  if (!is_quick) words.insert(words.end(), {"--observe", "--dir", dir_});
  words.append_range(options_.words);
  command_ = "sudo " + program_word();
  for (const std::string& word : words) command_ += " " + shell_word(word);
  if (options_.mode == "quick") words.emplace_back("--await-account");
  if (!asks_) words.emplace_back("--no-input");
  HF_TRY(OwnProcess process, OwnProcess::start(words, {as_json_ ? STDERR_FILENO : -1, -1}, false));
  process_.emplace(std::move(process));
  return {};
}

void DevMirrorDraft::step(const std::map<std::string, std::string>& databases, bool has_collections) {
  for (const auto& [container, url] : databases) {
    if (has_collections || options_.mode == "none") break;
    if (const std::string advice = advice_on_root_password(container, url); !advice.empty())
      output_.say_once("note: " + advice);
  }
  if (!is_active() || (process_ && !is_readable_now(process_->pidfd()))) return;
  std::error_code absent;
  const bool has_mapping = std::filesystem::exists(project_.folder + "mirror.yaml", absent);
  if (process_) {
    const bool has_failed = process_->wait() != 0;
    process_.reset();
    is_offered_ = false;
    if (has_failed && !has_mapping)
      output_.problem("the mirror was not drafted. To try other options, add them to: " + command_);
    if (has_mapping)
      output_.say(fmt::format("Review {} and mirror.yaml. This replaces the mapping with a new draft: {} --force",
                              project_.agreement, command_));
  }
  if (has_mapping || has_collections || databases.empty()) return;
  Result<void> started;
  if (options_.mode == "quick") {
    if (!std::exchange(has_started_, true)) started = start(databases, true, options_.database);
  } else if (!is_offered_) {
    offer(databases);
  } else if (const std::optional<std::string> line = take_typed_line()) {
    bool is_quick = false;
    std::string database = options_.database;
    std::istringstream words(*line);
    for (std::string word; words >> word;) {
      is_quick = is_quick || word == "quick";
      if (word != "quick") database = word;
    }
    started = start(databases, is_quick, database);
    is_offered_ = false;
  }
  if (!started) output_.problem(started.error().text());
}

}  // namespace holdfast::dev
