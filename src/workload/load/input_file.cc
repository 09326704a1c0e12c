#include "workload/load/input_file.h"

#include <archive.h>
#include <fcntl.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>

namespace holdfast::workload {

tl::unexpected<Error> wrong_input(const std::string& what) {
  return fail(Code::invalid, "workload.load.input", "", what);
}

tl::unexpected<Error> cut_input(const std::string& what) {
  return fail(Code::invalid, "workload.load.input", "",
              what + " is cut short or damaged; make or copy it again. With Docker, use 'exec' without -t");
}

/// zlib reads gzip, because libarchive does not verify its checksum.
ssize_t InputFile::read_file(const void** bytes) {
  *bytes = stored_.data();
  const int size = gzread(file_, stored_.data(), kChunkBytes);
  count_ = static_cast<std::uint64_t>(gzoffset(file_));
  int error = Z_OK;
  gzerror(file_, &error);
  has_failed_ = has_failed_ || error != Z_OK;
  compressed_ = ByteView(stored_).substr(0, has_failed_ ? 0 : static_cast<std::size_t>(size));
  return has_failed_ ? -1 : size;
}

ssize_t InputFile::read_zstd(const void** bytes) {
  for (bool has_ended = false; !has_failed_;) {
    ZSTD_inBuffer in{compressed_.data(), compressed_.size(), 0};
    ZSTD_outBuffer out{decompressed_.data(), decompressed_.size(), 0};
    const std::size_t wanted = ZSTD_decompressStream(zstd_, &out, &in);
    compressed_.remove_prefix(in.pos);
    if (in.pos > 0 || out.pos > 0) is_in_frame_ = wanted != 0;
    has_failed_ = ZSTD_isError(wanted) != 0 || (has_ended && is_in_frame_ && out.pos == 0);
    *bytes = decompressed_.data();
    if (!has_failed_ && (out.pos > 0 || has_ended)) return static_cast<ssize_t>(out.pos);
    if (compressed_.empty()) has_ended = read_file(bytes) == 0;
  }
  return -1;
}

/// libarchive refuses the large windows of `zstd --long`. pzstd begins with a skippable frame (RFC 8878, 3.1.2).
ssize_t InputFile::read_stored(archive* /*reader*/, void* self, const void** bytes) {
  InputFile& in = *static_cast<InputFile*>(self);
  if (in.zstd_) return in.read_zstd(bytes);
  const ssize_t size = in.read_file(bytes);
  const bool is_zstd = in.compressed_.starts_with("\x28\xb5\x2f\xfd") || in.compressed_.starts_with("\x50\x2a\x4d\x18");
  if (!std::exchange(in.is_first_read_, false) || !is_zstd) return size;
  in.zstd_ = ZSTD_createDCtx();
  ZSTD_DCtx_setParameter(in.zstd_, ZSTD_d_windowLogMax, ZSTD_dParam_getBounds(ZSTD_d_windowLogMax).upperBound);
  in.decompressed_.resize(kChunkBytes);
  return in.read_zstd(bytes);
}

Result<std::unique_ptr<InputFile>> InputFile::open(const std::string& path, ReadCount& count) {
  auto out = std::make_unique<InputFile>(count);
  out->file_ = gzopen(path.c_str(), "rbe");
  if (!out->file_) return system_failure("read " + path);
  archive* const reader = out->reader_ = archive_read_new();
  archive_read_support_filter_bzip2(reader);
  archive_read_support_filter_xz(reader);
  archive_read_support_filter_zstd(reader);
  archive_read_support_format_empty(reader);
  archive_read_support_format_raw(reader);
  archive_entry* content = nullptr;
  int status = archive_read_open(reader, out.get(), nullptr, read_stored, nullptr);
  if (status == ARCHIVE_OK) status = archive_read_next_header(reader, &content);
  if (status == ARCHIVE_EOF && !out->has_failed_ && archive_errno(reader) == 0)
    return wrong_input("this file is empty, so the command that wrote it has probably failed");
  if (status != ARCHIVE_OK) return cut_input("this compressed file");
  return out;
}

InputFile::~InputFile() {
  archive_read_free(reader_);
  ZSTD_freeDCtx(zstd_);
  if (file_) gzclose(file_);
}

Result<ByteView> InputFile::peek(std::size_t bytes) {
  while (content_.size() - used_ < bytes && !has_ended_) {
    content_.erase(0, std::exchange(used_, 0));
    const void* block = nullptr;
    std::size_t size = 0;
    la_int64_t offset = 0;
    const int status = archive_read_data_block(reader_, &block, &size, &offset);
    if (status < ARCHIVE_OK || has_failed_) return cut_input("this compressed file");
    has_ended_ = status == ARCHIVE_EOF;
    if (!has_ended_) content_.append(static_cast<const char*>(block), size);
  }
  return ByteView(content_).substr(used_, bytes);
}

Result<ByteView> InputFile::read(std::size_t bytes) {
  HF_TRY(const ByteView out, peek(bytes));
  used_ += out.size();
  return out;
}

Result<void> InputFile::copy_to(const ByteSink& sink) {
  while (true) {
    HF_TRY(const ByteView bytes, read());
    if (bytes.empty()) return {};
    HF_CHECK(sink(bytes));
  }
}

Result<void> copy_stored(const std::string& path, ReadCount& count, const ByteSink& sink) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  Bytes chunk(InputFile::kChunkBytes, '\0');
  while (true) {
    const ssize_t size = file ? ::read(file.get(), chunk.data(), chunk.size()) : -1;
    if (size < 0) return system_failure("read " + path);
    if (size == 0) return {};
    count += static_cast<std::uint64_t>(size);
    HF_CHECK(sink({chunk.data(), static_cast<std::size_t>(size)}));
  }
}

}  // namespace holdfast::workload
