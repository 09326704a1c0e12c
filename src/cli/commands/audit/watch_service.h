// The overseer's units: the watcher, and the timer that fetches the escrow copy.
#pragma once

#include "cli/commands/audit/watch_mail.h"
#include "cli/frame/setup.h"
#include "workdir/workdir.h"

namespace holdfast::cli {

/// Asks for what `mail` lacks, and checks it. The password is returned if it was typed.
Result<std::string> complete_watcher_mail(MailOptions& mail);
/// Each unit gets a copy of the profile in `dir`, without the signing key. The steps read it, so it may come later.
void add_watcher_services(Setup& setup, const WorkDir& dir, const std::string& party, const MailOptions& mail,
                          const std::string& typed_password);
/// Gives this machine's watcher the first agreement's keys, if it was set up from `dir` and waits for them.
Result<void> pass_first_signers_on(const WorkDir& dir);

}  // namespace holdfast::cli
