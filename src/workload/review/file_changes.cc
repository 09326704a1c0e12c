#include "workload/review/file_changes.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <memory>
#include <unordered_set>

#include "base/descriptor.h"
#include "base/plain.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kCompareBlockBytes = 128U << 10;

std::size_t hash_of_last_name(std::string_view path) {
  return std::hash<std::string>()(std::filesystem::path(path).lexically_normal().filename().string());
}

/// Only the last name counts, because a member can reach its folder through a link. Returns false if it is unreadable.
bool add_member_names(const std::string& layer, std::unordered_set<std::size_t>& out, std::uint64_t members_max) {
  const std::unique_ptr<archive, int (*)(archive*)> reader(archive_read_new(), archive_read_free);
  archive_read_support_format_tar(reader.get());
  if (archive_read_open_filename(reader.get(), layer.c_str(), 16384) != ARCHIVE_OK) return false;
  for (archive_entry* member = nullptr; out.size() < members_max;) {
    const int status = archive_read_next_header(reader.get(), &member);
    if (status == ARCHIVE_EOF) return true;
    const char* const name = status == ARCHIVE_OK || status == ARCHIVE_WARN ? archive_entry_pathname(member) : nullptr;
    if (!name) return false;
    std::string_view path = name;
    while (path.ends_with('/')) path.remove_suffix(1);
    out.insert(hash_of_last_name(path));
  }
  return false;
}

/// The names that the layers above the shared ones have written. Nothing if any file may differ.
std::optional<std::unordered_set<std::size_t>> written_names(const ImageTree& before, const ImageTree& after,
                                                             std::uint64_t members_max) {
  if (!before.layers || !after.layers) return std::nullopt;
  const auto name_of = [](const std::string& path) { return std::filesystem::path(path).filename(); };
  const auto [old_own, new_own] = std::ranges::mismatch(*before.layers, *after.layers, {}, name_of, name_of);
  std::vector<std::string> own(old_own, before.layers->end());
  own.insert(own.end(), new_own, after.layers->end());
  std::unordered_set<std::size_t> out;
  for (const std::string& layer : own) {
    if (!add_member_names(layer, out, members_max)) return std::nullopt;
  }
  return out;
}

/// One path in one image. Its mode is 0 if the image lacks it.
struct Side {
  std::string path;
  struct stat facts {};
  bool exists() const { return facts.st_mode != 0; }
  bool is_folder() const { return S_ISDIR(facts.st_mode); }
  bool is_file() const { return exists() && !is_folder(); }
  /// runc adds empty files to an image that has run. Unpacking would have set their time, and no image can choose
  /// ctime.
  bool is_mount_point() const {
    return S_ISREG(facts.st_mode) && facts.st_size == 0 && facts.st_mtim.tv_sec == facts.st_ctim.tv_sec &&
           facts.st_mtim.tv_nsec == facts.st_ctim.tv_nsec;
  }
  bool is_program() const { return S_ISREG(facts.st_mode) && (facts.st_mode & 0111U) != 0; }
};

class TreeComparer {
 public:
  TreeComparer(const ImageTree& before, const ImageTree& after, const TreeLimits& limits, std::stop_token stop)
      : before_(before.root),
        after_(after.root),
        limits_(limits),
        stop_(std::move(stop)),
        written_(written_names(before, after, limits.files)) {}

  TreeChanges run() && {
    // A stack, because the operator chooses how deep the folders are.
    std::vector<Folder> pending{{"", !before_.empty(), !after_.empty()}};
    while (!pending.empty() && limit_reached_.empty()) {
      const Folder folder = std::move(pending.back());
      pending.pop_back();
      const std::size_t known = pending.size();
      for (const std::string& name : names_in(folder)) {
        if (!has_room()) break;
        compare_entry(folder, name, pending);
      }
      std::reverse(pending.begin() + static_cast<std::ptrdiff_t>(known), pending.end());
    }
    if (!limit_reached_.empty())
      out_.left_out.push_back("The comparison stopped at its limit of " + limit_reached_ + ", so more may differ.");
    if (unreadable_ > 0)
      out_.left_out.push_back(counted(unreadable_, "path", "paths") + " could not be read, and may differ.");
    return std::move(out_);
  }

 private:
  struct Folder {
    std::string path;
    bool is_in_before = false, is_in_after = false;
  };

  bool has_room() {
    if (++visited_ > limits_.files) limit_reached_ = with_commas(limits_.files) + " files";
    if (out_.changes.size() >= limits_.changes) limit_reached_ = with_commas(limits_.changes) + " changes";
    if (bytes_read_ > limits_.bytes) limit_reached_ = with_commas(limits_.bytes) + " bytes";
    if (stop_.stop_requested() || std::chrono::steady_clock::now() > until_)
      limit_reached_ = std::to_string(limits_.time.count()) + " seconds";
    return limit_reached_.empty();
  }

  std::vector<std::string> names_in(const Folder& folder) {
    std::vector<std::string> out;
    for (const auto& [root, has_it] : {std::pair(&before_, folder.is_in_before), {&after_, folder.is_in_after}}) {
      if (!has_it) continue;
      std::error_code failed;
      for (std::filesystem::directory_iterator each(*root + folder.path, failed), end;
           !failed && each != end && out.size() <= 2 * limits_.files; each.increment(failed))
        out.push_back(each->path().filename());
      if (failed) ++unreadable_;
    }
    std::ranges::sort(out);
    out.erase(std::ranges::unique(out).begin(), out.end());
    return out;
  }

  Side look_at(std::string path, bool may_exist) {
    Side out{std::move(path)};
    if (may_exist && lstat(out.path.c_str(), &out.facts) != 0 && errno != ENOENT) ++unreadable_;
    if (out.is_mount_point()) out.facts = {};
    return out;
  }

  void compare_entry(const Folder& folder, const std::string& name, std::vector<Folder>& pending) {
    std::string path = folder.path + "/" + name;
    const Side was = look_at(before_ + path, folder.is_in_before), now = look_at(after_ + path, folder.is_in_after);
    if (was.is_folder() || now.is_folder()) pending.push_back({path, was.is_folder(), now.is_folder()});
    if (now.is_file()) ++out_.files;
    using enum FileChange::Kind;
    const bool is_new_program = now.is_program() && !was.is_program();
    if (was.is_file() != now.is_file()) {
      out_.changes.push_back({std::move(path), now.is_file() ? added : removed, is_new_program});
    } else if (was.exists() && now.exists() && differs(was, now, name)) {
      out_.changes.push_back({std::move(path), changed, is_new_program});
    }
  }

  bool differs(const Side& was, const Side& now, const std::string& name) {
    const struct stat &a = was.facts, &b = now.facts;
    if (a.st_mode != b.st_mode || a.st_uid != b.st_uid || a.st_gid != b.st_gid || a.st_rdev != b.st_rdev) return true;
    if (was.is_folder()) return false;
    if (a.st_size != b.st_size) return true;
    if (written_ && !written_->contains(std::hash<std::string>()(name))) return false;
    std::error_code failed;
    if (S_ISLNK(a.st_mode))
      return std::filesystem::read_symlink(was.path, failed) != std::filesystem::read_symlink(now.path, failed);
    return S_ISREG(a.st_mode) && a.st_size > 0 && has_other_content(was, now);
  }

  /// What cannot be read to its end counts as changed.
  bool has_other_content(const Side& was, const Side& now) {
    const Descriptor first(open(was.path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
    const Descriptor second(open(now.path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
    for (off_t left = was.facts.st_size; left > 0;) {
      const ssize_t size = read(first.get(), blocks_.data(), kCompareBlockBytes);
      char* const other = blocks_.data() + kCompareBlockBytes;
      if (size <= 0 || read(second.get(), other, kCompareBlockBytes) != size) return true;
      if (std::memcmp(blocks_.data(), other, static_cast<std::size_t>(size)) != 0) return true;
      left -= size;
      bytes_read_ += 2 * static_cast<std::uint64_t>(size);
      if (left > 0 && (bytes_read_ > limits_.bytes || stop_.stop_requested())) return true;
    }
    return false;
  }

  const std::string &before_, &after_;
  const TreeLimits& limits_;
  const std::stop_token stop_;
  const std::chrono::steady_clock::time_point until_ = std::chrono::steady_clock::now() + limits_.time;
  const std::optional<std::unordered_set<std::size_t>> written_;
  std::vector<char> blocks_ = std::vector<char>(2 * kCompareBlockBytes);
  std::uint64_t visited_ = 0, bytes_read_ = 0, unreadable_ = 0;
  std::string limit_reached_;
  TreeChanges out_;
};

}  // namespace

TreeChanges compare_trees(const ImageTree& before, const ImageTree& after, const TreeLimits& limits,
                          const std::stop_token& stop) {
  return TreeComparer(before, after, limits, stop).run();
}

}  // namespace holdfast::workload
