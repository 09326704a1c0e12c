#include "workload/load/input_file.h"

#include <archive.h>
#include <fcntl.h>
#include <unistd.h>

namespace holdfast::workload {

std::unexpected<Error> wrong_input(const std::string& what) {
  return fail(Code::invalid, "workload.load.input", "", what);
}

std::unexpected<Error> cut_input(const std::string& what) {
  return fail(Code::invalid, "workload.load.input", "",
              what + " is cut short or damaged; make or copy it again. With Docker, use 'exec' without -t");
}

ssize_t InputFile::read_stored(archive* /*reader*/, void* self, const void** bytes) {
  InputFile& in = *static_cast<InputFile*>(self);
  const std::optional<ByteView> next = in.has_failed_ ? std::nullopt : in.file_.next();
  in.count_ = in.file_.offset();
  in.has_failed_ = !next;
  if (!next) return -1;
  *bytes = next->data();
  return std::ssize(*next);
}

Result<std::unique_ptr<InputFile>> InputFile::open(const std::string& path, ReadCount& count) {
  HF_TRY(Decompressor file, Decompressor::open(path, true));
  auto out = std::make_unique<InputFile>(std::move(file), count);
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

InputFile::~InputFile() { archive_read_free(reader_); }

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
