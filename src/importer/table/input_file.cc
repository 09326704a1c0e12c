#include "importer/table/input_file.h"

#include <zlib.h>

#include <filesystem>
#include <utility>

namespace holdfast::importer {
namespace {

constexpr std::size_t kInputPieceBytes = 256u << 10;
constexpr std::string_view kGzipMagic = "\x1F\x8B";  // RFC 1952, section 2.3.1

}  // namespace

Result<void> check_expansion(std::uint64_t compressed_bytes, std::uint64_t expanded_bytes, const std::string& path) {
  constexpr std::uint64_t kFreeBytes = 64u << 20, kRatioMax = 200;
  if (expanded_bytes <= kFreeBytes + kRatioMax * compressed_bytes) return {};
  return fail(Code::invalid, "cli.import.expansion", path,
              "the file expands to more than 64 MiB plus 200 times its size, which is the limit; if you trust it, "
              "decompress it yourself, or save the sheet as CSV, and use the result");
}

struct InputFile::Gzip {
  z_stream stream{};
  std::string input;
  std::uint64_t expanded_bytes = 0;
  bool in_member = true;
};

void InputFile::CloseGzip::operator()(Gzip* gzip) const {
  inflateEnd(&gzip->stream);
  delete gzip;
}

Result<InputFile> InputFile::open(const std::string& path) {
  InputFile out;
  out.path_ = path;
  out.file_ = std::make_unique<std::ifstream>(path, std::ios::binary);
  if (!*out.file_) return fail(Code::not_found, "file.missing", path, "cannot open the file");
  std::error_code ignored;
  out.is_regular_ = std::filesystem::is_regular_file(path, ignored);
  out.start();
  return out;
}

void InputFile::rewind() {
  file_->clear();
  file_->seekg(0);
  start();
}

void InputFile::start() {
  head_.clear();
  gzip_.reset();
  failed_.reset();
  read_bytes_ = 0;
  ended_ = false;
  auto first = read_stored(head_);
  if (first && head_.starts_with(kGzipMagic)) {
    gzip_.reset(new Gzip);
    ended_ = false;
    HF_ASSERT(inflateInit2(&gzip_->stream, MAX_WBITS + 16) == Z_OK);  // 16 selects the gzip wrapper
    gzip_->input = std::exchange(head_, {});
    gzip_->stream.next_in = reinterpret_cast<Bytef*>(gzip_->input.data());
    gzip_->stream.avail_in = static_cast<uInt>(gzip_->input.size());
    first = read_inflated(head_);
  }
  head_pending_ = first.has_value();
  if (first) return;
  failed_ = std::move(first).error();
  head_.clear();
}

Result<void> InputFile::read(std::string& out) {
  if (std::exchange(head_pending_, false)) {
    out += head_;
    return {};
  }
  if (!failed_ && !ended_) {
    const std::size_t size = out.size();
    auto piece = gzip_ ? read_inflated(out) : read_stored(out);
    if (piece) return {};
    out.resize(size);
    failed_ = std::move(piece).error();
  }
  if (failed_) return std::unexpected<Error>(*failed_);
  return {};
}

Result<void> InputFile::read_stored(std::string& out) {
  const std::size_t held = out.size();
  out.resize(held + kInputPieceBytes);
  file_->read(out.data() + held, kInputPieceBytes);
  const auto count = static_cast<std::size_t>(file_->gcount());
  out.resize(held + count);
  read_bytes_ += count;
  if (!gzip_) ended_ = file_->eof();
  if (!file_->bad()) return {};
  return fail(
      Code::unavailable, "file.unreadable", path_,
      "reading failed, because of a disk error or because this is not a regular file; only the earlier rows were sent");
}

/// A gzip file is a series of members (RFC 1952, section 2.2). zlib checks the CRC and the length of each.
Result<void> InputFile::read_inflated(std::string& out) {
  z_stream& stream = gzip_->stream;
  const std::size_t held = out.size();
  out.resize(held + kInputPieceBytes);
  stream.next_out = reinterpret_cast<Bytef*>(out.data() + held);
  stream.avail_out = kInputPieceBytes;
  while (stream.avail_out > 0 && !ended_) {
    if (stream.avail_in == 0 && !file_->eof()) {
      gzip_->input.clear();
      HF_CHECK(read_stored(gzip_->input));
      stream.next_in = reinterpret_cast<Bytef*>(gzip_->input.data());
      stream.avail_in = static_cast<uInt>(gzip_->input.size());
    }
    if (!gzip_->in_member) {
      // Tape and block devices pad a file with zeros.
      while (stream.avail_in > 0 && *stream.next_in == 0) ++stream.next_in, --stream.avail_in;
      ended_ = stream.avail_in == 0 && file_->eof();
      if (stream.avail_in == 0) continue;
      inflateReset(&stream);
    }
    const int status = inflate(&stream, Z_NO_FLUSH);
    gzip_->in_member = status != Z_STREAM_END;
    if (status == Z_BUF_ERROR) {
      return fail(Code::invalid, "cli.import.gzip", path_,
                  "the gzip data is truncated, so its last rows are missing; download or export the file again");
    }
    if (status != Z_OK && status != Z_STREAM_END) {
      return fail(Code::invalid, "cli.import.gzip", path_,
                  "the gzip data is damaged, or other data follows it, so its rows cannot be trusted; download or "
                  "export the file again");
    }
  }
  out.resize(out.size() - stream.avail_out);
  gzip_->expanded_bytes += out.size() - held;
  return check_expansion(read_bytes_, gzip_->expanded_bytes, path_);
}

}  // namespace holdfast::importer
