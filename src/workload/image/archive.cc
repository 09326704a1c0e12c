#include "workload/image/archive.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>

#include "base/file.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

constexpr std::size_t kJsonBytesMax = 4U << 20, kLayersMax = 256, kManifestsMax = 256;

void append_strings(const json::array& list, std::vector<std::string>& out) {
  for (const json::value& each : list) out.push_back(json_string(each));
}

Result<json::value> parse_image_json(const std::string& text) {
  boost::system::error_code error;
  json::value out = json::parse(text, error);
  if (error) return damaged_image("a manifest or configuration is not valid JSON");
  return out;
}

/// True if the descriptor has one of these media types, in the OCI's or Docker's spelling, or states none.
bool has_media_type(const json::value& descriptor, std::initializer_list<std::string_view> types) {
  const std::string stated = json_string(descriptor, "mediaType");
  return stated.empty() || std::ranges::count(types, stated) > 0;
}

bool is_index_or_manifest(const json::value& descriptor) {
  return has_media_type(descriptor,
                        {"application/vnd.oci.image.index.v1+json", "application/vnd.oci.image.manifest.v1+json",
                         "application/vnd.docker.distribution.manifest.list.v2+json",
                         "application/vnd.docker.distribution.manifest.v2+json"});
}

/// An artifact, such as an SBOM or a signature, has another type of configuration (manifest.md, "Guidelines for
/// Artifact Usage"). Those of cosign and BuildKit have an image's, but layers that are not file systems.
bool is_image_manifest(const json::value& manifest) {
  const auto is_file_system = [](const json::value& layer) {
    const std::string type = json_string(layer, "mediaType");
    return type.empty() || type.find(".tar") != std::string::npos;
  };
  return has_media_type(json_member(manifest, "config"), {"application/vnd.oci.image.config.v1+json",
                                                          "application/vnd.docker.container.image.v1+json"}) &&
         std::ranges::all_of(json_items(manifest, "layers"), is_file_system);
}

/// The OCI's annotation often has only a tag, which names no image.
std::vector<std::string> annotated_names(const json::value& descriptor) {
  for (const char* key : {"io.containerd.image.name", "org.opencontainers.image.ref.name"}) {
    const std::string name = json_string(json_member(descriptor, "annotations"), key);
    if (name.find(':') != std::string::npos) return {name};
  }
  return {};
}

/// Finds the images in an extracted archive.
class LayoutReader {
 public:
  explicit LayoutReader(fs::path root) : root_(std::move(root)) {}

  Result<std::vector<Image>> read() {
    std::error_code unknown;
    if (fs::exists(root_ / "manifest.json", unknown)) {
      HF_CHECK(read_docker_manifest());
    } else if (fs::exists(root_ / "index.json", unknown)) {
      HF_TRY(const std::string index, read_member("index.json"));
      HF_CHECK(read_oci_document(index, 0));
    }
    if (!images_.empty()) return std::move(images_);
    if (foreign_error_) return std::unexpected<Error>(*foreign_error_);
    return fail(
        Code::invalid, "workload.image.format", "",
        "no image found; expected an OCI layout, or what 'docker save' or 'podman save' writes ('docker export' "
        "writes a file system, not an image)");
  }

 private:
  /// `docker save` links identical layers, so links are followed, but never out of the archive.
  Result<std::string> locate(const std::string& name) const {
    std::error_code failed;
    const fs::path path = fs::canonical(root_ / name, failed);
    if (failed || !path.string().starts_with(root_.string() + "/") || !fs::is_regular_file(path, failed)) {
      return damaged_image("'" + to_plain(name.substr(0, 100)) + "' is missing, or is not a file of the archive");
    }
    return path.string();
  }

  Result<std::string> read_member(const std::string& name) const {
    HF_TRY(const std::string path, locate(name));
    return read_file(path, kJsonBytesMax);
  }

  static std::string blob_name(const json::value& descriptor) {
    std::string digest = json_string(descriptor, "digest");
    std::ranges::replace(digest, ':', '/');
    return "blobs/" + digest;
  }

  /// Both formats name a blob by its digest, so a file with such a name is checked against it.
  Result<std::string> read_blob(const std::string& name) const {
    HF_TRY(std::string text, read_member(name));
    const auto stated = sealed::parse_image_digest("sha256:" + fs::path(name).stem().string());
    if (stated && *stated != sha256(text))
      return damaged_image("a manifest or configuration does not match its digest");
    return text;
  }

  Result<void> add_image(const std::string& config_name, const std::vector<std::string>& layer_names) {
    Image image;
    image.names = names_;
    HF_TRY(image.config_json, read_blob(config_name));
    HF_TRY(image.config, ImageConfig::parse(image.config_json));
    image.id = sha256(image.config_json);
    if (layer_names.size() != image.config.layer_digests.size()) {
      return damaged_image("its manifest and its configuration list different numbers of layers");
    }
    for (const std::string& name : layer_names) {
      HF_TRY(image.layer_files.emplace_back(), locate(name));
    }
    if (std::ranges::count(images_, image.id, &Image::id) == 0) images_.push_back(std::move(image));
    return {};
  }

  Result<void> read_docker_manifest() {
    HF_TRY(const std::string text, read_member("manifest.json"));
    HF_TRY(const json::value manifest, parse_image_json(text));
    if (!manifest.is_array()) return {};
    for (const json::value& each : manifest.get_array()) {
      HF_CHECK(count_manifest());
      std::vector<std::string> layers;
      append_strings(json_items(each, "Layers"), layers);
      names_.clear();
      append_strings(json_items(each, "RepoTags"), names_);
      HF_CHECK(add_image(json_string(each, "Config"), layers));
    }
    return {};
  }

  /// An index or an image manifest (OCI image-spec, image-index.md and manifest.md).
  Result<void> read_oci_document(const std::string& text, int depth) {
    HF_TRY(const json::value document, parse_image_json(text));
    if (const json::value& config = json_member(document, "config"); config.is_object()) {
      if (!is_image_manifest(document)) return {};
      std::vector<std::string> layers;
      for (const json::value& layer : json_items(document, "layers")) layers.push_back(blob_name(layer));
      return add_image(blob_name(config), layers);
    }
    for (const json::value& each : json_items(document, "manifests")) {
      HF_CHECK(count_manifest());
      if (depth == 0) names_ = annotated_names(each);
      HF_CHECK(read_listed(each, depth));
    }
    return {};
  }

  /// An index may list unknown media types (image-index.md), attestations with the platform "unknown", and platforms
  /// or artifacts whose files were not saved.
  Result<void> read_listed(const json::value& descriptor, int depth) {
    const json::value& platform = json_member(descriptor, "platform");
    const bool may_be_absent = depth > 0 || json_member(descriptor, "artifactType").is_string();
    if (!is_index_or_manifest(descriptor) || (may_be_absent && !locate(blob_name(descriptor))) ||
        (platform.is_object() && json_string(platform, "os") != "linux")) {
      return {};
    }
    const Result<std::string> nested = read_blob(blob_name(descriptor));
    Result<void> read = nested ? read_oci_document(*nested, depth + 1) : std::unexpected<Error>(nested.error());
    const bool is_foreign = platform.is_object() && json_string(platform, "architecture") != host_architecture();
    if (read || !is_foreign) return read;
    foreign_error_ = read.error();
    return {};
  }

  Result<void> count_manifest() {
    if (++manifests_ <= kManifestsMax) return {};
    return fail(Code::invalid, "workload.image.large", "",
                "the archive has more than 256 manifests; save fewer images");
  }

  fs::path root_;
  std::vector<Image> images_;
  std::vector<std::string> names_;  ///< of the entry that is being read
  std::size_t manifests_ = 0;
  std::optional<Error> foreign_error_;  ///< of an image for another architecture; it matters only if there is no other
};

}  // namespace

std::string_view host_architecture() {
#if defined(__aarch64__)
  return "arm64";
#else
  return "amd64";
#endif
}

Result<ImageConfig> ImageConfig::parse(const std::string& text) {
  HF_TRY(const json::value document, parse_image_json(text));
  const json::value& run = json_member(document, "config");
  ImageConfig out;
  append_strings(json_items(run, "Entrypoint"), out.command);
  if (out.command.size() == 1 && out.command[0].empty()) out.command.clear();  // This resets a base image's.
  append_strings(json_items(run, "Cmd"), out.command);
  if (const json::object* volumes = json_member(run, "Volumes").if_object()) {
    for (const auto& volume : *volumes) {
      std::string path = (fs::path("/") / std::string(volume.key())).lexically_normal();
      if (path.size() > 1 && path.ends_with('/')) path.pop_back();
      out.volumes.push_back(std::move(path));
    }
  }
  append_strings(json_items(run, "Env"), out.environment);
  for (const auto& label : json_object(run, "Labels")) out.labels[label.key()] = json_string(label.value());
  out.user = json_string(run, "User");
  out.workdir = json_string(run, "WorkingDir");
  out.stop_signal = json_string(run, "StopSignal");
  out.os = json_string(document, "os");
  out.architecture = json_string(document, "architecture");
  for (const json::value& each : json_items(json_member(document, "rootfs"), "diff_ids")) {
    const auto digest = sealed::parse_image_digest(json_string(each));
    if (!digest) return damaged_image("a layer's digest is not SHA-256");
    out.layer_digests.push_back(*digest);
  }
  if (out.layer_digests.empty() || out.layer_digests.size() > kLayersMax) {
    return damaged_image("its configuration must list 1 to 256 layers");
  }
  return out;
}

std::unexpected<Error> ImageArchive::error_here(Error error) const {
  error.where = path_;
  return std::unexpected<Error>(std::move(error));
}

Result<ImageArchive> ImageArchive::open(const std::string& path, const std::string& scratch, std::uint64_t bytes_max) {
  ImageArchive out(path, bytes_max);
  if (const Result<void> loaded = out.load(scratch); !loaded) return out.error_here(loaded.error());
  return out;
}

Result<void> ImageArchive::load(const std::string& scratch) {
  std::error_code failed;
  if (!fs::exists(path_, failed)) {
    return fail(Code::not_found, "file.missing", "",
                "there is no such file or folder. Holdfast does not pull from registries; write the image to a file "
                "with 'docker save -o FILE IMAGE'");
  }
  std::string root = path_;
  if (!fs::is_directory(path_, failed)) {
    SizeBudget budget{bytes_max_};
    HF_CHECK(SizeBudget{bytes_max_}.take(fs::is_regular_file(path_, failed) ? fs::file_size(path_, failed) : 0));
    HF_TRY(const std::string tar, find_program("tar", "tar"));
    HF_TRY(TemporaryFolder folder, TemporaryFolder::create(scratch));
    root = folder.path();
    extracted_ = std::move(folder);
    const Result<void> done = run_command(
        {{tar, "-x", "-f", "-", "--no-same-owner", "--no-same-permissions", "--no-overwrite-dir", "-C", root}},
        [&](const ByteSink& sink) { return read_decompressed(path_, budget, sink); });
    if (!done && done.error().code == Code::unavailable && done.error().where == tar) {
      return damaged_image("this is not a complete tar file, or it cannot be extracted (tar: " + done.error().what +
                           ")");
    }
    HF_CHECK(done);
  }
  HF_TRY(images_, LayoutReader(fs::canonical(root, failed)).read());
  return {};
}

Result<const Image*> ImageArchive::choose(const std::optional<Hash>& id) const {
  std::vector<const Image*> fitting;
  std::vector<std::string> ids;
  for (const Image& image : images_) {
    ids.push_back(sealed::image_digest_text(image.id));
    const bool fits = id ? image.id == *id : images_.size() == 1 || image.config.architecture == host_architecture();
    if (fits) fitting.push_back(&image);
  }
  if (fitting.size() == 1) return fitting.front();
  if (id) {
    return fail(
        Code::invalid, "workload.image.digest", path_,
        fmt::format("expected the image {}, but found {}. The digest is the image ID, which is the digest of the "
                    "image's configuration and not of its manifest",
                    sealed::image_digest_text(*id), fmt::join(ids, ", ")));
  }
  return fail(
      Code::invalid, "workload.image.ambiguous", path_,
      fmt::format("the archive has several images; save only one, or choose it with 'digest' in a workload file: {}",
                  fmt::join(ids, ", ")));
}

Result<std::vector<std::uint64_t>> ImageArchive::verify_layers(const Image& image, const std::string& folder) const {
  std::vector<std::uint64_t> sizes(image.layer_files.size());
  SizeBudget budget{bytes_max_};
  for (std::size_t i = 0; i < image.layer_files.size(); ++i) {
    const Hash& expected = image.config.layer_digests[i];
    const std::string copy_path = folder.empty() ? "/dev/null" : folder + "/" + to_hex(expected.view());
    const Descriptor copy(::open(copy_path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    if (!copy) return system_failure("create " + copy_path);
    Sha256 digest;
    Result<void> read = read_decompressed(image.layer_files[i], budget, [&](ByteView bytes) {
      digest.add(bytes);
      sizes[i] += bytes.size();
      return write_all(copy.get(), bytes);
    });
    if (read && digest.finish() != expected)
      read = damaged_image(fmt::format("layer {} does not match its digest", i + 1));
    if (!read) return error_here(read.error());
  }
  return sizes;
}

}  // namespace holdfast::workload
