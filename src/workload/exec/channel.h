// How `workload exec` talks to the gateway on its machine. The command never passes through the server.
//
// The caller sends `request`, and gets `commitment`. It has the server log that, and sends `receipt`. Its further
// bytes are the command's input. It gets `output` and `errors`, and last `exit` or, at any step, `failure`.
// `decision` takes the place of `request` for the outcome of a task.
#pragma once

#include <string>

#include "base/process.h"

namespace holdfast::workload {

inline constexpr const char* kExecSocket = "/exec.sock";
/// The words of a `decision` are this option, and "succeeded" or "failed".
inline constexpr const char* kOutcomeOption = "--outcome";

/// On the socket it is the kind, a length of 32 bits, and the payload.
struct ExecFrame {
  enum class Kind : std::uint8_t { request = 1, commitment, receipt, output, errors, exit, failure, decision };
  Kind kind = Kind::failure;
  Bytes payload;
};

Result<void> send_exec_frame(int socket, ExecFrame::Kind kind, ByteView payload);
/// Errors: unavailable "workload.exec.ended"; conflict "workload.exec" for a `failure`.
Result<ExecFrame> receive_exec_frame(int socket);

/// `folder` is the workload's, which only root can enter.
Result<Descriptor> listen_for_exec(const std::string& folder);
/// Errors: refused "workload.privileges"; not_found "workload.instance.unknown".
Result<Descriptor> connect_for_exec(const std::string& folder);

}  // namespace holdfast::workload
