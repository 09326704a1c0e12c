// Decides how a file or folder of `--load` gets into its volume. It writes nothing.
#pragma once

#include <optional>

#include "sealed/provenance/workload_spec.h"
#include "workload/load/mysql_dump.h"
#include "workload/load/postgres_dump.h"

namespace holdfast::workload {

/// VOLUME=PATH or VOLUME=PATH:PART.
struct LoadOption {
  std::string volume, path;
  std::string part{};  ///< a tar file's folder, or the database that gets a dump
  std::string text() const { return volume + "=" + path + (part.empty() ? "" : ":" + part); }
};

/// Paths become absolute, and need not exist. Errors: invalid "cli.usage".
Result<std::vector<LoadOption>> parse_load_options(const std::vector<std::string>& texts);

struct LoadPlan {
  enum class Form : std::uint8_t {
    folder,
    tar,
    postgres_script,
    postgres_archive,
    mysql,
    text,  ///< From here on, the release's own `restore` or `restore-to` gets the file.
    decompressed,
    stored,
  };
  LoadOption option;
  sealed::VolumeSpec volume;  ///< `restore` is empty unless the container must run
  Form form = Form::folder;
  std::string folder{};  ///< of a tar file
  PostgresDump postgres{};
  MysqlDump mysql{};
  bool is_known_complete = true;
  std::uint64_t size_bytes = 0, fingerprint = 0;
};

/// Reads a file to its end. Errors: invalid "workload.load.input" and "workload.load.volume".
Result<LoadPlan> plan_load(const sealed::WorkloadSpec& spec, const LoadOption& option, ReadCount& count);
/// Fails if a name, a size or a time of the input differs from the plan's.
Result<void> require_unchanged(const LoadPlan& plan);
/// Of the input's names, sizes and times. Nothing if it is gone.
Result<std::optional<std::uint64_t>> fingerprint_of(const LoadOption& option);
/// Those under `volumes`, and those that the containers mount.
std::set<std::string> volume_names(const sealed::WorkloadSpec& spec);

}  // namespace holdfast::workload
