// Runs the system's programs. Each child is killed when the thread that started it ends.
#pragma once

#include <sys/types.h>

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/descriptor.h"
#include "base/result.h"

namespace holdfast::workload {

/// unavailable "workload.system", with the reason in errno.
std::unexpected<Error> system_failure(const std::string& action);

/// The path of a program in the system's folders. Errors: unavailable "workload.tool.missing", which names `package`.
Result<std::string> find_program(std::string_view name, std::string_view package);

/// An empty folder of the host that every user can reach.
inline constexpr const char* kExposedFolder = "/run/holdfast-sandbox";

struct Command {
  std::vector<std::string> words;  ///< The first is a path.
  int network = -1;                ///< a network namespace to run in
  /// True: the child leads new PID and mount namespaces, so all its processes and mounts end with it.
  bool is_isolated = false;
  /// A folder that an isolated child sees at kExposedFolder, with the mounts below it. Root of a user namespace could
  /// not reach it through the private folders above it.
  std::string exposed{};
  bool inherits_environment = false;
  /// True: the kernel follows no link, and opens no device, in the exposed folder. Everything else is read-only.
  bool distrusts_exposed = false;
  /// Unless it is 0, the child runs as this user and group, and cannot gain privileges.
  uid_t user = 0;
};

/// Without `errors`, both its outputs go to `output`. Errors: unavailable "workload.system".
Result<pid_t> spawn(const Command& command, int input, int output, int errors = -1);
/// The exit code, or 128 plus the signal.
int wait_for_exit(pid_t child);
/// The end of what a program has written to `file`, as one printable line.
std::string end_of_output(int file);

using ByteSink = std::function<Result<void>(ByteView)>;
Result<void> write_all(int descriptor, ByteView bytes);

/// Runs `command` to its end, while `feed` writes its input. Errors: those of `feed`; "workload.tool.failed" with the
/// end of the program's output.
Result<void> run_command(const Command& command, const std::function<Result<void>(const ByteSink&)>& feed = {});

/// Runs `command` to its end, and passes each line of its output to `take`. Errors: as run_command; those of `take`.
Result<void> for_each_output_line(const Command& command, const std::function<Result<void>(const std::string&)>& take);

/// Runs `command` to its end, and returns its standard output. Errors: as run_command, with its standard error only.
Result<std::string> read_output(const Command& command, ByteView input);

/// A new private folder that is deleted with this object.
class TemporaryFolder {
 public:
  static Result<TemporaryFolder> create(const std::string& parent);
  TemporaryFolder(TemporaryFolder&& other) noexcept : path_(std::exchange(other.path_, {})) {}
  TemporaryFolder& operator=(TemporaryFolder&& other) noexcept {
    std::swap(path_, other.path_);
    return *this;
  }
  ~TemporaryFolder();
  const std::string& path() const { return path_; }

 private:
  explicit TemporaryFolder(std::string path) : path_(std::move(path)) {}
  std::string path_;
};

/// Creates the folder and its parents, and sets the folder's mode.
Result<void> make_folder(const std::string& path, unsigned mode = 0700);

}  // namespace holdfast::workload
