#include "workload/client/own_image.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <link.h>
#include <sys/auxv.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <filesystem>
#include <map>
#include <set>

#include "base/file.h"
#include "base/hash.h"
#include "importer/mysql/plugins.h"
#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kOwnFileBytesMax = std::size_t{4} << 30;
constexpr const char* kOwnVersionLabel = "org.opencontainers.image.version";
constexpr const char* kAuthoritiesFile = "/etc/ssl/certs/ca-certificates.crt";

/// This machine's files, by their paths in the image. Several files are concatenated.
using OwnFiles = std::map<std::filesystem::path, std::set<std::string>>;

OwnFiles list_own_files() {
  namespace fs = std::filesystem;
  OwnFiles out;
  out["/usr/bin/holdfast"].insert("/proc/self/exe");
  const auto add_library = [](dl_phdr_info* library, std::size_t, void* files) {
    const fs::path path = library->dlpi_name;
    // The program names its loader by a full path.
    const fs::path inside = library->dlpi_addr == getauxval(AT_BASE) ? path : "/usr/lib" / path.filename();
    if (path.has_parent_path()) (*static_cast<OwnFiles*>(files))[inside] = {path.string()};
    return 0;
  };
  dl_iterate_phdr(add_library, &out);
  std::error_code absent;
  for (const auto& each : fs::directory_iterator(importer::mysql::find_plugin_folder(), absent))
    out[fs::path("/usr/lib") / importer::mysql::kPluginFolder / each.path().filename()].insert(each.path());
  for (fs::recursive_directory_iterator it("/usr/share/zoneinfo", absent), end; it != end; it.increment(absent)) {
    const std::string name = it->path().filename();
    if (name == "right" || name == "posix") it.disable_recursion_pending();
    if (name != "localtime" && it->is_regular_file(absent)) out[it->path()].insert(it->path());
  }
  // The machine's own bundle may have private authorities, so it is only the fallback.
  for (const auto& each : fs::directory_iterator("/usr/share/ca-certificates/mozilla", absent))
    out[kAuthoritiesFile].insert(each.path());
  if (!out.contains(kAuthoritiesFile) && fs::exists(kAuthoritiesFile, absent))
    out[kAuthoritiesFile].insert(kAuthoritiesFile);
  return out;
}

Result<void> add_to_own_layer(::archive* tar, const std::filesystem::path& path, mode_t type, ByteView content) {
  const std::unique_ptr<archive_entry, void (*)(archive_entry*)> entry(archive_entry_new(), archive_entry_free);
  archive_entry_copy_pathname(entry.get(), path.relative_path().c_str());
  archive_entry_set_mode(entry.get(), type | 0755U);
  archive_entry_set_size(entry.get(), std::ssize(content));
  if (archive_write_header(tar, entry.get()) == ARCHIVE_OK &&
      (content.empty() || archive_write_data(tar, content.data(), content.size()) == std::ssize(content)))
    return {};
  return system_failure("write the mirror's image");
}

Result<void> write_own_layer(ByteSink sink) {
  // After a failed write, archive_write_free() alone keeps the output buffer.
  const std::unique_ptr<::archive, int (*)(::archive*)> tar(archive_write_new(), [](::archive* writer) {
    archive_write_close(writer);
    return archive_write_free(writer);
  });
  const auto pass = [](::archive*, void* to, const void* data, std::size_t size) -> la_ssize_t {
    const ByteView bytes(static_cast<const char*>(data), size);
    return (*static_cast<ByteSink*>(to))(bytes) ? std::ssize(bytes) : -1;
  };
  archive_write_set_format_gnutar(tar.get());
  archive_write_set_bytes_per_block(tar.get(), 0);
  archive_write_open(tar.get(), &sink, nullptr, pass, nullptr);
  const OwnFiles files = list_own_files();
  std::set<std::filesystem::path> folders{"/etc"};
  for (const auto& each : files) {
    for (auto above = each.first.parent_path(); above.has_filename(); above = above.parent_path())
      folders.insert(above);
  }
  for (const auto& folder : folders) HF_CHECK(add_to_own_layer(tar.get(), folder, S_IFDIR, ""));
  for (const auto& [path, sources] : files) {
    std::string content;
    for (const std::string& source : sources) {
      HF_TRY(const std::string part, read_file(source, kOwnFileBytesMax));
      content.append(content.empty() ? "" : "\n").append(part);
    }
    HF_CHECK(add_to_own_layer(tar.get(), path, S_IFREG, content));
  }
  HF_CHECK(add_to_own_layer(tar.get(), "/etc/passwd", S_IFREG, "root:x:0:0::/:/usr/sbin/nologin\n"));
  if (archive_write_close(tar.get()) == ARCHIVE_OK) return {};
  return system_failure("write the mirror's image");
}

std::string own_image_config(const Hash& layer) {
  boost::json::object run, rootfs;
  run["Env"] = boost::json::array{"PATH=/usr/bin", "LD_LIBRARY_PATH=/usr/lib"};
  run["Labels"].emplace_object()[kOwnVersionLabel] = HOLDFAST_VERSION;
  rootfs["type"] = "layers";
  rootfs["diff_ids"].emplace_array().emplace_back(sealed::image_digest_text(layer));
  return boost::json::serialize(boost::json::object{
      {"os", "linux"}, {"architecture", std::string(host_architecture())}, {"config", run}, {"rootfs", rootfs}});
}

Result<void> write_own_layout(const std::string& layout) {
  const std::string blobs = layout + "/blobs/sha256/", unnamed = blobs + "layer";
  HF_CHECK(make_folder(blobs, 0755));
  const Descriptor file(open(unnamed.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  if (!file) return system_failure("create " + unnamed);
  Sha256 digest;
  std::uint64_t size = 0;
  HF_CHECK(write_own_layer([&](ByteView bytes) {
    digest.add(bytes);
    size += bytes.size();
    return write_all(file.get(), bytes);
  }));
  const Hash layer = digest.finish();
  if (fsync(file.get()) != 0 || std::rename(unnamed.c_str(), (blobs + to_hex(layer.view())).c_str()) != 0)
    return system_failure("write " + unnamed);
  HF_CHECK(sync_folder_of(blobs + to_hex(layer.view())));
  Image image;
  image.config_json = own_image_config(layer);
  image.id = sha256(image.config_json);
  image.config.layer_digests.push_back(layer);
  HF_CHECK(complete_layout(image, {size}, layout));
  return {};
}

Hash stamp_own_files() {
  Sha256 out;
  for (const auto& [path, sources] : list_own_files()) {
    for (const std::string& source : sources) out.add(source + size_and_time(source));
  }
  return out.finish();
}

}  // namespace

OwnImage own_image() { return {stamp_own_files, write_own_layout}; }

}  // namespace holdfast::workload
