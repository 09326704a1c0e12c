#include "audit/watch/channel.h"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>

#include "audit/watch/message.h"
#include "base/stream.h"

namespace holdfast::watch {
namespace {

Result<void> run_program(const std::string& path, std::chrono::seconds timeout, const Message& message) {
  const auto feed = [&](const workload::ByteSink& sink) { return sink(message.json + "\n"); };
  const auto end =
      workload::stream_command({.words = {path}, .inherits_environment = true}, {.input = feed, .timeout = timeout});
  if (end && end->exit_code == 0) return {};
  if (end) {
    return fail(Code::unavailable, "watch.program.failed", "",
                fmt::format("the program exited with {}, and must exit with 0; it printed {}", end->exit_code,
                            quote_untrusted(end->messages)));
  }
  if (end.error().slug != "workload.command.timeout") return std::unexpected(end.error());
  return fail(Code::unavailable, "watch.program.failed", "",
              "the program did not end in time; correct it, or raise --run-timeout");
}

}  // namespace

Result<Channel> mail_channel(const fetch::MailRelay& relay, const std::string& from, const std::string& to) {
  HF_CHECK(fetch::format_mail({from, {to}, "", ""}));
  return Channel{
      "mail:" + to, [relay, from, to](const Message& message) {
        return fetch::send_mail(relay, {from, {to}, message.subject, message.text, message.at, message.id + to});
      }};
}

Result<Channel> program_channel(const std::string& path, std::chrono::seconds timeout) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored) || ::access(path.c_str(), X_OK) != 0) {
    return fail(Code::invalid, "watch.program.missing", path,
                "this is not an executable file; give the program's path, without arguments");
  }
  return Channel{"run:" + path,
                 [path, timeout](const Message& message) { return run_program(path, timeout, message); }};
}

}  // namespace holdfast::watch
