// Reads the terms of a workload file's container that are more than a text or a list.
#pragma once

#include <filesystem>

#include "agreement/syntax/terms.h"
#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {

/// Sets the command, the environment, the files, the health check, and how the container starts and stops. Its
/// volumes must have been read. Paths are relative to `folder`.
void read_container_terms(const agreement::Terms& terms, const std::filesystem::path& folder,
                          agreement::Findings& findings, sealed::ContainerSpec& container);

/// Adds a file, or a folder with all that is in it, at `path`. With `mode` 0, a file is executable if its source is.
/// Errors: invalid "workload.file"; those of read_file.
Result<void> add_signed_files(const std::filesystem::path& source, const std::string& path, std::uint64_t mode,
                              sealed::ContainerSpec& container);

/// A time as Compose writes it, such as "1m30s" or "500ms", rounded up to seconds.
std::optional<std::uint64_t> parse_compose_seconds(std::string_view text);

}  // namespace holdfast::workload
