#include "workload/sandbox/masked_output.h"

#include <poll.h>
#include <unistd.h>

#include <array>

namespace holdfast::workload {
namespace {

constexpr std::size_t kOutputLineBytesMax = 16U << 10;

ByteSink sink_of(MaskedLines& lines) {
  return [&lines](ByteView bytes) -> Result<void> {
    lines.append(bytes);
    return {};
  };
}

/// Returns false at the pipe's end.
bool read_into(MaskedLines& lines, int pipe) {
  std::array<char, kOutputLineBytesMax> chunk{};
  const ssize_t size = read(pipe, chunk.data(), chunk.size());
  if (size < 0 && errno == EINTR) return true;
  if (size > 0)
    lines.append({chunk.data(), static_cast<std::size_t>(size)});
  else
    lines.finish();
  return size > 0;
}

}  // namespace

void MaskedLines::append(ByteView bytes) {
  pending_ += bytes;
  std::string_view rest = pending_;
  for (std::size_t end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
    take_(mask_.apply(std::string(rest.substr(0, end))));
    rest.remove_prefix(end + 1);
  }
  pending_.erase(0, pending_.size() - rest.size());
  if (pending_.size() < kOutputLineBytesMax) return;
  pending_ = mask_.apply(std::move(pending_));
  const std::size_t decided = pending_.size() - mask_.undecided_bytes(pending_);
  take_(std::string_view(pending_).substr(0, decided));
  pending_.erase(0, decided);
}

void MaskedLines::finish() {
  if (!pending_.empty()) take_(mask_.apply(std::exchange(pending_, {})));
}

void relay_masked(int output, int errors, const SecretMask& mask, const LineSink& take) {
  std::array<pollfd, 2> pipes{{{output, POLLIN, 0}, {errors, POLLIN, 0}}};
  std::array<MaskedLines, 2> lines{{{mask, take}, {mask, take}}};
  while (pipes[0].fd >= 0 || pipes[1].fd >= 0) {
    if (poll(pipes.data(), pipes.size(), -1) < 0) continue;
    for (std::size_t i = 0; i < pipes.size(); ++i) {
      if (pipes[i].revents != 0 && !read_into(lines[i], pipes[i].fd)) pipes[i].fd = -1;
    }
  }
}

Result<CommandEnd> stream_masked(const Command& command, Streams streams, const SecretMask& mask,
                                 const std::function<void()>& abort) {
  std::string messages;
  const auto drop_beginning = [&messages] {
    if (messages.size() > kMessageBytesKept) messages.erase(0, messages.size() - kMessageBytesKept);
  };
  const LineSink keep = [&](std::string_view line) {
    messages.append(line).push_back('\n');
    // Dropping after each line would move all kept bytes each time.
    if (messages.size() > 2 * kMessageBytesKept) drop_beginning();
  };
  MaskedLines output(mask, keep), errors(mask, keep);
  if (!streams.output) streams.output = sink_of(output);
  if (!streams.errors) streams.errors = sink_of(errors);
  HF_TRY(CommandEnd end, stream_command(command, streams, abort));
  output.finish();
  errors.finish();
  drop_beginning();
  end.messages = std::move(messages);
  return end;
}

}  // namespace holdfast::workload
