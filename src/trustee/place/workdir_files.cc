#include "trustee/place/workdir_files.h"

#include <algorithm>
#include <filesystem>

#include "base/file.h"
#include "base/key_kind.h"
#include "base/process.h"
#include "trustee/place/format.h"

namespace holdfast::place {
namespace {

namespace fs = std::filesystem;
using FileKind = WorkdirFile::Kind;

constexpr std::size_t kFileBytesMax = 1U << 20, kWorkdirBytesMax = 64U << 20;
constexpr std::array<std::string_view, 7> kUnneeded{"signing",    "backups",     "invitations",   "uploads",
                                                    "ready.json", kAccessFolder, kRestoringFolder};

bool is_unneeded(const std::string& name, const fs::path& path) {
  std::error_code unknown;
  return std::ranges::contains(kUnneeded, name) || name == "data" || name.starts_with("data.") ||
         fs::exists(path / "keys/CURRENT", unknown) || fs::exists(path / "records/CURRENT", unknown);
}

WorkdirFile read_workdir_file(const fs::directory_entry& entry, const std::string& name, bool is_server_key) {
  std::error_code unknown;
  const auto mode = static_cast<unsigned>(entry.status(unknown).permissions() & fs::perms::all);
  if (entry.is_symlink(unknown) && !is_server_key) return {FileKind::link, name, 0, fs::read_symlink(entry, unknown)};
  if (entry.is_directory(unknown)) {
    if (::access(entry.path().c_str(), R_OK | X_OK) == 0) return {FileKind::folder, name, mode};
    return {FileKind::left_out, name, 0, "the server cannot read it"};
  }
  // The key for the gateway's uploads has the form of a signing key, but signs nothing.
  if (!is_server_key && name != "clients/gateway.uploads.key" && holds_key_kind(entry.path(), KeyKind::signing_key))
    return {FileKind::left_out, name, 0, "it is a signing key"};
  auto content = read_file(entry.path(), kFileBytesMax);
  if (!content) return {FileKind::left_out, name, 0, content.error().what};
  return {FileKind::file, name, mode, *std::move(content)};
}

Result<void> unpack_file(const WorkdirFile& file, const fs::path& path) {
  std::error_code failed;
  switch (file.kind) {
    case FileKind::folder:
      return workload::make_folder(path, file.mode | 0700U);
    case FileKind::file:
      if (!fs::exists(fs::symlink_status(path, failed))) return write_file(path, file.content, file.mode);
      if (read_file(path) == file.content) return {};
      break;
    case FileKind::link:
      fs::create_symlink(file.content, path, failed);
      if (fs::read_symlink(path, failed) == file.content) return {};
      break;
    case FileKind::left_out:
      return {};
  }
  return fail(Code::conflict, "restore.file.exists", path,
              "the backup has another file of this name; move this one away");
}

}  // namespace

Result<Bytes> pack_workdir(const std::string& workdir, std::span<const std::string> keys) {
  std::vector<fs::path> missing(keys.begin(), keys.end());
  Bytes out;
  std::error_code failed;
  for (fs::recursive_directory_iterator it(workdir, failed), end; !failed && it != end; it.increment(failed)) {
    const std::string name = it->path().lexically_relative(workdir);
    const bool is_needed = !is_unneeded(name, it->path());
    const bool is_key = std::ranges::contains(missing, it->path());
    const WorkdirFile file = is_needed ? read_workdir_file(*it, name, is_key) : WorkdirFile{FileKind::left_out, name};
    if (file.kind != FileKind::folder) it.disable_recursion_pending();
    if (!is_needed) continue;
    if (file.kind == FileKind::file) std::erase(missing, it->path());
    out += static_cast<char>(file.kind);
    put_sized(out, name);
    put_varint(out, file.mode);
    put_sized(out, file.content);
    if (out.size() <= kWorkdirBytesMax) continue;
    return fail(Code::invalid, "backup.place.large", it->path(),
                "the working directory has over 64 MiB besides its store; move what Holdfast does not need elsewhere");
  }
  if (failed) return fail(Code::unavailable, "file.io", workdir, "cannot read this folder: " + failed.message());
  if (missing.empty()) return out;
  return fail(Code::invalid, "backup.place.outside", missing.front(),
              "a restore needs this file, but only the working directory is backed up; move it to 'keys' there");
}

Result<std::vector<WorkdirFile>> decode_workdir(ByteView packed) {
  std::vector<WorkdirFile> out;
  for (ByteReader in(packed); !in.done();) {
    out.push_back({static_cast<FileKind>(in.u8()), std::string(in.sized()), static_cast<unsigned>(in.varint() & 0777U),
                   Bytes(in.sized())});
    const fs::path name = out.back().name;
    if (!in.ok() || out.back().kind > FileKind::left_out || !name.has_filename() || name.is_absolute() ||
        std::ranges::contains(name, "..") || out.back().name.contains('\0'))
      return damaged("");
  }
  return out;
}

Result<void> unpack_workdir(std::vector<WorkdirFile> files, const std::string& workdir) {
  // Links follow the files, so that no file of the backup is written through one.
  std::ranges::stable_sort(files, {},
                           [](const WorkdirFile& each) { return std::pair(each.name == "holdfast.yaml", each.kind); });
  for (const WorkdirFile& file : files) {
    const auto is_below = [&](const WorkdirFile& link) {
      return link.kind == FileKind::link && file.name.starts_with(link.name + "/");
    };
    if (file.kind == FileKind::link && std::ranges::any_of(files, is_below)) return damaged("");
    HF_CHECK(unpack_file(file, fs::path(workdir) / file.name));
  }
  return {};
}

}  // namespace holdfast::place
