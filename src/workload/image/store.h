#pragma once

#include <functional>
#include <set>
#include <string>

#include "workload/image/archive.h"

namespace holdfast::workload {

/// The image's OCI manifest with uncompressed layers, which is the same for every archive format. Releases for
/// Kubernetes commit to its digest, so these bytes must never change.
std::string canonical_manifest(const Image& image, const std::vector<std::uint64_t>& layer_sizes);
/// Writes an OCI layout of verified layers with the tag "image", and returns its manifest's digest. Other tools then
/// read nothing that the archive could still change, and need to know only one format.
Result<Hash> write_layout(const ImageArchive& archive, const Image& image, const std::string& layout);
/// The same for a layout that already has the uncompressed layers.
Result<Hash> complete_layout(const Image& image, const std::vector<std::uint64_t>& sizes, const std::string& layout);

/// A text that changes whenever the archive, which may be a folder, changes.
std::string size_and_time(const std::string& path);

/// The source of the image that sealed::kOwnImage stands for.
struct OwnImage {
  std::function<Hash()> stamp;  ///< It is quick, and changes whenever the image would.
  std::function<Result<void>(const std::string& folder)> write_layout;
};

struct UnpackedImage {
  std::string rootfs;
  ImageConfig config;
};

/// The verified and unpacked images of one machine, by image ID. Only root can read the folder. Several processes may
/// share it.
class ImageStore {
 public:
  explicit ImageStore(std::string folder) : folder_(std::move(folder)) {}

  bool has(const Hash& id) const;
  std::set<Hash> list() const;
  /// Moves the image into `folder`, so that no crash can leave a part of it in the store.
  Result<void> move_out(const Hash& id, const std::string& folder) const;
  /// Verifies the image and unpacks it below `scratch`, which must be on the store's file system. The image appears
  /// complete or not at all. Errors: those of ImageArchive; invalid "workload.image.platform".
  Result<void> import(const ImageArchive& archive, const Image& image, const std::string& scratch) const;
  Result<UnpackedImage> get(const Hash& id) const;
  /// What its archive called it, a line each. No digest covers that.
  std::string claimed_names(const Hash& id) const;
  /// The image's OCI layout, which snapshots carry. Empty if an earlier build imported the image; import() adds it.
  std::string find_layout(const Hash& id) const;

 private:
  std::string folder_of(const Hash& id) const;
  std::string folder_;
};

}  // namespace holdfast::workload
