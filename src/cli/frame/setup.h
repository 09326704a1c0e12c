// Changes to the machine, such as packages, files and units. They are listed and confirmed before any is made.
#pragma once

#include <sys/types.h>

#include <CLI/App.hpp>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace holdfast::cli {

/// A caller adds only what is not done yet, so that its command can be repeated after an interruption.
class Setup {
 public:
  using Step = std::function<Result<void>()>;

  /// `what` begins with a verb, as in "create /var/lib/holdfast".
  void add(std::string what, Step step);
  /// Installs those whose program is missing. Debian's nginx service is masked first, unless nginx is installed.
  void require_packages(std::initializer_list<std::string_view> packages);
  /// Writes as the owner of the file's folder, which it creates. Returns false if the file has this content already.
  bool write(const std::string& path, const std::string& content, unsigned mode = 0644);
  /// Enables and starts a unit that is not running, and restarts one that is if `has_changed`. Without systemd, it
  /// leaves `by_hand` to the user.
  void start_unit(const std::string& unit, const std::string& by_hand, bool has_changed = false);
  /// A command line that apply() prints for the user to run.
  void leave(std::string command);

  /// Lists the changes on standard error, asks on a terminal unless `is_confirmed`, and makes them in order.
  /// Errors: invalid "cli.setup.unconfirmed"; that of the first step that fails.
  Result<void> apply(bool is_confirmed);

 private:
  std::vector<std::pair<std::string, Step>> steps_;
  std::vector<std::string> packages_, units_, left_;
};

/// Adds --yes.
CLI::Option* add_setup_flag(CLI::App& command, bool& is_confirmed);

bool has_systemd();
/// Errors: those of run_command.
Result<void> systemctl(std::vector<std::string> arguments);

/// How often systemd has restarted the unit after a failure.
Result<unsigned> count_restarts(const std::string& unit);

/// What a unit writes to the journal from now on.
class UnitOutput {
 public:
  explicit UnitOutput(std::string unit);
  /// On standard error.
  Result<void> print_new();

 private:
  std::string unit_;
  UnixMillis since_;
  std::size_t printed_ = 0;
};

/// True if a person can answer on standard input.
bool can_ask();
/// The line that the person types after `question`, without spaces around it. It is `usual` if that is empty, or if
/// nobody can answer.
std::string ask(std::string_view question, const std::string& usual = {});

/// While it lives, root's process creates files as the owner of `path`, or of its nearest parent that exists. It can
/// still read every file. Under another user it does nothing. Threads must begin and end within its life.
class ActingAsOwner {
 public:
  static Result<ActingAsOwner> of(const std::string& path);
  ActingAsOwner(ActingAsOwner&& other) noexcept : is_acting_(std::exchange(other.is_acting_, false)) {}
  ActingAsOwner& operator=(ActingAsOwner&&) = delete;
  ~ActingAsOwner();

 private:
  ActingAsOwner() = default;
  bool is_acting_ = false;
};

}  // namespace holdfast::cli
