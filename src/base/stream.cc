#include "base/stream.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <array>
#include <condition_variable>
#include <csignal>
#include <mutex>

namespace holdfast::workload {
namespace {

constexpr std::size_t kStreamChunkBytes = 64U << 10;
constexpr int kStopCheckEveryMs = 100, kAbortWithinMs = 2000;

Result<void> check_not_stopped(const std::stop_token& stop) {
  if (!stop.stop_requested()) return {};
  return fail(Code::unavailable, "workload.interrupted", "", "a stop, an upgrade or a handover interrupted this work");
}

class StreamedChild {
 public:
  explicit StreamedChild(const Streams& streams) : streams_(streams) {}

  Result<CommandEnd> run(const Command& command, const std::function<void()>& abort) {
    HF_TRY(const pid_t child, start(command));
    Result<void> pumped = pump(child);
    if (!pumped) {
      if (abort) {
        abort();
        output_ = Descriptor();
        pollfd ended{process_.get(), POLLIN, 0};
        poll(&ended, 1, kAbortWithinMs);
      }
      kill(child, SIGKILL);
      kill(-child, SIGKILL);
    }
    const int exit_code = wait_for_exit(child);
    HF_CHECK(std::move(pumped));
    return CommandEnd{exit_code, std::move(messages_), input_bytes_};
  }

 private:
  Result<pid_t> start(const Command& command) {
    HF_CHECK(check_not_stopped(streams_.stop));
    Descriptor input, output, errors;
    HF_CHECK(open_pipe(input, input_));
    HF_CHECK(open_pipe(output_, output));
    HF_CHECK(open_pipe(errors_, errors));
    if (fcntl(input_.get(), F_SETFL, O_NONBLOCK) != 0) return system_failure("configure a pipe");
    return spawn(command, input.get(), streams_.output ? output.get() : errors.get(), errors.get());
  }

  Result<void> pump(pid_t child) {
    process_ = Descriptor(static_cast<int>(syscall(SYS_pidfd_open, child, 0)));
    if (!process_) return system_failure("open a process descriptor");
    // If the program stops reading, its exit code says whether that is a failure.
    const ByteSink feed = [this](ByteView bytes) -> Result<void> {
      while (input_ && !bytes.empty()) HF_CHECK(step(bytes));
      return check_not_stopped(streams_.stop);
    };
    if (streams_.input) HF_CHECK(streams_.input(feed));
    if (streams_.reads_caller) HF_CHECK(forward_caller());
    ByteView nothing;
    while (!streams_.reads_caller && streams_.may_close_input && output_ && !streams_.may_close_input())
      HF_CHECK(step(nothing));
    input_ = Descriptor();
    while (output_ || errors_ || process_) HF_CHECK(step(nothing));
    return {};
  }

  /// The program's output flows meanwhile, because the caller may be waiting for a prompt.
  Result<void> forward_caller() {
    Bytes received(kStreamChunkBytes, '\0');
    ByteView unsent;
    while (input_ && process_ && !(streams_.may_close_input && streams_.may_close_input())) {
      if (unsent.empty()) {
        const ssize_t size = recv(streams_.caller, received.data(), received.size(), MSG_DONTWAIT);
        if (size == 0) return step(unsent, POLLIN);  // This fails if the input has ended because the caller is gone.
        if (size > 0) unsent = {received.data(), static_cast<std::size_t>(size)};
      }
      HF_CHECK(step(unsent, unsent.empty() ? POLLIN : 0));
    }
    return {};
  }

  Result<void> step(ByteView& unsent, int caller_events = 0) {
    HF_CHECK(check_not_stopped(streams_.stop));
    if (std::chrono::steady_clock::now() > started_ + streams_.timeout) {
      return fail(Code::unavailable, "workload.command.timeout", "",
                  "the command did not end in time; correct it, or raise the volume's 'timeout'");
    }
    std::array<pollfd, 5> watched{{{unsent.empty() ? -1 : input_.get(), POLLOUT, 0},
                                   {output_.get(), POLLIN, 0},
                                   {errors_.get(), POLLIN, 0},
                                   {process_.get(), POLLIN, 0},
                                   {streams_.caller, static_cast<short>(caller_events), 0}}};
    if (poll(watched.data(), watched.size(), kStopCheckEveryMs) <= 0) return {};
    if ((watched[4].revents & (POLLHUP | POLLERR)) != 0)
      return fail(Code::unavailable, "workload.interrupted", "", "the command's caller is gone");
    if (watched[0].revents != 0) {
      const ssize_t sent = write(input_.get(), unsent.data(), unsent.size());
      if (sent > 0) unsent.remove_prefix(static_cast<std::size_t>(sent));
      if (sent > 0) input_bytes_ += static_cast<std::uint64_t>(sent);
      if (sent < 0 && errno == EPIPE) input_ = Descriptor();
    }
    if (watched[1].revents != 0) {
      if (const ByteView bytes = read_from(output_); !bytes.empty()) HF_CHECK(streams_.output(bytes));
    }
    if (watched[2].revents != 0) HF_CHECK(take_messages(read_from(errors_)));
    if (messages_.size() > kMessageBytesKept) messages_.erase(0, messages_.size() - kMessageBytesKept);
    if (watched[3].revents != 0) process_ = Descriptor();
    return {};
  }

  Result<void> take_messages(ByteView bytes) {
    if (streams_.errors) return streams_.errors(bytes);
    messages_ += bytes;
    if (!streams_.on_message) return {};
    for (const char each : bytes) {
      if (each == '\n') streams_.on_message(std::exchange(line_, {}));
      if (each != '\n' && line_.size() < kStreamChunkBytes) line_ += each;
    }
    return {};
  }

  ByteView read_from(Descriptor& pipe) {
    const ssize_t size = read(pipe.get(), chunk_.data(), chunk_.size());
    if (size == 0) pipe = Descriptor();
    return {chunk_.data(), size < 0 ? 0 : static_cast<std::size_t>(size)};
  }

  const Streams& streams_;
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  Descriptor input_, output_, errors_, process_;  ///< Each is closed when it has ended.
  Bytes chunk_ = Bytes(kStreamChunkBytes, '\0');
  std::string messages_, line_;
  std::uint64_t input_bytes_ = 0;
};

}  // namespace

Result<void> open_pipe(Descriptor& reader, Descriptor& writer) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return system_failure("open a pipe");
  reader = Descriptor(ends[0]);
  writer = Descriptor(ends[1]);
  return {};
}

Result<CommandEnd> stream_command(const Command& command, const Streams& streams, const std::function<void()>& abort) {
  return StreamedChild(streams).run(command, abort);
}

Result<void> sleep_unless_stopped(const std::stop_token& stop, std::chrono::milliseconds time) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(lock, stop, time, [] { return false; });
  return check_not_stopped(stop);
}

}  // namespace holdfast::workload
