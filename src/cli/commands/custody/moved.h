#pragma once

#include "workdir/client.h"

namespace holdfast::cli {

/// If `error` says that the trustee has handed over, this adds how the caller follows. `last_step` ends that advice.
Error with_move_advice(Error error, const ClientOptions& caller, std::string_view last_step);

}  // namespace holdfast::cli
