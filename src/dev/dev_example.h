#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace holdfast::dev {

/// What `holdfast dev` shows to who brings nothing: an agreement, and two people who do not exist.
inline constexpr const char* kExampleAgreement = "agreement.yaml";
inline constexpr const char* kExamplePeople = "people.csv";

/// Writes both into the current folder, neither over anything. Errors: conflict "cli.dev.example".
Result<void> write_example();

}  // namespace holdfast::dev
