// Streams any amount of data through a program, in constant memory.
#pragma once

#include <chrono>
#include <stop_token>

#include "base/process.h"

namespace holdfast::workload {

using ByteSource = std::function<Result<void>(const ByteSink&)>;

struct Streams {
  ByteSource input{};
  ByteSink output{};  ///< Without it, standard output counts among the messages.
  std::stop_token stop{};
  std::chrono::seconds timeout = std::chrono::hours(24);
  std::function<bool()> may_close_input{};             ///< If it is set, the input stays open until it is true.
  std::function<void(std::string_view)> on_message{};  ///< gets each line of standard error
  ByteSink errors{};  ///< If it is set, it gets standard error, which is then not among the messages.
  /// A Unix socket to whoever waits for the program. If they close it, the program is killed.
  int caller = -1;
  /// The input is what `caller` sends, until it shuts down its side or `may_close_input` is true.
  bool reads_caller = false;
};

inline constexpr std::size_t kMessageBytesKept = 16U << 10;

struct CommandEnd {
  int exit_code = 0;
  std::string messages;           ///< the last kMessageBytesKept of standard error
  std::uint64_t input_bytes = 0;  ///< how much was written to the program
};

/// Errors: unavailable "workload.system".
Result<void> open_pipe(Descriptor& reader, Descriptor& writer);

/// After an error, the program is killed before its input ends, so it cannot take a part for the whole. `abort` is then
/// called first, for processes outside its process group. SIGPIPE must be ignored. Errors: those of the streams;
/// unavailable "workload.command.timeout", "workload.interrupted", "workload.system".
Result<CommandEnd> stream_command(const Command& command, const Streams& streams,
                                  const std::function<void()>& abort = {});

/// Errors: unavailable "workload.interrupted", as soon as a stop is requested.
Result<void> sleep_unless_stopped(const std::stop_token& stop, std::chrono::milliseconds time);

}  // namespace holdfast::workload
