#include "evidence/subjects/format.h"

#include <cstring>

#include "base/hash.h"
#include "evidence/names.h"

namespace holdfast::evidence::subjects {
namespace {

// part:     u8 format || u8 overfull || varint differences of the postings || checksum
// progress: u8 format || (u64 written || u64 deleted) for each level || binding || checksum
constexpr char kFormat = 1;
constexpr std::string_view kMember = R"("subject":")";
constexpr std::size_t kPseudonymChars = 22;
constexpr Posting kPostingsEnd = Posting{1} << (kKeyBits + kOffsetBits);
constexpr std::uint64_t kPartsMax = std::uint64_t{1} << 40;  // of 2^52 entries; keeps all products within 64 bits
constexpr std::uint64_t kNamesInFolder = 1024;

/// A pseudonym is a MAC, so eight characters of it are 48 uniform bits. The product moves them into the upper bits.
Key key_of_text(std::string_view pseudonym) {
  return ByteReader(pseudonym).u64() * 0x9e3779b97f4a7c15 >> (64 - kKeyBits);
}

Bytes with_checksum(Bytes content, std::string_view name, const Hash& binding) {
  content += sha256({binding.view(), name, content}).view();
  return content;
}

/// The bytes between the format and the checksum.
std::optional<ByteView> checked_content(ByteView stored, std::string_view name, const Hash& binding) {
  if (stored.size() <= Hash::kSize || stored.front() != kFormat) return std::nullopt;
  const ByteView content = stored.substr(0, stored.size() - Hash::kSize);
  if (sha256({binding.view(), name, content}).view() != stored.substr(content.size())) return std::nullopt;
  return content.substr(1);
}

bool is_consistent(const Progress& progress, const Shape& shape) {
  if (progress.written[0] % shape.parts(0) != 0) return false;
  for (unsigned level = 0; level < kLevels; ++level) {
    if (progress.written[level] > kPartsMax) return false;
    if (progress.deleted[level] > progress.merged_runs(shape, level) * shape.parts(level)) return false;
    if (level == 0) continue;
    const std::uint64_t mergeable_runs = progress.complete_runs(shape, level - 1) / shape.fan();
    if (progress.written[level] > mergeable_runs * shape.parts(level)) return false;
    if (progress.written[level] % shape.fan() != 0) return false;
  }
  return true;
}

}  // namespace

Key key_of(const Pseudonym& subject) { return key_of_text(to_base64url(subject.view())); }

// Entries are canonical JSON, so the member has only this spelling.
void add_postings(ByteView record, std::uint64_t offset, std::vector<Posting>& out) {
  while (record.size() > kMember.size() + kPseudonymChars) {
    const void* const found = ::memmem(record.data(), record.size(), kMember.data(), kMember.size());
    if (found == nullptr) return;
    record.remove_prefix(static_cast<std::size_t>(static_cast<const char*>(found) - record.data()) + kMember.size());
    if (record.size() > kPseudonymChars && record[kPseudonymChars] == '"') {
      out.push_back(posting_of(key_of_text(record), offset));
    }
  }
}

std::string part_name(Run run, std::uint64_t part) {
  std::string name = std::string(kSubjectIndexPrefix) + std::to_string(run.level) + "/";
  if (run.level + 1 == kLevels) {
    name += std::to_string(run.number / kNamesInFolder) + "/" + std::to_string(run.number) + "/";
  }
  return name + std::to_string(part / kNamesInFolder) + "/" + std::to_string(run.number) + "-" + std::to_string(part);
}

Bytes encode_part(const Part& part, std::string_view name, const Hash& binding) {
  Bytes out{kFormat, static_cast<char>(part.is_overfull)};
  Posting previous = 0;
  for (const Posting posting : part.postings) {
    put_varint(out, posting - previous);
    previous = posting;
  }
  return with_checksum(std::move(out), name, binding);
}

std::optional<Part> decode_part(ByteView stored, std::string_view name, const Hash& binding) {
  const auto content = checked_content(stored, name, binding);
  if (!content) return std::nullopt;
  ByteReader in(*content);
  Part out;
  out.is_overfull = in.u8() != 0;
  out.postings.reserve(in.left() / 4);
  for (Posting posting = 0; in.ok() && in.left() > 0;) {
    const std::uint64_t difference = in.varint();
    if (difference >= kPostingsEnd - posting || (difference == 0 && !out.postings.empty())) return std::nullopt;
    posting += difference;
    out.postings.push_back(posting);
  }
  if (!in.done()) return std::nullopt;
  return out;
}

std::vector<Run> Progress::live_runs(const Shape& shape) const {
  std::vector<Run> out;
  for (unsigned level = kLevels; level-- > 0;) {
    for (std::uint64_t number = merged_runs(shape, level); number < complete_runs(shape, level); ++number) {
      out.push_back({level, number});
    }
  }
  return out;
}

Bytes encode_progress(const Progress& progress) {
  Bytes out{kFormat};
  for (unsigned level = 0; level < kLevels; ++level) {
    put_u64(out, progress.written[level]);
    put_u64(out, progress.deleted[level]);
  }
  out += progress.binding.view();
  return with_checksum(std::move(out), kStatePrefix, {});
}

std::optional<Progress> decode_progress(ByteView stored, const Shape& shape) {
  const auto content = checked_content(stored, kStatePrefix, {});
  if (!content) return std::nullopt;
  ByteReader in(*content);
  Progress out;
  for (unsigned level = 0; level < kLevels; ++level) {
    out.written[level] = in.u64();
    out.deleted[level] = in.u64();
  }
  const auto binding = Hash::from(in.take(Hash::kSize));
  if (!binding || !in.done() || !is_consistent(out, shape)) return std::nullopt;
  out.binding = *binding;
  return out;
}

}  // namespace holdfast::evidence::subjects
