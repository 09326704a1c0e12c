#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/note.h"
#include "base/result.h"
#include "workdir/workdir.h"

namespace holdfast::doctor {

enum class Grade : std::uint8_t { good, warning, bad };

struct Check {
  std::string name;
  Grade grade = Grade::good;
  std::string found;
  std::string mend;  ///< how to fix it; empty if the grade is good
};

/// Reads the public key of a log key file. The caller supplies it, because the file may need a passphrase.
using PublicKeyLoader = std::function<Result<VerifierKey>(const std::string& path)>;

/// Checks a working directory or profile, its running server and this machine. Every problem becomes a `Check`.
std::vector<Check> examine(const WorkDir& dir, const PublicKeyLoader& load_public_key);

}  // namespace holdfast::doctor
