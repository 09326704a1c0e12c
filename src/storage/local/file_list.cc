#include "storage/local/file_list.h"

#include <fmt/format.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <cerrno>
#include <mutex>
#include <sstream>

#include "base/disk_space.h"
#include "base/file.h"
#include "storage/local/disk.h"

namespace holdfast::storage {
namespace {

constexpr std::size_t kSumLine = 17;
constexpr std::size_t kBytesMax = 1u << 20;  // thousands of names, where there are a handful

/// An engine makes and deletes files on threads of its own.
std::mutex change_mutex;
struct KeptList {
  FileList list;
  bool is_written = true;  ///< False after a failed write: the file may then have the old list or the new one.
};
std::map<std::string, KeptList, std::less<>> kept;  ///< by path, under it

Result<void> write_kept(const std::string& path, KeptList& known) {
  Result<void> written = write_list(path, known.list);
  known.is_written = written.has_value();
  return written;
}

/// The last line, by those before.
std::string sum_of(std::string_view lines) { return fmt::format("{:016x}\n", XXH3_64bits(lines.data(), lines.size())); }

}  // namespace

std::optional<FileList> parse_list(std::string_view text) {
  const std::string_view lines = text.substr(0, text.size() - std::min(text.size(), kSumLine));
  if (text.substr(lines.size()) != sum_of(lines)) return std::nullopt;
  FileList out;
  std::istringstream fields{std::string(lines)};
  std::uint64_t number = 0;
  for (std::string name; fields >> name >> number;) out.emplace(name, number);
  if (write_list(out) != text) return std::nullopt;
  return out;
}

std::string write_list(const FileList& list) {
  std::string lines;
  for (const auto& [name, number] : list) lines += name + " " + std::to_string(number) + "\n";
  return lines + sum_of(lines);
}

Result<FileList> read_list(const std::string& path) {
  HF_TRY(const std::string text, read_file(path, kBytesMax));
  auto list = parse_list(text);
  if (!list) return std::unexpected<Error>(damage(path));
  return *std::move(list);
}

Result<FileList> read_list_if_any(const std::string& path) {
  auto list = read_list(path);
  if (!list && list.error().code == Code::not_found) return FileList();
  return list;
}

Result<void> write_list(const std::string& path, const FileList& list) {
  Result<void> written = write_file(path, write_list(list), 0600);
  // The server resumes by itself only after this error. Any other one needs a restart.
  if (!written && is_out_of_space(written.error())) return std::unexpected<Error>(disk_error(ENOSPC, path));
  return written;
}

Result<void> change_list(const std::string& path, const std::function<bool(FileList&)>& change) {
  const std::lock_guard lock(change_mutex);
  if (const auto known = kept.find(path); known != kept.end()) {
    // A repeated change finds nothing to do in memory, but its caller relies on the file: it may delete a log next.
    const bool is_changed = change(known->second.list);
    return is_changed || !known->second.is_written ? write_kept(path, known->second) : Result<void>();
  }
  HF_TRY(FileList list, read_list_if_any(path));
  return change(list) ? write_list(path, list) : Result<void>();
}

KeptLists::~KeptLists() {
  const std::lock_guard lock(change_mutex);
  for (const std::string& path : paths_) kept.erase(path);
}

Result<void> KeptLists::keep(const std::string& path) {
  const std::lock_guard lock(change_mutex);
  HF_TRY(kept[path].list, read_list_if_any(path));
  paths_.push_back(path);
  return {};
}

FileList KeptLists::known(const std::string& path) const {
  const std::lock_guard lock(change_mutex);
  const auto known = kept.find(path);
  return known == kept.end() ? FileList() : known->second.list;
}

Result<bool> KeptLists::mend(const std::string& path) {
  const std::lock_guard lock(change_mutex);
  const auto there = read_list(path);
  if (there && *there == kept[path].list) return false;
  const bool is_own_failure = there && !kept[path].is_written;
  HF_CHECK(write_kept(path, kept[path]));
  return !is_own_failure;
}

}  // namespace holdfast::storage
