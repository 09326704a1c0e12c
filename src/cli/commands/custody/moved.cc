#include "cli/commands/custody/moved.h"

#include <fmt/format.h>

#include "audit/verify/moved.h"
#include "base/plain.h"
#include "workdir/profile.h"

namespace holdfast::cli {

Error with_move_advice(Error error, const ClientOptions& caller, std::string_view last_step) {
  if (!verify::has_moved(error)) return error;
  const WorkDir dir(caller.dir);
  const Profile profile = read_profile(dir).value_or(std::nullopt).value_or(Profile{});
  const bool uses_profile = caller.cert.empty() && find_server(caller) == profile.server;
  const std::string step =
      uses_profile ? "Get its invitation, and run: holdfast enrol FILE --successor --dir " + shell_word(dir.path())
                   : "Give its address and files with --server, --cert, --key and --ca";
  error.what += fmt::format(". {} ({})", step, last_step);
  return error;
}

}  // namespace holdfast::cli
