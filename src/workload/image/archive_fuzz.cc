#include <algorithm>
#include <filesystem>
#include <fstream>

#include "base/hash.h"
#include "workload/image/archive.h"
#include "workload/image/stop_signal.h"

namespace holdfast::workload {
namespace {

constexpr std::uint64_t kUnpackedBytesMax = 1U << 20;

void put_file(const std::string& path, ByteView content) {
  std::ofstream file(path, std::ios::binary);
  HF_ASSERT(file.write(content.data(), static_cast<std::streamsize>(content.size())).flush().good());
}

/// Takes the text up to the next NUL, and replaces "$0", "$1" and so on with the digests of earlier blobs.
std::string take_document(ByteView& rest, const std::vector<std::string>& digests) {
  std::string text(rest.substr(0, rest.find('\0')));
  rest.remove_prefix(std::min(rest.size(), text.size() + 1));
  for (std::size_t i = 0; i < digests.size(); ++i) {
    const std::string mark = "$" + std::to_string(i);
    for (std::size_t at = text.find(mark); at != std::string::npos; at = text.find(mark, at)) {
      text.replace(at, mark.size(), digests[i]);
    }
  }
  return text;
}

/// The input has five parts, separated by NUL: three blobs (a configuration, a manifest and a nested index), the top
/// document, and a layer. "$0" stands for the layer's digest and "$1" to "$3" for the blobs', so that a mutated
/// document still matches its digest. The layer is also stored as "layer", where it may be compressed.
void write_layout(const std::string& root, ByteView input) {
  const std::string blobs = root + "/blobs/sha256/";
  HF_ASSERT(make_folder(blobs).has_value());
  std::vector<std::string> digests;
  const auto put_blob = [&](ByteView content) {
    digests.push_back(to_hex(sha256(content).view()));
    put_file(blobs + digests.back(), content);
  };
  ByteView layer = input;
  for (int i = 0; i < 4; ++i) take_document(layer, {});
  put_blob(layer);
  put_file(root + "/layer", layer);
  for (int i = 0; i < 3; ++i) put_blob(take_document(input, digests));
  const std::string top = take_document(input, digests);
  put_file(root + (top.starts_with('[') ? "/manifest.json" : "/index.json"), top);
}

/// The archive is opened as a folder. A tar file would be extracted by the system's tar, and then read the same way.
void check_input(ByteView input) {
  const auto folder = TemporaryFolder::create(std::filesystem::temp_directory_path().string());
  HF_ASSERT(folder.has_value());
  const std::string root = std::filesystem::canonical(folder->path()).string();
  write_layout(root, input);
  const auto archive = ImageArchive::open(root, root, kUnpackedBytesMax);
  if (!archive) return;
  HF_ASSERT(!archive->images().empty());
  static_cast<void>(archive->choose(std::nullopt));
  for (const Image& image : archive->images()) {
    HF_ASSERT(image.id == sha256(image.config_json) && archive->choose(image.id).has_value());
    HF_ASSERT(image.layer_files.size() == image.config.layer_digests.size());
    for (const std::string& file : image.layer_files) HF_ASSERT(file.starts_with(root + "/"));
    for (const std::string& volume : image.config.volumes) HF_ASSERT(volume.starts_with('/'));
    static_cast<void>(parse_stop_signal(image.config.stop_signal, "app"));
    static_cast<void>(archive->verify_layers(image, root));
  }
}

}  // namespace
}  // namespace holdfast::workload

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  holdfast::workload::check_input({reinterpret_cast<const char*>(data), size});
  return 0;
}
