// The options by which `watch` and `enrol` say where the watcher's messages go.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "audit/watch/channel.h"

namespace holdfast::cli {

struct MailOptions {
  std::string smtp, mail_from;
  std::vector<std::string> mail_to, reminders;
  fetch::MailRelay relay;
};
void add_mail_options(CLI::App& command, MailOptions& options, const std::string& group);
/// Errors: invalid "cli.watch.smtp", "cli.usage", "mail.address".
Result<std::vector<watch::Channel>> mail_channels(const MailOptions& options);

}  // namespace holdfast::cli
