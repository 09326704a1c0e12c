#pragma once

#include <sys/types.h>

namespace holdfast::workload {

/// True if a process of the container listens on a TCP port. `runtime` is the container's runc, which is in the
/// container's network namespace and has a /proc with only the container's processes.
bool has_listener(pid_t runtime);

}  // namespace holdfast::workload
