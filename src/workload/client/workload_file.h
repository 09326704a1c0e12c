// The file in which an author describes a release of a workload (docs/reference/workload-file.md).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sealed/provenance/workload_spec.h"
#include "workload/client/compose/compose_images.h"

namespace holdfast::workload {

/// A volume's `container` until the manifests show which one mounts its claim.
inline constexpr std::string_view kMountingContainer = "-";
/// The folder beside the workload file that has its pinned images.
inline constexpr const char* kImagesFolder = "holdfast-images";

struct WorkloadFile {
  struct ImageSource {
    std::string path;
    std::optional<Hash> digest;
  };
  std::string name;
  std::uint32_t version = 0;        ///< 0: the file leaves it to the server
  sealed::WorkloadSpec spec;        ///< The image IDs are not filled in.
  std::vector<ImageSource> images;  ///< one for each container but the mirror's, which is the last

  // ---- of a release for Kubernetes, which has no containers
  std::vector<std::string> manifests{};  ///< files and folders
  std::vector<std::string> omitted{};    ///< KIND, KIND/NAME or Secret/NAME/KEY
  std::map<std::string, ImageSource> named_images{};
  std::map<std::string, std::string> services{};
  std::map<std::string, std::set<std::string>> signed_keys{};  ///< by Secret

  // ---- of a release from a Compose project
  bool is_from_compose = false;
  std::map<std::string, std::string> secret_values{};  ///< the secrets that the project has, by name
  std::map<std::string, std::string> host_folders{};   ///< by volume: the folder with files that it replaces
  std::vector<std::string> inputs{};                   ///< the files that were read, or would be if they existed
  std::vector<std::string> profiles{};
};

/// Paths in the file are relative to its folder. Errors: invalid "workload.file", with every finding;
/// "workload.spec.malformed"; those of read_input, read_compose_project and resolve_compose.
Result<WorkloadFile> parse_workload_file(const std::string& path, const std::function<void(std::string_view)>& warn,
                                         const PullOptions& pull = {});

}  // namespace holdfast::workload
