#include "workload/load/tar_input.h"

#include <archive.h>
#include <archive_entry.h>

#include <filesystem>
#include <optional>

#include "workload/filter/tar_reader.h"

namespace holdfast::workload {
namespace {

using OwnedArchive = std::unique_ptr<archive, int (*)(archive*)>;
using OnMember = std::function<Result<void>(archive* reader, archive_entry* member, const std::string& path)>;

/// Without "./" and slashes at either end.
Result<std::string> member_path(const char* name) {
  if (!name) return cut_input("this tar file");
  std::filesystem::path out;
  for (const std::filesystem::path& part : std::filesystem::path(name).relative_path()) {
    if (part == "..") return wrong_input("a path in this tar file has '..'; make it with: tar -C FOLDER -cf FILE .");
    if (!part.empty() && part != ".") out /= part;
  }
  return out.string();
}

std::string parent_of(const std::string& path) { return std::filesystem::path(path).parent_path(); }

std::optional<std::string> path_below(const std::string& folder, const std::string& path) {
  if (folder.empty()) return path;
  if (path == folder) return "";
  if (path.starts_with(folder + "/")) return path.substr(folder.size() + 1);
  return {};
}

struct TarSource {
  InputFile& in;
  std::size_t final_zeros = 0;

  static la_ssize_t read(archive* /*reader*/, void* self, const void** out) {
    TarSource& source = *static_cast<TarSource*>(self);
    const Result<ByteView> bytes = source.in.read();
    if (!bytes) return -1;
    const std::size_t last = bytes->find_last_not_of('\0');
    source.final_zeros = last == ByteView::npos ? source.final_zeros + bytes->size() : bytes->size() - last - 1;
    *out = bytes->data();
    return static_cast<la_ssize_t>(bytes->size());
  }
};

/// Paths and the targets of hard links become relative to `folder`.
Result<void> for_each_member(InputFile& in, const std::string& folder, const OnMember& take) {
  HF_TRY(const std::string root, member_path(folder.c_str()));
  TarSource source{in};
  const OwnedArchive reader(archive_read_new(), archive_read_free);
  archive_read_support_format_tar(reader.get());
  archive_read_set_options(reader.get(), "tar:read_concatenated_archives");
  int status = archive_read_open(reader.get(), &source, nullptr, TarSource::read, nullptr);
  for (archive_entry* member = nullptr; status != ARCHIVE_FATAL;) {
    status = archive_read_next_header(reader.get(), &member);
    // A name outside ASCII gives a warning, and keeps its bytes.
    if (status != ARCHIVE_OK && status != ARCHIVE_WARN) break;
    HF_TRY(const std::string whole, member_path(archive_entry_pathname(member)));
    const std::optional<std::string> path = path_below(root, whole);
    if (!path) continue;
    if (archive_entry_filetype(member) == AE_IFBLK || archive_entry_filetype(member) == AE_IFCHR)
      return wrong_input("this tar file has a device, which a volume cannot hold; leave it out");
    if (const char* const link = archive_entry_hardlink(member)) {
      HF_TRY(const std::string linked, member_path(link));
      const std::optional<std::string> target = path_below(root, linked);
      if (!target)
        return wrong_input("a hard link leads out of the chosen folder; unpack the file, and load that folder");
      archive_entry_copy_hardlink(member, ("./" + *target).c_str());
    }
    HF_CHECK(take(reader.get(), member, *path));
  }
  // Both libarchive and GNU tar accept an archive that is cut between two members.
  if (status != ARCHIVE_EOF || source.final_zeros < kTarEndBytes ||
      archive_filter_bytes(reader.get(), 0) - archive_read_header_position(reader.get()) < la_int64_t{kTarEndBytes})
    return cut_input("this tar file");
  return {};
}

class TarWriter {
 public:
  explicit TarWriter(const ByteSink& sink) : sink_(sink) {
    archive_write_set_format_gnutar(writer_.get());
    archive_write_set_bytes_per_block(writer_.get(), kRecordBytes);
    archive_write_open(writer_.get(), this, nullptr, pass_on, nullptr);
  }
  TarWriter(const TarWriter&) = delete;
  TarWriter& operator=(const TarWriter&) = delete;
  /// libarchive would complete an archive that has failed. It frees a failed writer's buffer only when it closes.
  ~TarWriter() {
    sent_ = cut_input("this tar file");
    archive_write_close(writer_.get());
  }

  Result<void> add(archive* reader, archive_entry* member, const std::string& path) {
    if (archive_entry_filetype(member) == AE_IFDIR) folders_.insert(path);
    HF_CHECK(add_parents(member, path));
    HF_CHECK(add_header(member, path));
    while (true) {
      const la_ssize_t size = archive_read_data(reader, chunk_.data(), chunk_.size());
      if (size <= 0) return check(size == 0);
      HF_CHECK(check(archive_write_data(writer_.get(), chunk_.data(), static_cast<std::size_t>(size)) >= 0));
    }
  }

  Result<void> finish() { return check(archive_write_close(writer_.get()) == ARCHIVE_OK); }

 private:
  static constexpr int kRecordBytes = 64 << 10;

  static la_ssize_t pass_on(archive* /*writer*/, void* self, const void* bytes, std::size_t size) {
    TarWriter& out = *static_cast<TarWriter*>(self);
    if (out.sent_) out.sent_ = out.sink_({static_cast<const char*>(bytes), size});
    return out.sent_ ? static_cast<la_ssize_t>(size) : -1;
  }

  Result<void> check(bool has_worked) const {
    if (!sent_ || has_worked) return sent_;
    return cut_input("this tar file");
  }

  Result<void> add_header(archive_entry* member, const std::string& path) {
    archive_entry_copy_pathname(member, ("./" + path).c_str());
    return check(archive_write_header(writer_.get(), member) >= ARCHIVE_WARN);
  }

  Result<void> add_parents(archive_entry* member, const std::string& path) {
    for (std::string each = parent_of(path); folders_.insert(each).second; each = parent_of(each)) {
      const std::unique_ptr<archive_entry, void (*)(archive_entry*)> folder(archive_entry_new(), archive_entry_free);
      archive_entry_set_mode(folder.get(), AE_IFDIR | 0755U);
      archive_entry_set_uid(folder.get(), archive_entry_uid(member));
      archive_entry_set_gid(folder.get(), archive_entry_gid(member));
      archive_entry_set_mtime(folder.get(), archive_entry_mtime(member), 0);
      HF_CHECK(add_header(folder.get(), each));
    }
    return {};
  }

  const ByteSink& sink_;
  Result<void> sent_;
  std::set<std::string> folders_;
  Bytes chunk_ = Bytes(InputFile::kChunkBytes, '\0');
  OwnedArchive writer_{archive_write_new(), archive_write_free};
};

}  // namespace

void FileSurvey::add(std::string_view path) {
  ++members;
  const auto note = [path](std::string_view marker, std::set<std::string>& folders) {
    if (path.ends_with(marker)) folders.emplace(path.substr(0, path.size() - marker.size()));
  };
  note("global/pg_control", postgres_folders);
  note("ibdata1", mysql_folders);
}

bool is_tar(ByteView start) {
  constexpr std::size_t kMagicAt = 257;
  return start.size() > kMagicAt && start.substr(kMagicAt).starts_with("ustar");
}

Result<FileSurvey> survey_tar(InputFile& in, const std::string& folder) {
  FileSurvey out;
  bool is_first = true;
  HF_CHECK(for_each_member(in, folder, [&](archive* /*reader*/, archive_entry* member, const std::string& path) {
    // The tar of macOS puts a folder's attributes beside it, as ._NAME.
    if (std::filesystem::path(path).filename().string().starts_with("._")) return Result<void>();
    if (!path.empty()) out.add(path);
    if (std::exchange(is_first, false)) out.top = archive_entry_filetype(member) == AE_IFDIR ? path : parent_of(path);
    while (!path_below(out.top, path)) out.top = parent_of(out.top);
    return Result<void>();
  }));
  return out;
}

Result<void> copy_tar(InputFile& in, const std::string& folder, const ByteSink& sink) {
  TarWriter writer(sink);
  HF_CHECK(for_each_member(in, folder, std::bind_front(&TarWriter::add, &writer)));
  return writer.finish();
}

}  // namespace holdfast::workload
