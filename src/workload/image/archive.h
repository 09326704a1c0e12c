#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "workload/image/decompress.h"

namespace holdfast::workload {

/// What an image's configuration says about running it (OCI image-spec, config.md).
struct ImageConfig {
  std::vector<std::string> command;  ///< the entry point, then its default arguments
  std::vector<std::string> environment;
  std::vector<std::string> volumes;  ///< the paths at which the image expects to keep data
  std::string user, workdir, stop_signal, os, architecture;
  std::vector<Hash> layer_digests;  ///< of the uncompressed layers
  std::map<std::string, std::string> labels;

  /// Errors: invalid "workload.image.damaged".
  static Result<ImageConfig> parse(const std::string& json);
};

struct Image {
  Hash id;  ///< the SHA-256 of `config_json`
  std::string config_json;
  ImageConfig config;
  std::vector<std::string> layer_files;
  std::vector<std::string> names{};  ///< what it was saved as, such as "shop:1.0". No digest covers them.
};

/// An OCI layout, as a folder or a tar file, or what `docker save` or `podman save` writes. A tar file may be
/// compressed.
class ImageArchive {
 public:
  /// Extracts a tar file below `scratch`. Errors name `path`: not_found "file.missing"; invalid
  /// "workload.image.format", "workload.image.damaged", "workload.image.large".
  static Result<ImageArchive> open(const std::string& path, const std::string& scratch, std::uint64_t bytes_max);

  const std::vector<Image>& images() const { return images_; }
  /// The image with this ID; without one, the only image, or the only one for this machine's architecture. Errors:
  /// invalid "workload.image.digest", "workload.image.ambiguous".
  Result<const Image*> choose(const std::optional<Hash>& id) const;
  /// Checks each layer against its digest. If `folder` is given, writes it there uncompressed, named by the digest in
  /// hex. Returns their uncompressed sizes.
  Result<std::vector<std::uint64_t>> verify_layers(const Image& image, const std::string& folder = {}) const;
  std::uint64_t bytes_max() const { return bytes_max_; }
  /// Gives `error` this archive's path.
  std::unexpected<Error> error_here(Error error) const;

 private:
  ImageArchive(std::string path, std::uint64_t bytes_max) : path_(std::move(path)), bytes_max_(bytes_max) {}
  Result<void> load(const std::string& scratch);

  std::string path_;
  std::uint64_t bytes_max_;
  std::optional<TemporaryFolder> extracted_;
  std::vector<Image> images_;
};

/// "amd64" or "arm64", as images name it.
std::string_view host_architecture();

}  // namespace holdfast::workload
