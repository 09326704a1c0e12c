#include "escrow/copy.h"

#include <fcntl.h>

#include <algorithm>
#include <fstream>

#include "base/file.h"

namespace holdfast::escrow {
namespace {

namespace fs = std::filesystem;

/// A larger unit has its own file, so that later fetches do not write it again.
constexpr std::size_t kPackedBytesMax = 64U << 10, kBufferBytes = 1U << 20;
constexpr std::string_view kBackupPrefix = "backup-", kKeyChangeFolder = "next-key";

fs::path backup_path(const fs::path& folder, const Manifest& manifest) {
  return folder / (std::string(kBackupPrefix) + std::to_string(manifest.entry));
}

fs::path large_name(const Digest& id) {
  const std::string name = to_hex(id.view());
  return fs::path("large") / name.substr(0, 2) / name;
}

std::vector<fs::path> paths_in(const fs::path& folder) {
  std::vector<fs::path> out;
  std::error_code failed;
  for (fs::directory_iterator it(folder, failed), end; !failed && it != end; it.increment(failed)) out.push_back(*it);
  return out;
}

Result<void> require_done(const std::error_code& failed, const fs::path& path) {
  if (!failed) return {};
  return fail(Code::unavailable, "file.io", path, "cannot change this file or folder: " + failed.message());
}

/// Deletes all other backups, also unfinished ones, because each has a set of keys.
Result<void> keep_only_backup(const fs::path& folder, const fs::path& kept) {
  for (const fs::path& path : paths_in(folder)) {
    std::error_code failed;
    if (path != kept && path.filename().string().starts_with(kBackupPrefix)) fs::remove(path, failed);
    HF_CHECK(require_done(failed, path));
  }
  return sync_folder_of(folder / kManifestFile);
}

Result<void> read_frames(const fs::path& path, const FrameVisitor& visit) {
  std::ifstream file(path, std::ios::binary);
  FrameParser parser(visit, true);
  for (Bytes piece(kBufferBytes, '\0'); file.read(piece.data(), std::ssize(piece)) || file.gcount() > 0;) {
    auto taken = parser.take({piece.data(), static_cast<std::size_t>(file.gcount())});
    if (!taken && taken.error().where.empty()) taken.error().where = path;
    HF_CHECK(taken);
  }
  return file.eof() && parser.is_between_frames() ? Result<void>() : damaged(path);
}

fs::path key_change_path(const fs::path& folder, std::uint64_t key_id) {
  return folder / kKeyChangeFolder / std::to_string(key_id);
}

/// Nothing if the unit is damaged or missing. The frame points into `bytes`.
std::optional<Frame> read_large(const fs::path& folder, const Digest& id, Bytes& bytes) {
  bytes = read_file(folder / large_name(id), kFrameBytesMax).value_or("");
  const auto frame = parse_frame(bytes);
  return frame && frame->id == id && frame->kind == Frame::Kind::unit ? std::optional(*frame) : std::nullopt;
}

}  // namespace

Result<Descriptor> lock_copy(const fs::path& folder) {
  std::error_code failed;
  if (fs::create_directories(folder, failed)) fs::permissions(folder, fs::perms::owner_all, failed);
  HF_CHECK(require_done(failed, folder));
  const fs::path path = folder / "escrow.lock";
  const auto is_foreign = [](const fs::path& each) { return each.filename() != "lost+found"; };
  if (!fs::exists(path, failed) && std::ranges::any_of(paths_in(folder), is_foreign)) {
    return fail(Code::invalid, "escrow.folder.other", folder,
                "this folder is neither empty nor an escrow copy; choose another one");
  }
  Descriptor lock(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock) HF_CHECK(require_done({errno, std::generic_category()}, path));
  if (lock_exclusively(lock.get(), IfLocked::fail)) return lock;
  return fail(Code::unavailable, "escrow.folder.busy", folder, "another fetch is writing this copy; wait for it");
}

Result<void> read_backup(const fs::path& folder, const Manifest& manifest, const FrameVisitor& visit,
                         const std::function<Result<void>(const std::string& path)>& on_damage) {
  Sha256 ids;
  HF_CHECK(read_frames(backup_path(folder, manifest), [&](const Frame& frame) -> Result<void> {
    ids.add(frame.id.view());
    if (frame.is_damaged) return on_damage(backup_path(folder, manifest));
    if (frame.kind != Frame::Kind::reference) return visit(frame);
    Bytes bytes;
    const auto large = read_large(folder, frame.id, bytes);
    return large ? visit(*large) : on_damage(folder / large_name(frame.id));
  }));
  return ids.finish() == manifest.digest ? Result<void>() : damaged(backup_path(folder, manifest));
}

Result<fs::path> begin_key_change(const fs::path& folder, std::uint64_t key_id) {
  fs::path next = key_change_path(folder, key_id);
  std::error_code failed;
  fs::create_directories(next, failed);
  if (!failed && fs::exists(folder / kMirrorFolder, failed))
    fs::copy(folder / kMirrorFolder, next / kMirrorFolder, fs::copy_options::recursive, failed);
  HF_CHECK(require_done(failed, next));
  const Descriptor disk(::open(next.c_str(), O_RDONLY | O_CLOEXEC));
  if (::syncfs(disk.get()) != 0) HF_CHECK(require_done({errno, std::generic_category()}, next));
  return next;
}

bool has_key_change(const fs::path& folder, std::uint64_t key_id) {
  return !paths_in(key_change_path(folder, key_id)).empty();
}

Result<void> finish_key_change(const fs::path& folder, std::uint64_t key_id) {
  std::error_code failed;
  for (const fs::path& part : paths_in(key_change_path(folder, key_id))) {
    const fs::path place = folder / part.filename();
    fs::remove_all(place, failed);
    if (!failed) fs::rename(part, place, failed);
    HF_CHECK(require_done(failed, place));
    HF_CHECK(sync_folder_of(place));
  }
  fs::remove_all(folder / kKeyChangeFolder, failed);
  return require_done(failed, folder / kKeyChangeFolder);
}

Result<Bytes> CopyUpdate::begin(const std::optional<Manifest>& present) {
  Bytes ids;
  if (present) {
    const fs::path path = backup_path(folder_, *present);
    HF_CHECK(keep_only_backup(folder_, path));
    present_ = Descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    std::uint64_t offset = 0;
    static_cast<void>(read_frames(path, [&](const Frame& frame) {
                        if (frame.kind == Frame::Kind::unit && !frame.is_damaged)
                          packed_.push_back({frame.id, offset, frame.encoded.size()});
                        if (frame.kind == Frame::Kind::reference) synced_.insert(frame.id);
                        offset += frame.encoded.size();
                        return Result<void>();
                      }).has_value());
    std::ranges::sort(packed_, {}, &Packed::id);
    for (const Packed& each : packed_) ids += each.id.view();
  }
  for (const fs::path& group : paths_in(folder_ / "large")) {
    for (const fs::path& path : paths_in(group)) {
      const auto id = Digest::from(from_hex(path.filename().string()).value_or(""));
      if (Bytes bytes; id && large_.emplace(*id, false).second && read_large(folder_, *id, bytes)) ids += id->view();
      if (std::error_code ignored; !id) fs::remove(path, ignored);
    }
  }
  HF_CHECK(next_.open(kCopyFileMode));
  return ids;
}

Result<void> CopyUpdate::take(const Frame& frame) {
  ids_.add(frame.id.view());
  const bool is_reference = frame.kind == Frame::Kind::reference;
  const bool is_large = frame.kind == Frame::Kind::unit && frame.payload.size() > kPackedBytesMax;
  if (is_large || (is_reference && large_.contains(frame.id))) {
    // A fetch that was killed may have left a unit unsynced. A later fetch would take a repaired one to be on disk.
    const bool is_named = synced_.contains(frame.id);
    if (is_large) HF_CHECK(large_files_.write(large_name(frame.id), frame.encoded, kCopyFileMode));
    if (is_large && is_named) HF_CHECK(large_files_.sync());
    if (!is_large && !is_named) HF_CHECK(large_files_.add(large_name(frame.id)));
    large_[frame.id] = true;
    put_frame(unwritten_, {Frame::Kind::reference, frame.id});
  } else if (is_reference) {
    const auto found = std::ranges::lower_bound(packed_, frame.id, {}, &Packed::id);
    if (found == packed_.end() || found->id != frame.id) return damaged(folder_);
    const std::size_t start = unwritten_.size();
    unwritten_.resize(start + found->size);
    const auto read = ::pread(present_.get(), &unwritten_[start], found->size, static_cast<off_t>(found->offset));
    if (std::cmp_not_equal(read, found->size)) return damaged(folder_);
  } else {
    unwritten_ += frame.encoded;
  }
  return unwritten_.size() < kBufferBytes ? Result<void>() : next_.write(std::exchange(unwritten_, {}));
}

Result<void> CopyUpdate::commit(const Manifest& manifest, std::string_view signed_text) {
  if (ids_.finish() != manifest.digest) return damaged(folder_);
  HF_CHECK(large_files_.sync());
  HF_CHECK(next_.write(unwritten_));
  HF_CHECK(next_.commit());
  const fs::path path = backup_path(folder_, manifest);
  std::error_code failed;
  fs::rename(folder_ / "backup-next", path, failed);
  HF_CHECK(require_done(failed, path));
  HF_CHECK(sync_folder_of(path));
  HF_CHECK(write_file(folder_ / kManifestFile, signed_text, kCopyFileMode));
  HF_CHECK(keep_only_backup(folder_, path));
  for (const auto& [id, is_needed] : large_) {
    if (!is_needed) fs::remove(folder_ / large_name(id), failed);
    HF_CHECK(require_done(failed, folder_));
  }
  return {};
}

}  // namespace holdfast::escrow
