#pragma once

#include <CLI/App.hpp>
#include <string>

#include "base/note.h"
#include "base/result.h"

namespace holdfast::cli {

/// Generates a signing key and saves it in a new file. With `encrypt`, it asks for a passphrase.
Result<SigningKey> create_signing_key(const std::string& name, const std::string& path, bool encrypt);
/// The file of the signing key of the profile in `dir`. Errors: invalid "cli.key.none"; those of read_profile.
Result<std::string> own_signing_key(const std::string& dir);
/// Declares the option for a command's private signing key. It is required unless the profile has such a key.
void add_signing_key_option(CLI::App& command, const std::string& names, std::string& path);

}  // namespace holdfast::cli
