// An image of the running program. It needs no registry and no package, so a build tree can write it too.
#pragma once

#include <functional>
#include <string>

#include "base/result.h"

namespace holdfast::workload {

/// Writes an OCI layout with the program, its libraries, the time zones and the public certificate authorities. The
/// same files give the same image ID. A layout that exists is the pin, and stays unless `replaces` is true.
Result<void> export_own_image(const std::string& layout, bool replaces,
                              const std::function<void(std::string_view)>& warn);

}  // namespace holdfast::workload
