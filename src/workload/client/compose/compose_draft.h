// Drafts a workload file and an agreement from a Compose project.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"

namespace holdfast::cli {

/// True if the file has `services` or `include` at its top, and is not a workload file or an agreement.
bool is_compose_file(const std::string& path);

struct ComposeDraft {
  std::string name;
  std::string workload, agreement;  ///< texts for the folder of the first Compose file
  std::vector<std::string> notes;   ///< without the warnings that parse_workload_file gives
};

/// Pulls the images, and writes nothing else. Errors: those of read_compose_project and resolve_compose.
Result<ComposeDraft> draft_from_compose(const std::vector<std::string>& compose_files,
                                        const std::function<void(std::string_view)>& notify);

}  // namespace holdfast::cli
