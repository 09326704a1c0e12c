#include "workload/image/store.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <filesystem>
#include <sstream>

#include "base/file.h"
#include "base/hash.h"
#include "base/plain.h"
#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {
namespace {

boost::json::object oci_descriptor(std::string_view type, const Hash& digest, std::uint64_t size) {
  return {{"mediaType", fmt::format("application/vnd.oci.image.{}", type)},
          {"digest", sealed::image_digest_text(digest)},
          {"size", size}};
}

/// umoci fills the holes of sparse files, so a small layer can unpack to much more than its own size.
Result<void> count_file_sizes(const std::string& layer, SizeBudget& budget) {
  HF_TRY(const std::string tar, find_program("tar", "tar"));
  const auto count_line = [&budget](const std::string& line) {
    std::string mode, owner;
    std::uint64_t file_bytes = 0;
    std::istringstream(line) >> mode >> owner >> file_bytes;
    return budget.take(file_bytes);
  };
  // `umoci insert` omits a layer's final padding, which GNU tar requires. It is added for the listing only.
  constexpr std::uint64_t kTarBlockBytes = 512;
  std::error_code failed;
  const std::uint64_t size = std::filesystem::file_size(layer, failed);
  if (!failed) std::filesystem::resize_file(layer, (size / kTarBlockBytes + 3) * kTarBlockBytes, failed);
  Result<void> counted = for_each_output_line({{tar, "-tv", "--numeric-owner", "-f", layer}}, count_line);
  if (!failed) std::filesystem::resize_file(layer, size, failed);
  if (failed) return system_failure("resize " + layer);
  if (!counted && counted.error().where == tar) return damaged_image("a layer is not a tar file");
  return counted;
}

}  // namespace

std::string canonical_manifest(const Image& image, const std::vector<std::uint64_t>& layer_sizes) {
  boost::json::array layers;
  for (std::size_t i = 0; i < layer_sizes.size(); ++i)
    layers.push_back(oci_descriptor("layer.v1.tar", image.config.layer_digests[i], layer_sizes[i]));
  return boost::json::serialize(
      boost::json::object{{"schemaVersion", 2},
                          {"mediaType", "application/vnd.oci.image.manifest.v1+json"},
                          {"config", oci_descriptor("config.v1+json", image.id, image.config_json.size())},
                          {"layers", std::move(layers)}});
}

Result<Hash> write_layout(const ImageArchive& archive, const Image& image, const std::string& layout) {
  const std::string blobs = layout + "/blobs/sha256";
  HF_CHECK(make_folder(blobs));
  HF_TRY(const auto sizes, archive.verify_layers(image, blobs));
  SizeBudget budget{archive.bytes_max()};
  for (const Hash& digest : image.config.layer_digests) {
    const Result<void> fits = count_file_sizes(blobs + "/" + to_hex(digest.view()), budget);
    if (!fits) return archive.error_here(fits.error());
  }
  return complete_layout(image, sizes, layout);
}

Result<Hash> complete_layout(const Image& image, const std::vector<std::uint64_t>& sizes, const std::string& layout) {
  const std::string blobs = layout + "/blobs/sha256";
  const std::string manifest = canonical_manifest(image, sizes);
  for (const std::string* blob : {&image.config_json, &manifest}) {
    HF_CHECK(write_file(blobs + "/" + to_hex(sha256(*blob).view()), *blob));
  }
  boost::json::object named = oci_descriptor("manifest.v1+json", sha256(manifest), manifest.size());
  named["annotations"].emplace_object()["org.opencontainers.image.ref.name"] = "image";
  boost::json::object index{{"schemaVersion", 2}};
  index["manifests"].emplace_array().push_back(std::move(named));
  HF_CHECK(write_file(layout + "/oci-layout", R"({"imageLayoutVersion":"1.0.0"})"));
  HF_CHECK(write_file(layout + "/index.json", boost::json::serialize(index)));
  return sha256(manifest);
}

std::string size_and_time(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  const auto of_file = [&ignored](const fs::path& file) {
    return fmt::format("{} {},", fs::file_size(file, ignored),
                       fs::last_write_time(file, ignored).time_since_epoch().count());
  };
  std::string out = of_file(path);
  for (fs::recursive_directory_iterator each(path, ignored), end; each != end; each.increment(ignored))
    out += of_file(each->path());
  return out;
}

std::string ImageStore::folder_of(const Hash& id) const { return folder_ + "/" + to_hex(id.view()); }

bool ImageStore::has(const Hash& id) const {
  std::error_code unknown;
  return std::filesystem::exists(folder_of(id), unknown);
}

Result<void> ImageStore::import(const ImageArchive& archive, const Image& image, const std::string& scratch) const {
  if (image.config.os != "linux" || image.config.architecture != host_architecture()) {
    return archive.error_here(
        {Code::invalid, "workload.image.platform", "",
         fmt::format("the image is for {}, but this machine runs linux/{}; build it with --platform linux/{}",
                     to_plain((image.config.os + "/" + image.config.architecture).substr(0, 40)), host_architecture(),
                     host_architecture())});
  }
  HF_TRY(const std::string umoci, find_program("umoci", "umoci"));
  HF_TRY(const TemporaryFolder work, TemporaryFolder::create(scratch));
  const std::string layout = work.path() + "/layout", unpacked = work.path() + "/unpacked";
  HF_CHECK(write_layout(archive, image, layout));
  HF_CHECK(make_folder(unpacked));
  const Result<void> done = run_command({{umoci, "raw", "unpack", "--image", layout + ":image", unpacked + "/rootfs"}});
  if (!done) {
    return archive.error_here({Code::invalid, "workload.image.damaged", "",
                               "the image cannot be unpacked (umoci: " + done.error().what + ")"});
  }
  HF_CHECK(write_file(unpacked + "/config.json", image.config_json));
  HF_CHECK(write_file(unpacked + "/names", fmt::to_string(fmt::join(image.names, "\n"))));
  HF_CHECK(make_folder(folder_));
  const Descriptor on_disk(open(unpacked.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!on_disk || syncfs(on_disk.get()) != 0) return system_failure("write the image to disk");
  if (rename(unpacked.c_str(), folder_of(image.id).c_str()) != 0 && !has(image.id)) {
    return system_failure("move the image into " + folder_);
  }
  if (rename(layout.c_str(), (folder_of(image.id) + "/layout").c_str()) != 0 && find_layout(image.id).empty()) {
    return system_failure("move the image's layers into " + folder_);
  }
  // The caller may now delete the archive.
  HF_CHECK(sync_folder_of(folder_of(image.id) + "/layout"));
  return sync_folder_of(folder_of(image.id));
}

std::string ImageStore::claimed_names(const Hash& id) const { return read_file(folder_of(id) + "/names").value_or(""); }

std::string ImageStore::find_layout(const Hash& id) const {
  const std::string layout = folder_of(id) + "/layout";
  return access(layout.c_str(), F_OK) == 0 ? layout : "";
}

std::set<Hash> ImageStore::list() const {
  std::set<Hash> out;
  std::error_code absent;
  for (const auto& each : std::filesystem::directory_iterator(folder_, absent)) {
    if (const auto id = Hash::from(from_hex(each.path().filename().string()).value_or(""))) out.insert(*id);
  }
  return out;
}

Result<void> ImageStore::move_out(const Hash& id, const std::string& folder) const {
  if (rename(folder_of(id).c_str(), (folder + "/" + to_hex(id.view())).c_str()) != 0)
    return system_failure("remove " + folder_of(id));
  return sync_folder_of(folder_of(id));
}

Result<UnpackedImage> ImageStore::get(const Hash& id) const {
  HF_TRY(const std::string text, read_file(folder_of(id) + "/config.json"));
  if (sha256(text) != id) {
    return fail(Code::corrupt, "workload.image.damaged", folder_of(id),
                "the unpacked image is damaged; delete this folder, and pass the image again with --image");
  }
  HF_TRY(ImageConfig config, ImageConfig::parse(text));
  return UnpackedImage{folder_of(id) + "/rootfs", std::move(config)};
}

}  // namespace holdfast::workload
