#include "server/files/zip_stream.h"

#include <archive.h>
#include <archive_entry.h>

#include <clocale>
#include <ctime>

namespace holdfast::server {
namespace {

la_ssize_t collect_output(archive*, void* out, const void* bytes, std::size_t size) {
  static_cast<Bytes*>(out)->append(static_cast<const char*>(bytes), size);
  return static_cast<la_ssize_t>(size);
}

Result<void> zip_outcome(bool is_ok) {
  return is_ok ? Result<void>() : fail(Code::internal, "server.fault", "", "the archive could not be written");
}

}  // namespace

ZipStream::ZipStream() : archive_(archive_write_new()) {
  is_open_ = archive_ != nullptr && archive_write_set_format_zip(archive_) == ARCHIVE_OK &&
             archive_write_zip_set_compression_store(archive_) == ARCHIVE_OK &&
             archive_write_set_bytes_per_block(archive_, 0) == ARCHIVE_OK &&
             archive_write_open(archive_, &out_, nullptr, collect_output, nullptr) == ARCHIVE_OK;
}

ZipStream::~ZipStream() {
  if (is_open_) archive_write_fail(archive_);  // Freeing it would otherwise fill the current file with zeros.
  archive_write_free(archive_);
}

Result<void> ZipStream::begin_file(const std::string& path, std::uint64_t size_bytes) {
  const std::unique_ptr<archive_entry, decltype(&archive_entry_free)> entry(archive_entry_new(), archive_entry_free);
  HF_CHECK(zip_outcome(is_open_ && entry));
  archive_entry_set_pathname(entry.get(), path.c_str());
  archive_entry_set_mode(entry.get(), AE_IFREG | 0600);
  archive_entry_set_size(entry.get(), static_cast<la_int64_t>(size_bytes));
  archive_entry_set_mtime(entry.get(), std::time(nullptr), 0);
  // libarchive marks a name as UTF-8 only if the thread's locale is.
  static const locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);  // NOLINT(misc-misplaced-const)
  locale_t before = uselocale(utf8);
  const int written = archive_write_header(archive_, entry.get());
  uselocale(before);
  return zip_outcome(written == ARCHIVE_OK);
}

Result<void> ZipStream::write(ByteView bytes) {
  return zip_outcome(std::cmp_equal(archive_write_data(archive_, bytes.data(), bytes.size()), bytes.size()));
}

Result<void> ZipStream::finish() {
  is_open_ = false;
  return zip_outcome(archive_write_close(archive_) == ARCHIVE_OK);
}

}  // namespace holdfast::server
