#include "workload/exec/mirror_commands.h"

#include <sys/socket.h>
#include <sys/stat.h>

#include <array>

#include "base/process.h"
#include "protocol/message.h"
#include "workload/exec/channel.h"

namespace holdfast::workload {
namespace {

std::string receive_line(int socket) {
  constexpr std::size_t kLineBytesMax = 1U << 20;
  const timeval patience{5, 0};
  ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  std::string out;
  for (std::array<char, 4096> part{}; !out.ends_with('\n') && out.size() < kLineBytesMax;) {
    const ssize_t size = ::recv(socket, part.data(), part.size(), 0);
    if (size <= 0) break;
    out.append(part.data(), static_cast<std::size_t>(size));
  }
  return out;
}

}  // namespace

Result<std::unique_ptr<MirrorCommands>> MirrorCommands::listen(const std::string& folder, Execute execute) {
  HF_TRY(Descriptor listener, listen_for_exec(folder));
  if (::chmod((folder + kExecSocket).c_str(), 0666) != 0) return system_failure("open " + folder + " to the mirror");
  return std::make_unique<MirrorCommands>(std::move(listener), std::move(execute));
}

MirrorCommands::MirrorCommands(Descriptor listener, Execute execute)
    : listener_(std::move(listener)),
      execute_(std::move(execute)),
      thread_([this](const std::stop_token& stop) { serve(stop); }) {}

void MirrorCommands::serve(const std::stop_token& stop) const {
  const std::stop_callback wake(stop, [this] { ::shutdown(listener_.get(), SHUT_RDWR); });
  // The output could quote the person's data.
  const ByteSink discard = [](ByteView) { return Result<void>(); };
  while (!stop.stop_requested()) {
    const Descriptor caller(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
    const auto command = protocol::decode<protocol::ContainerCommand>(receive_line(caller.get()));
    if (!command || command->words.empty() || command->container == "mirror") continue;
    const auto end =
        execute_(*command, {.output = discard, .stop = stop, .timeout = std::chrono::minutes(5), .errors = discard});
    const std::string line = end ? std::to_string(end->exit_code) + "\n" : "\n";
    ::send(caller.get(), line.data(), line.size(), MSG_NOSIGNAL);
  }
}

}  // namespace holdfast::workload
