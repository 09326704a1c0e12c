// `holdfast mirror status` and `confirm` for the trustee, through the server. They need no access to the mirror's
// machine.
#pragma once

#include "cli/frame/command.h"
#include "workdir/client.h"

namespace holdfast::cli {

/// The options that name the caller and the server, each after a space. It is empty if none was given.
std::string client_arguments(const ClientOptions& options);

/// The sentence for the "mirror-fault" of a status.
std::string mirror_fault_text(const std::string& fault);
/// Waits for the first report of the mirror in `workload`, and says how far its copy is. Returns exit_error at a fault.
Result<int> show_mirror_start(Client& client, const std::string& workload);

/// With `waits`, it first waits until the mirror has copied the tables and ended all erasures, or reports a fault.
Result<int> show_mirror_report(const ClientOptions& options, bool waits, bool as_json);
/// Returns once the mirror has applied the confirmation. Errors: the server's; unavailable "mirror.stopped".
Result<void> confirm_through_server(const ClientOptions& options, const std::string& pause, std::int64_t count);

/// Has the mirror list its waiting erasures, or preview or retry that of `subject`. `action` is a word of
/// protocol::ErasureQuestion. The server logs it. Errors: not_found "mirror.preview.unknown"; unavailable
/// "mirror.stopped".
Result<int> ask_about_erasures(const ClientOptions& options, const std::string& action, const std::string& subject,
                               bool as_json);

}  // namespace holdfast::cli
