#include "trustee/files/file_set.h"

#include <zip.h>

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <cstring>
#include <limits>

#include "base/raw.h"
#include "disclosure/unicode.h"
#include "trustee/files/file_name.h"

namespace holdfast::trustee {
namespace {

constexpr std::uint64_t kSetEntriesMax = 10'000, kDirectoryBytesMax = 8u << 20, kMemberPartBytes = 256u << 10;
/// A range of a compressed member is found by inflating everything before it.
constexpr std::uint64_t kCompressedBytesMax = 64u << 20;
constexpr std::uint64_t kEntryOverheadBytes = 400;

std::unexpected<Error> malformed_set(const std::string& why) {
  return fail(Code::invalid, "file.set.malformed", "",
              "this field holds a set of files, but " + why + "; pack the files as with 'zip -0 -r ../set.zip .'");
}

std::unexpected<Error> large_set() {
  return fail(Code::invalid, "file.set.large", "",
              "a set can have at most 10,000 entries and 5 GiB unpacked, and files above 64 MiB must be stored without "
              "compression (zip -0)");
}

/// Some Windows programs write backslashes, tar writes "./", and macOS decomposes letters.
std::string member_name(std::string_view written) {
  std::string out = disclosure::to_nfc(written.substr(written.starts_with("./") ? 2 : 0));
  std::ranges::replace(out, '\\', '/');
  return out;
}

/// The Finder and Explorer zip a folder with its name, and the Finder adds __MACOSX. Empty unless one folder has all.
std::string only_folder(const std::map<std::string, std::uint64_t>& members) {
  std::string out;
  for (const auto& [name, number] : members) {
    const std::string_view folder = std::string_view(name).substr(0, name.find('/') + 1);
    if (folder == "__MACOSX/") continue;
    if (folder.empty() || (!out.empty() && folder != out)) return {};
    out = folder;
  }
  return out;
}

}  // namespace

/// Gives libzip the archive's plaintext.
class FileSet::Source {
 public:
  void attach(const storage::FileStore& store, StoredFile archive) {
    reader_ = std::make_unique<vault::FileReader>(store, std::move(archive));
  }
  void detach() {
    segment_ = {};
    reader_.reset();
  }

  const StoredFile& archive() const { return reader_->file(); }
  /// Why a read failed, which libzip cannot pass on.
  const Result<void>& status() const { return status_; }
  /// Returns how many bytes were read under the limit.
  std::uint64_t lift_limit() {
    return kDirectoryBytesMax - std::exchange(bytes_left_, std::numeric_limits<std::uint64_t>::max());
  }

  /// libzip allocates for as many entries as a ZIP64 end record claims (APPNOTE 6.3.10, 4.3.14 to 4.3.16).
  Result<void> check_claimed_entries() {
    constexpr std::uint64_t kLocatorBytes = 20, kTailBytes = kLocatorBytes + 22 + 65'536;
    Bytes tail(std::min(size(), kTailBytes), '\0');
    position_ = size() - tail.size();
    read(tail.data(), tail.size());
    for (std::size_t at = kLocatorBytes; status_ && (at = tail.find("PK\5\6", at)) != Bytes::npos; ++at) {
      const ByteView locator = ByteView(tail).substr(at - kLocatorBytes);
      if (!locator.starts_with("PK\6\7")) continue;
      position_ = std::min(size(), boost::endian::load_little_u64(raw_of(locator) + 8));
      Bytes record(40, '\0');
      read(record.data(), record.size());
      if (record.starts_with("PK\6\6") && boost::endian::load_little_u64(raw_of(record) + 32) > kSetEntriesMax)
        return large_set();
    }
    return status_;
  }

  /// See zip_source_function(3).
  static zip_int64_t serve(void* source, void* data, zip_uint64_t length, zip_source_cmd_t command) {
    Source& self = *static_cast<Source*>(source);
    switch (command) {
      case ZIP_SOURCE_SUPPORTS:
        return ZIP_SOURCE_SUPPORTS_SEEKABLE;
      case ZIP_SOURCE_OPEN:
        self.position_ = 0;
        return 0;
      case ZIP_SOURCE_READ:
        return self.read(static_cast<char*>(data), length);
      case ZIP_SOURCE_STAT:
        static_cast<zip_stat_t*>(data)->size = self.size();
        static_cast<zip_stat_t*>(data)->valid |= ZIP_STAT_SIZE;
        return sizeof(zip_stat_t);
      case ZIP_SOURCE_SEEK: {
        const zip_int64_t to = zip_source_seek_compute_offset(self.position_, self.size(), data, length, &self.error_);
        if (to < 0) return -1;
        self.position_ = static_cast<std::uint64_t>(to);
        return 0;
      }
      case ZIP_SOURCE_TELL:
        return static_cast<zip_int64_t>(self.position_);
      case ZIP_SOURCE_ERROR:
        return zip_error_to_data(&self.error_, data, length);
      default:
        return 0;
    }
  }

 private:
  std::uint64_t size() const { return archive().size_bytes; }

  Result<void> load_segment() {
    if (bytes_left_ < vault::kSegmentBytes) return large_set();
    bytes_left_ -= vault::kSegmentBytes;
    segment_at_ = position_ - position_ % vault::kSegmentBytes;
    HF_TRY(const auto parts, reader_->read(segment_at_, std::min(size(), segment_at_ + vault::kSegmentBytes)));
    segment_ = parts.front();
    return {};
  }

  zip_int64_t read(char* out, std::uint64_t length) {
    std::uint64_t done = 0;
    while (status_ && done < length && position_ < size()) {
      if (position_ < segment_at_ || position_ >= segment_at_ + segment_.size()) status_ = load_segment();
      const std::size_t copied = status_ ? segment_.copy(out + done, length - done, position_ - segment_at_) : 0;
      done += copied;
      position_ += copied;
    }
    if (status_) return static_cast<zip_int64_t>(done);
    zip_error_set(&error_, ZIP_ER_READ, 0);
    return -1;
  }

  std::unique_ptr<vault::FileReader> reader_;
  ByteView segment_;  ///< in the reader's memory
  std::uint64_t segment_at_ = 0, position_ = 0, bytes_left_ = kDirectoryBytesMax;
  Result<void> status_;
  zip_error_t error_{};
};

FileSet::FileSet() = default;
FileSet::~FileSet() = default;
void FileSet::Close::operator()(zip* archive) const { zip_discard(archive); }
void FileSet::Close::operator()(zip_file* file) const { zip_fclose(file); }

Result<std::unique_ptr<FileSet>> FileSet::open(const storage::FileStore& store, StoredFile archive) {
  std::unique_ptr<FileSet> out(new FileSet);
  out->source_ = std::make_unique<Source>();
  out->source_->attach(store, std::move(archive));
  HF_CHECK(out->source_->check_claimed_entries());
  zip_error_t ignored{};
  zip_source_t* const source = zip_source_function_create(Source::serve, out->source_.get(), &ignored);
  out->archive_.reset(zip_open_from_source(source, ZIP_RDONLY, &ignored));
  if (!out->archive_) zip_source_free(source);
  HF_CHECK(out->source_->status());
  if (!out->archive_) return malformed_set("this is not a complete ZIP archive");
  HF_CHECK(out->read_directory());
  // libzip and `numbers_` each keep the names.
  const auto entries = static_cast<std::uint64_t>(zip_get_num_entries(out->archive_.get(), 0));
  out->directory_bytes_ = 2 * out->source_->lift_limit() + entries * kEntryOverheadBytes;
  return out;
}

bool FileSet::suspend() {
  file_.reset();
  source_->detach();
  member_ = {};
  position_ = 0;
  Bytes().swap(part_);
  return source_->status().has_value();
}

void FileSet::resume(const storage::FileStore& store, StoredFile archive) {
  source_->attach(store, std::move(archive));
}

Result<void> FileSet::read_directory() {
  const auto count = static_cast<std::uint64_t>(zip_get_num_entries(archive_.get(), 0));
  if (count > kSetEntriesMax) return large_set();
  std::uint64_t bytes_left = kFileBytesMax;
  for (std::uint64_t number = 0; number < count; ++number) {
    const auto refuse = [number](const char* why) {
      return malformed_set("entry " + std::to_string(number + 1) + why);
    };
    zip_stat_t entry;
    if (zip_stat_index(archive_.get(), number, 0, &entry) != 0 || !is_utf8(entry.name)) return refuse(" is damaged");
    std::string name = member_name(entry.name);
    if (name.starts_with('/') || ("/" + name + "/").find("/../") != std::string::npos)
      return refuse(" has a name that leads out of the archive");
    if (name.empty() || name.ends_with('/')) continue;
    if (entry.encryption_method != ZIP_EM_NONE) return refuse(" needs a password");
    const bool is_deflated = entry.comp_method == ZIP_CM_DEFLATE;
    if (!is_deflated && entry.comp_method != ZIP_CM_STORE)
      return refuse(" is compressed by a method other than Deflate");
    if (entry.size > bytes_left || (is_deflated && std::max(entry.size, entry.comp_size / 2) > kCompressedBytesMax))
      return large_set();
    bytes_left -= entry.size;
    if (!numbers_.emplace(std::move(name), number).second) return refuse(" repeats a name");
  }
  folder_ = only_folder(numbers_);
  return numbers_.empty() ? malformed_set("the archive has no files") : Result<void>();
}

Result<void> FileSet::select(std::string_view name) {
  auto found = numbers_.find(member_name(name));
  if (found == numbers_.end()) found = numbers_.find(folder_ + member_name(name));
  if (found == numbers_.end()) {
    return fail(Code::not_found, "file.set.member", "",
                "the set has no file of this name; a name includes its folders, as 'unzip -l' lists them");
  }
  zip_stat_t entry;
  file_.reset(zip_fopen_index(archive_.get(), found->second, 0));
  HF_CHECK(source_->status());
  if (!file_ || zip_stat_index(archive_.get(), found->second, 0, &entry) != 0)
    return malformed_set("this one is damaged");
  is_compressed_ = entry.comp_method != ZIP_CM_STORE;
  const Hash id = sha256({source_->archive().id.view(), found->first});
  std::copy_n(id.bytes.begin(), StoredFileId::kSize, member_.id.bytes.begin());
  member_.size_bytes = entry.size;
  member_.name = found->first.substr(found->first.rfind('/') + 1);
  member_.media_type = media_type_by_name(member_.name);
  return {};
}

Result<std::span<const Bytes>> FileSet::read(std::uint64_t offset, std::uint64_t end) {
  HF_ASSERT(position_ <= offset && offset < end);
  bool is_whole = true;
  if (!is_compressed_ && std::exchange(position_, offset) != offset)
    is_whole = zip_fseek(file_.get(), static_cast<zip_int64_t>(offset), SEEK_SET) == 0;
  while (is_whole && position_ <= offset) {
    part_.resize(std::min(kMemberPartBytes, (position_ < offset ? offset : end) - position_));
    is_whole = std::cmp_equal(zip_fread(file_.get(), part_.data(), part_.size()), part_.size());
    position_ += part_.size();
  }
  // libzip compares the checksum when a read finds the end.
  if (char extra = 0; is_whole && position_ == member_.size_bytes) is_whole = zip_fread(file_.get(), &extra, 1) == 0;
  HF_CHECK(source_->status());
  if (!is_whole) return malformed_set("this one is damaged");
  return std::span<const Bytes>(&part_, 1);
}

}  // namespace holdfast::trustee
