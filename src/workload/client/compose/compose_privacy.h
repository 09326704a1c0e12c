// Guesses what a draft must keep out of the public log. Unlike evident_secrets.h, it errs towards privacy.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::workload {

enum class Privacy : std::uint8_t {
  setting,   ///< a switch, a number, a path, a plain URL, or a word whose variable's name says what it is
  doubtful,  ///< Nothing shows whether it is a setting or a password.
  personal_or_secret
};

Privacy guess_privacy(std::string_view name, std::string_view value);
/// True if a command or a configuration has a word that looks random, or a setting that names a credential.
bool seems_private_text(std::string_view text);
/// Also true for a file that signers cannot read, or that may have rows about people.
bool seems_private_file(std::string_view path, std::string_view content);

}  // namespace holdfast::workload
