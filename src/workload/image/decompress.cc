#include "workload/image/decompress.h"

#include <zlib.h>
#include <zstd.h>

#include <utility>

#include "base/plain.h"

namespace holdfast::workload {
namespace {

constexpr unsigned kChunkBytes = 256U << 10;

/// zstd data begins with a frame (RFC 8878, 3.1.1) or with a skippable frame (3.1.2), as pzstd writes it.
bool is_zstd(ByteView start) {
  if (start.starts_with("\x28\xb5\x2f\xfd")) return true;
  return start.size() >= 4 && (start[0] & 0xf0) == 0x50 && start.substr(1, 3) == "\x2a\x4d\x18";
}

}  // namespace

Decompressor::Decompressor(gzFile_s* file, bool allows_long_window)
    : file_(file, gzclose), zstd_(nullptr, ZSTD_freeDCtx), allows_long_window_(allows_long_window) {}

Result<Decompressor> Decompressor::open(const std::string& path, bool allows_long_window) {
  // zlib returns a file that is not gzip as it is.
  gzFile file = gzopen(path.c_str(), "rbe");
  if (!file) return system_failure("read " + path);
  return Decompressor(file, allows_long_window);
}

std::uint64_t Decompressor::offset() const { return static_cast<std::uint64_t>(gzoffset(file_.get())); }

bool Decompressor::read_stored() {
  stored_.resize(kChunkBytes);
  stored_.resize(static_cast<std::size_t>(std::max(gzread(file_.get(), stored_.data(), kChunkBytes), 0)));
  used_ = 0;
  int error = Z_OK;
  gzerror(file_.get(), &error);
  return error == Z_OK;
}

std::optional<ByteView> Decompressor::next() {
  if (!zstd_) {
    if (!read_stored()) return std::nullopt;
    if (!std::exchange(is_first_, false) || !is_zstd(stored_)) return stored_;
    zstd_.reset(ZSTD_createDCtx());
    if (allows_long_window_)
      ZSTD_DCtx_setParameter(zstd_.get(), ZSTD_d_windowLogMax, ZSTD_dParam_getBounds(ZSTD_d_windowLogMax).upperBound);
    content_.resize(kChunkBytes);
  }
  while (true) {
    ZSTD_inBuffer in{stored_.data(), stored_.size(), used_};
    ZSTD_outBuffer out{content_.data(), content_.size(), 0};
    const std::size_t wanted = ZSTD_decompressStream(zstd_.get(), &out, &in);
    if (ZSTD_isError(wanted) != 0) return std::nullopt;
    if (std::exchange(used_, in.pos) < in.pos || out.pos > 0) is_in_frame_ = wanted != 0;
    if (out.pos > 0) return ByteView(content_.data(), out.pos);
    if (used_ < stored_.size()) continue;
    if (!read_stored() || (stored_.empty() && is_in_frame_)) return std::nullopt;
    if (stored_.empty()) return ByteView();
  }
}

std::unexpected<Error> damaged_image(const std::string& what) {
  return fail(Code::invalid, "workload.image.damaged", "",
              "the image is damaged: " + what + "; save it or copy it again");
}

Result<void> SizeBudget::take(std::uint64_t bytes) {
  used += std::min(bytes, bytes_max + 1);
  if (used <= bytes_max) return {};
  return fail(Code::invalid, "workload.image.large", "",
              "the image unpacks to more than " + with_commas(bytes_max) + " bytes; --image-limit raises the limit");
}

Result<void> read_decompressed(const std::string& path, SizeBudget& budget, const ByteSink& sink) {
  HF_TRY(Decompressor file, Decompressor::open(path, false));
  while (const std::optional<ByteView> bytes = file.next()) {
    if (bytes->empty()) return {};
    HF_CHECK(budget.take(bytes->size()));
    HF_CHECK(sink(*bytes));
  }
  return damaged_image("compressed data is incomplete or corrupt, or the file cannot be read");
}

}  // namespace holdfast::workload
