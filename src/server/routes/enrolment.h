#pragma once

#include <string_view>

#include "base/result.h"
#include "server/routes/routes.h"

namespace holdfast::server {

/// The first agreement names its own signers, so any enrolled party could otherwise adopt one of its own.
/// Errors: refused "agreement.first.trustee" unless `enrolment: trustee-key` signed `note`.
Result<void> check_first_agreement(const Service& service, std::string_view note);

}  // namespace holdfast::server
