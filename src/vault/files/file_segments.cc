#include "vault/files/file_segments.h"

#include <algorithm>

#include "vault/keys/cipher.h"

namespace holdfast::vault {
namespace {

constexpr std::size_t kSealedSegmentBytes = kSegmentBytes + kSealBytes;
/// One read fits a processor's second-level cache, sealed and opened.
constexpr std::uint64_t kSegmentsPerRead = 4;

Bytes segment_context(const StoredFileId& id, std::uint64_t number) {
  Bytes out = "holdfast file 1" + Bytes(id.view());
  put_u64(out, number);
  return out;
}

}  // namespace

Result<std::span<const Bytes>> FileReader::read(std::uint64_t offset, std::uint64_t end) {
  HF_ASSERT(offset < end && end <= file_.size_bytes);
  HF_TRY(const Key256 key, Key256::from(file_.key));
  const std::uint64_t first = offset / kSegmentBytes;
  const std::uint64_t count = std::min(kSegmentsPerRead, (end - 1) / kSegmentBytes - first + 1);
  HF_CHECK(store_->read(file_.id, first * kSealedSegmentBytes, count * kSealedSegmentBytes, sealed_));
  segments_.resize(count);
  ByteView rest = sealed_;
  for (std::uint64_t number = first; Bytes & segment : segments_) {
    const std::uint64_t start = number * kSegmentBytes;
    const std::size_t size = std::min<std::uint64_t>(kSegmentBytes, file_.size_bytes - start) + kSealBytes;
    if (rest.size() < size || !unseal(key, segment_context(file_.id, number), rest.substr(0, size), segment)) {
      return fail(
          Code::corrupt, "vault.file.damaged", "file " + to_hex(file_.id.view()),
          "segment " + std::to_string(number) + " of this file is missing or damaged; restore the file from a backup");
    }
    rest.remove_prefix(size);
    if (end - start < segment.size()) segment.resize(end - start);
    if (offset > start) segment.erase(0, offset - start);
    ++number;
  }
  return std::span<const Bytes>(segments_);
}

FileWriter::FileWriter(storage::FileStore& store, std::string media_type, std::string name)
    : store_(store), file_{{}, random_bytes(StoredFile::kKeyBytes), 0, {}, std::move(media_type), std::move(name)} {
  random_bytes(file_.id.bytes.data(), StoredFileId::kSize);
}

FileWriter::FileWriter(storage::FileStore& store, ByteView saved) : store_(store) {
  ByteReader in(saved);
  file_ = StoredFile::decode(in.sized()).value_or(StoredFile());
  hash_.resume(in.sized());
  tail_ = in.sized();
  segments_ = file_.size_bytes / kSegmentBytes;
}

// A resumed upload may seal other bytes under the same number, which is why the nonce is not the number.
Result<void> FileWriter::write_segments(ByteView plaintext) {
  if (plaintext.empty()) return {};
  HF_TRY(const Key256 key, Key256::from(file_.key));
  const std::uint64_t offset = segments_ * kSealedSegmentBytes;
  hash_.add(plaintext);
  sealed_.clear();
  sealed_.reserve((plaintext.size() / kSegmentBytes + 1) * kSealedSegmentBytes);
  for (std::size_t at = 0; at < plaintext.size(); at += kSegmentBytes)
    seal(key, segment_context(file_.id, segments_++), plaintext.substr(at, kSegmentBytes), sealed_);
  return store_.write(file_.id, offset, sealed_);
}

Result<void> FileWriter::append(ByteView bytes) {
  file_.size_bytes += bytes.size();
  if (!tail_.empty()) {
    const std::size_t taken = std::min(bytes.size(), kSegmentBytes - tail_.size());
    tail_.append(bytes.substr(0, taken));
    bytes.remove_prefix(taken);
    if (tail_.size() < kSegmentBytes) return {};
    HF_CHECK(write_segments(tail_));
  }
  const std::size_t whole = bytes.size() / kSegmentBytes * kSegmentBytes;
  tail_ = bytes.substr(whole);
  return write_segments(bytes.substr(0, whole));
}

Bytes FileWriter::state() const {
  Bytes out;
  for (const Bytes& part : {file_.encode(), hash_.save(), tail_}) put_sized(out, part);
  return out;
}

Result<void> FileWriter::finish_unsynced() {
  HF_CHECK(write_segments(tail_));
  file_.sha256 = hash_.finish();
  return {};
}

Result<void> FileWriter::finish() {
  HF_CHECK(finish_unsynced());
  return sync();
}

}  // namespace holdfast::vault
