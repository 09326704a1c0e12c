// The ways in which a message reaches the overseer.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "audit/watch/state.h"
#include "fetch/mail.h"

namespace holdfast::watch {

struct Channel {
  std::string name;                                  ///< identifies its outbox across restarts
  std::function<Result<void>(const Message&)> send;  ///< blocks, for a bounded time
};

/// Each address is a channel, so that one which is rejected does not hold up the others. Errors: "mail.address".
Result<Channel> mail_channel(const fetch::MailRelay& relay, const std::string& from, const std::string& to);

/// Runs the program without arguments or a shell, with the message's JSON on its standard input. SIGPIPE must be
/// ignored. Errors: invalid "watch.program.missing"; of `send`, unavailable "watch.program.failed".
Result<Channel> program_channel(const std::string& path, std::chrono::seconds timeout);

}  // namespace holdfast::watch
