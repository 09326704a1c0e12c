#include "workload/exec/channel.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>

namespace holdfast::workload {
namespace {

constexpr std::size_t kExecFrameBytesMax = 4U << 20, kExecHeaderBytes = 5;

Result<Bytes> receive_exec_bytes(int socket, std::size_t size) {
  Bytes out(size, '\0');
  for (std::size_t done = 0; done < size;) {
    const ssize_t more = recv(socket, out.data() + done, size - done, 0);
    if (more < 0 && errno == EINTR) continue;
    if (more <= 0) {
      return fail(Code::unavailable, "workload.exec.ended", "",
                  "the command was cut off, because the workload stopped, a handover began or the input could not be "
                  "read; check what it has done before you repeat it");
    }
    done += static_cast<std::size_t>(more);
  }
  return out;
}

/// Returns 0 or the error's number. The path leads through a descriptor, because an address has only 108 bytes.
int attach_exec_socket(const Descriptor& socket, const std::string& folder, bool listens) {
  const Descriptor parent(open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!parent) return errno;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  ("/proc/self/fd/" + std::to_string(parent.get()) + kExecSocket).copy(address.sun_path, sizeof address.sun_path - 1);
  const auto* const name = reinterpret_cast<const sockaddr*>(&address);
  if (!listens) return ::connect(socket.get(), name, sizeof address) == 0 ? 0 : errno;
  unlink(address.sun_path);
  return ::bind(socket.get(), name, sizeof address) == 0 && ::listen(socket.get(), SOMAXCONN) == 0 ? 0 : errno;
}

}  // namespace

Result<void> send_exec_frame(int socket, ExecFrame::Kind kind, ByteView payload) {
  Bytes frame(1, static_cast<char>(kind));
  put_u32(frame, static_cast<std::uint32_t>(payload.size()));
  return write_all(socket, frame.append(payload));
}

Result<ExecFrame> receive_exec_frame(int socket) {
  HF_TRY(const Bytes header, receive_exec_bytes(socket, kExecHeaderBytes));
  const std::size_t size = ByteReader(ByteView(header).substr(1)).u32();
  if (size > kExecFrameBytesMax)
    return fail(Code::conflict, "workload.exec", "", "the command is too long; pass large data as its input");
  HF_TRY(Bytes payload, receive_exec_bytes(socket, size));
  const auto kind = static_cast<ExecFrame::Kind>(header.front());
  if (kind == ExecFrame::Kind::failure) return fail(Code::conflict, "workload.exec", "", payload);
  return ExecFrame{kind, std::move(payload)};
}

Result<Descriptor> listen_for_exec(const std::string& folder) {
  Descriptor out(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (attach_exec_socket(out, folder, true) != 0) return system_failure("listen at " + folder + kExecSocket);
  return out;
}

Result<Descriptor> connect_for_exec(const std::string& folder) {
  Descriptor out(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int error = attach_exec_socket(out, folder, false);
  if (error == 0) return out;
  if (error == EACCES)
    return fail(Code::refused, "workload.privileges", folder, "only root can reach the gateway; run this with sudo");
  return fail(Code::not_found, "workload.instance.unknown", folder,
              "no gateway of 0.6.0 or later runs this workload here; run this on the machine of 'workload run', with "
              "the same --state");
}

}  // namespace holdfast::workload
