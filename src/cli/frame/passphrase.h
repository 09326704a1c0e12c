#pragma once

#include <string>

#include "base/note.h"
#include "base/result.h"

namespace holdfast::cli {

/// A passphrase from $HOLDFAST_PASSPHRASE, or typed on the terminal without echo after `prompt`.
/// invalid "cli.passphrase.missing" when there is neither; the caller wipes what it gets.
Result<std::string> read_passphrase(const std::string& prompt);
/// Only from the terminal. Errors: invalid "cli.usage", which names `flag`, if there is none.
Result<std::string> read_hidden(const std::string& prompt, const std::string& flag);
/// A passphrase, asked twice on a terminal; not empty.
Result<std::string> read_new_passphrase();

/// A line that is typed on the terminal without echo. It is empty if nobody can answer.
std::string ask_secret(const std::string& prompt);

/// Loads a private key, asking for the passphrase only if its file needs one.
Result<SigningKey> load_key(const std::string& path);

}  // namespace holdfast::cli
