#include "storage/rocksdb/file_monitor.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "base/file.h"
#include "base/retry.h"
#include "storage/local/disk.h"
#include "storage/rocksdb/copy_places.h"
#include "storage/rocksdb/files.h"
#include "storage/rocksdb/format.h"

namespace holdfast::storage {
namespace {

namespace fs = std::filesystem;

bool is_log_file(const std::string& path) { return path.ends_with(".log"); }
bool is_table(const std::string& path) { return path.ends_with(".sst"); }
/// Of a part: every file that is looked for has a dot or a dash in its name.
bool is_folder(const std::string& path) {
  return fs::path(path).filename().string().find_first_of(".-") == std::string::npos;
}

/// Where an open folder is now; nothing when it is nowhere.
std::string place_of(int folder) {
  std::error_code failed;
  const std::string now = fs::read_symlink("/proc/self/fd/" + std::to_string(folder), failed);
  return failed || now.ends_with(" (deleted)") ? std::string() : now;
}

/// As the engine locks it, for this process; the descriptor must stay open. -1: it could not be.
int lock_anew(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  if (file >= 0 && ::fcntl(file, F_SETLK, &lock) == 0) return file;
  if (file >= 0) ::close(file);
  return -1;
}

}  // namespace

FileMonitor::FileMonitor(const Parts& parts, const RocksLog& log, std::function<void(const Notice&)> notice)
    : parts_(parts), log_(log), notice_(std::move(notice)) {
  for (const RocksInstance* part : parts_) {
    // Without its list the store had not opened; one that is gone since is missed by the first look.
    static_cast<void>(lists_.keep(part->path() + "/" + kListFile));
    folders_.push_back(open_folder(part->path()));
    for (const std::string& name : part->live_files()) {
      if (!name.starts_with("/OPTIONS-")) continue;
      if (auto text = read_file(part->path() + name)) options_.emplace(part->path() + name, *std::move(text));
    }
  }
}

FileMonitor::Folder FileMonitor::open_folder(const std::string& path) {
  return {path, ::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)};
}

FileMonitor::~FileMonitor() {
  for (const Folder& folder : folders_) {
    if (folder.open >= 0) ::close(folder.open);
  }
  for (const int lock : locks_) ::close(lock);
}

/// By path. What has no fixed content: the small files, which are written anew, mend_small() sees to.
std::vector<std::string> FileMonitor::expected(std::size_t part) const {
  const std::string& folder = parts_[part]->path();
  std::vector<std::string> out;
  for (const std::string& name : parts_[part]->live_files()) {
    if (name != "/CURRENT") out.push_back(folder + name);
  }
  for (const auto& [name, bytes] : lists_.known(folder + "/" + kListFile)) {
    if (is_log_file(name)) out.push_back(folder + "/" + name);
  }
  return out;
}

std::optional<FileMonitor::Loss> FileMonitor::compare(std::size_t part, const std::string& path,
                                                      std::map<std::string, Seen>& now) const {
  const auto known = seen_.find(path);
  const Seen before = known == seen_.end() ? Seen() : known->second;
  struct stat file {};
  const bool there = ::stat(path.c_str(), &file) == 0;
  if (!there && errno != ENOENT && errno != ENOTDIR) {
    now.emplace(path, before);
    return Loss{Loss::unreadable, part, path, before, std::strerror(errno)};
  }
  const Seen found{id_of(file), file.st_size};
  if (there && known == seen_.end()) {
    now.emplace(path, found);
    return std::nullopt;
  }
  const Loss::How how = !there ? Loss::gone : found.id != before.id ? Loss::replaced : Loss::cut;
  if (how == Loss::cut && found.size >= before.size) {
    now.emplace(path, found);
    return std::nullopt;
  }
  now.emplace(path, before);
  return Loss{how, part, path, before, {}};
}

std::vector<FileMonitor::Loss> FileMonitor::find() {
  std::vector<Loss> out;
  std::map<std::string, Seen> now;
  const auto look_at = [&](std::size_t part, const std::string& path) {
    if (auto loss = compare(part, path, now)) out.push_back(*std::move(loss));
  };
  for (std::size_t i = 0; i < parts_.size(); ++i) {
    const Folder& folder = folders_[i];
    if (!folder.is_there()) {  // nor all that is in it
      out.push_back({id_of(folder.path) ? Loss::replaced : Loss::gone, i, folder.path, {}, place_of(folder.open)});
      const auto beneath = [&](const auto& seen) { return seen.first.starts_with(folder.path + "/"); };
      std::ranges::copy_if(seen_, std::inserter(now, now.end()), beneath);
      continue;
    }
    for (const auto& [name, size] : parts_[i]->table_sizes()) {  // one that was cut before it was ever looked at
      const std::string path = folder.path + name;
      if (seen_.contains(path)) continue;
      if (const auto id = id_of(path)) seen_.emplace(path, Seen{*id, static_cast<off_t>(size)});
    }
    for (const std::string& path : expected(i)) look_at(i, path);
  }
  const auto journals = log_.hold_journals();  // so that none is trimmed meanwhile
  for (const std::string& path : journals.files) look_at(2, path);
  seen_ = std::move(now);
  return out;
}

void FileMonitor::tell_put_back(const std::string& path) {
  ++put_back_;
  if (!notice_) return;
  notice_({"storage.file.back", true,
           path + ": this file of the running store was removed or replaced, and was put back from the server's open "
                  "copy; find out what removes files there"});
}

/// One that was removed with all that was in it; one that lies elsewhere stays there.
void FileMonitor::mend_folders() {
  for (Folder& folder : folders_) {
    std::error_code failed;
    if (folder.is_there() || !place_of(folder.open).empty() || id_of(folder.path)) continue;
    if (!private_directory(folder.path)) continue;
    ::close(folder.open);
    folder = open_folder(folder.path);
    tell_put_back(folder.path);
  }
  const fs::path journals = journals_of(parts_[2]->path());
  std::error_code failed;
  if (folders_[2].is_there() && fs::create_directory(journals, failed)) {
    fs::permissions(journals, fs::perms::owner_all, failed);
    tell_put_back(journals);
  }
}

std::string FileMonitor::manifest_of(std::size_t part) const {
  for (const std::string& name : parts_[part]->live_files()) {
    if (name.starts_with("/MANIFEST-")) return name.substr(1);
  }
  return {};
}

/// Files of which the process knows what belongs into them.
void FileMonitor::mend_small(std::size_t part) {
  const std::string& folder = parts_[part]->path();
  const auto mended = lists_.mend(folder + "/" + kListFile);
  if (mended && *mended) tell_put_back(folder + "/" + kListFile);
  const auto formatted = mend_format(folder);
  if (formatted && *formatted) tell_put_back(folder + "/" + kFormatFile);
  const auto current = current_manifest(folder);
  if (!current || !seen_.contains(folder + "/" + *current)) {
    // Until it names the one in force, as the engine may begin another meanwhile.
    for (std::string manifest = manifest_of(part); !manifest.empty() && current_manifest(folder) != manifest;) {
      if (!write_file(folder + "/CURRENT", manifest + "\n", 0600)) break;
      tell_put_back(folder + "/CURRENT");
      manifest = manifest_of(part);
    }
  }
  // Without this file another process could open the store beside this one.
  std::error_code unknown;
  if (fs::exists(folder + "/LOCK", unknown) || unknown) return;
  if (const int lock = lock_anew(folder + "/LOCK"); lock >= 0) {
    locks_.push_back(lock);
    tell_put_back(folder + "/LOCK");
  }
}

/// Answers whether it is worth another look.
bool FileMonitor::mend(Loss& loss) {
  if (is_folder(loss.path) || loss.how == Loss::unreadable) return false;
  if (loss.seen.id == FileId{}) loss.seen.id = removed_but_open(loss.path).value_or(FileId{});
  if (loss.how != Loss::cut) {
    const auto done = storage::put_back(loss.path, loss.seen.id);
    if (done) {
      const auto now = id_of(loss.path);
      if (now) seen_[loss.path].id = *now;
      tell_put_back(loss.path);
      return true;
    }
    loss.why = is_closed_file(done.error()) ? std::string() : done.error().text();
  }
  if (is_log_file(loss.path)) return do_without(loss);
  const auto options = options_.find(loss.path);
  if (options == options_.end() || !write_file(loss.path, options->second, 0600)) return false;
  seen_.erase(loss.path);  // to be seen anew
  tell_put_back(loss.path);
  return true;
}

/// What a write-ahead log held is in memory too, and once that is in tables nobody needs the log.
bool FileMonitor::do_without(const Loss& loss) {
  if (!parts_[loss.part]->flush()) return false;
  // The engine misses none that it does not write any more, and so never has the list forget one that is gone.
  if (loss.how != Loss::cut && loss.why.empty() && !forget_file(loss.path)) return false;
  seen_.erase(loss.path);
  ++put_back_;
  if (notice_) {
    notice_({"storage.file.back", true,
             loss.path +
                 ": this write-ahead log of the running store was removed, truncated or replaced. Its contents were "
                 "written to tables, so nothing is lost; find out what removes files there"});
  }
  return true;
}

void FileMonitor::finish() {
  look();
  // Damage counts when it is found twice at one place, as somebody may write otherwise.
  read_logs();
  read_logs();
}

void FileMonitor::look() {
  std::vector<Loss> losses;
  mend_folders();
  for (std::size_t i = 0; i < parts_.size(); ++i) {
    if (folders_[i].is_there()) mend_small(i);
  }
  if (!find().empty()) {
    // Once more while the engine deletes none: what it did not need any more it may have taken away in between.
    bool mended = false;
    {
      const std::array<RocksInstance::KeptFiles, 3> kept{parts_[0]->keep_files(), parts_[1]->keep_files(),
                                                         parts_[2]->keep_files()};
      losses = find();
      for (Loss& loss : losses) mended = mend(loss) || mended;
    }
    if (mended) {
      auto left = find();
      for (Loss& loss : left) {
        const auto tried = std::ranges::find(losses, loss.path, &Loss::path);
        if (tried != losses.end() && loss.why.empty()) loss.why = tried->why;
      }
      losses = std::move(left);
    }
  }
  const std::lock_guard lock(mutex_);
  std::erase_if(rotten_, [this](const std::string& table) { return !seen_.contains(table); });
  lost_ = losses.size() + rotten_.size();
  trouble_.reset();
  if (!losses.empty()) trouble_ = error_of(losses.front());
}

Error FileMonitor::error_of(const Loss& loss) {
  const bool is_moved = is_folder(loss.path) && !loss.why.empty();
  if (loss.how == Loss::cut) {
    return {
        Code::unavailable, "storage.file.damaged", loss.path,
        "this file of the running store was truncated, so the next start will fail; do not restart before you have a "
        "copy of the evidence (holdfast log export), then restore the newest backup",
        kRetryNever};
  }
  std::string what =
      loss.how == Loss::unreadable
          ? "it cannot be accessed (" + loss.why + "): give the server's user read access, or repair the disk"
      : is_moved             ? "it was moved to " + loss.why + "; move it back"
      : is_folder(loss.path) ? "it was removed or replaced: put back the original, or restore a backup"
      : loss.why.empty()
          ? "it was removed or replaced, and the server does not have it open: put back the original, or restore a "
            "backup"
          : "it was removed, but the server has it open and will put it back as soon as it can. The last attempt "
            "failed: " + loss.why;
  return {Code::unavailable, "storage.file.gone", loss.path,
          "the running store has lost this path and cannot start without it, so do not restart yet; " + what,
          kRetryNever};
}

void FileMonitor::read_logs() {
  std::vector<std::string> folders;
  for (const RocksInstance* part : parts_) folders.push_back(part->path());
  std::vector<std::string> damaged;
  {
    const auto journals = log_.hold_journals();  // so that none is trimmed meanwhile
    damaged = logs_.damaged(folders, journals.files);
  }
  for (const std::string& path : damaged) {
    const auto part = std::ranges::find(folders, fs::path(path).parent_path().string());
    // What a write-ahead log held is in memory too.
    if (is_log_file(path) && part != folders.end() &&
        parts_[static_cast<std::size_t>(part - folders.begin())]->flush()) {
      if (notice_) {
        notice_({"storage.log.damaged", true,
                 path + ": records of this write-ahead log were damaged while the server was running. Their contents "
                        "were written to tables, so nothing is lost; check the disk"});
      }
    } else {
      note_damage(path);
    }
  }
  const std::lock_guard lock(mutex_);
  lost_ -= std::erase_if(rotten_, [&](const std::string& path) {
    return !is_table(path) && std::ranges::find(damaged, path) == damaged.end();
  });
}

std::vector<std::string> FileMonitor::tables() const {
  std::vector<std::string> out;
  for (const auto& [path, seen] : seen_) {
    if (is_table(path)) out.push_back(path);
  }
  return out;
}

void FileMonitor::note_damage(const std::string& table) {
  const std::lock_guard lock(mutex_);
  if (std::ranges::find(rotten_, table) != rotten_.end()) return;
  rotten_.push_back(table);
  ++lost_;
}

void FileMonitor::note_whole(const std::string& table) {
  const std::lock_guard lock(mutex_);
  lost_ -= std::erase(rotten_, table);
}

Result<void> FileMonitor::health() const {
  if (lost_ == 0) return {};
  const std::lock_guard lock(mutex_);
  if (trouble_) return std::unexpected<Error>(*trouble_);
  if (rotten_.empty()) return {};
  if (!is_table(rotten_.front())) {
    return fail(Code::unavailable, "storage.file.damaged", rotten_.front(),
                "a record in this file of the running store does not match its checksum, so the next start will fail; "
                "do not restart before you have a copy of the evidence (holdfast log export), then restore the newest "
                "backup",
                kRetryNever);
  }
  return fail(Code::unavailable, "storage.file.damaged", rotten_.front(),
              "a block of this table does not match its checksum, so its data is not served; check the disk, and "
              "restore the newest backup that 'holdfast restore' accepts (it verifies every block)",
              kRetryNever);
}

}  // namespace holdfast::storage
