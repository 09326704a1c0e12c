// Drafts a workload file from a Compose project.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "workload/client/compose/compose_override.h"

namespace holdfast::workload {

/// True if the file has `services` or `include` at its top, and is not a workload file or an agreement.
bool is_compose_file(const std::string& path);

struct ComposeDraft {
  std::string name;
  std::string workload;            ///< a text for the folder of the first Compose file
  std::uint64_t port = 0;          ///< of the service that the HTTPS address leads to
  std::vector<std::string> notes;  ///< without the warnings that parse_workload_file gives
};

/// Writes a file with this name beside the first Compose file, unless one is there.
using DraftWriter = std::function<Result<void>(const std::string& name, const std::string& text)>;

using OverrideDecision = std::function<Result<bool>(const ComposeOverride&)>;

/// Pulls the images, and may have `write` create an override file. Errors: invalid "workload.compose.unsupported" if
/// that file is not accepted; those of read_compose_project and resolve_compose.
Result<ComposeDraft> draft_from_compose(ComposeSources sources, const DraftWriter& write,
                                        const OverrideDecision& accepts,
                                        const std::function<void(std::string_view)>& notify);

}  // namespace holdfast::workload
