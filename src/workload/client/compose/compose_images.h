// Pulls a Compose project's images with skopeo, and keeps them in a folder.
#pragma once

#include <filesystem>

#include "workload/client/compose/compose_tool.h"
#include "workload/image/archive.h"

namespace holdfast::workload {

struct ServiceImage {
  std::string path;
  Hash id{};
  boost::json::value config{};       ///< the member `config` of the image's configuration
  std::vector<std::string> names{};  ///< as in Image
};
using ServiceImages = std::map<std::string, ServiceImage>;

struct PullOptions {
  bool refreshes = false;  ///< An image that is in the folder is pulled again.
  std::uint64_t bytes_max = std::uint64_t{10} << 30;
  bool omits_mirror = false;  ///< The workload file's `mirror` is not read, and gets no image.
};

/// Has `write` create a layout, which appears at `path` only when it is complete.
Result<void> pin_image(const std::filesystem::path& path, const std::function<Result<void>(const std::string&)>& write);

/// SERVICE.tar in `folder`, of this service or of one with the same image. Empty if there is none.
std::string saved_service_image(const ComposeProject& project, const std::string& service, const std::string& folder);

/// Errors: unavailable "workload.image.pull", with each image that failed, and "workload.tool.missing"; those of
/// ImageArchive.
Result<ServiceImages> pull_service_images(const ComposeProject& project, const std::set<std::string>& services,
                                          const std::string& folder, const PullOptions& options);

/// skopeo refuses a reference that has both a tag and a digest.
std::string without_redundant_tag(std::string reference);
/// The repository and the tag, without what Docker and Podman add to a short name. The tag is empty if the reference
/// has only a digest.
std::pair<std::string, std::string> repository_and_tag(const std::string& reference);
/// Like Docker, Holdfast requires no TLS from such a registry.
bool is_loopback_registry(const std::string& reference);
/// Letters, digits and '_', with one '-' for each run of other characters. A long text ends in a digest.
std::string name_from_text(std::string_view text);

}  // namespace holdfast::workload
