// The file in which an author describes a release of a workload (docs/reference/workload-file.md).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sealed/provenance/workload_spec.h"

namespace holdfast::cli {

/// A volume's `container` until the manifests show which one mounts its claim.
inline constexpr std::string_view kMountingContainer = "-";

struct WorkloadFile {
  struct ImageSource {
    std::string path;
    std::optional<Hash> digest;
  };
  std::string name;
  std::uint32_t version = 1;
  sealed::WorkloadSpec spec;        ///< The image IDs are not filled in.
  std::vector<ImageSource> images;  ///< one for each container

  // ---- of a release for Kubernetes, which has no containers
  std::vector<std::string> manifests{};  ///< files and folders
  std::vector<std::string> omitted{};    ///< KIND, KIND/NAME or Secret/NAME/KEY
  std::map<std::string, ImageSource> named_images{};
  std::map<std::string, std::string> services{};
  std::map<std::string, std::set<std::string>> signed_keys{};  ///< by Secret
};

/// Paths in the file are relative to its folder. Errors: invalid "workload.file", with every finding;
/// "workload.spec.malformed"; those of read_input.
Result<WorkloadFile> parse_workload_file(const std::string& path, const std::function<void(std::string_view)>& warn);

}  // namespace holdfast::cli
