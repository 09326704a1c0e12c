#include <algorithm>
#include <cstdint>
#include <functional>

#include "base/hash.h"
#include "base/result.h"
#include "evidence/subjects/format.h"

/// The input gets a valid checksum, because the parsers would otherwise reject nearly all of it at once.
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast;
  using namespace evidence::subjects;
  const ByteView in(reinterpret_cast<const char*>(data), size);
  const Hash binding;
  const Bytes stored = Bytes(in).append(sha256({binding.view(), kStatePrefix, in}).view());
  if (const auto part = decode_part(stored, kStatePrefix, binding)) {
    HF_ASSERT(std::adjacent_find(part->postings.begin(), part->postings.end(), std::greater_equal<>()) ==
              part->postings.end());
    HF_ASSERT(decode_part(encode_part(*part, "name", binding), "name", binding) == part);
  }
  if (const auto progress = decode_progress(stored, {})) HF_ASSERT(encode_progress(*progress) == stored);
  std::vector<Posting> postings;
  add_postings(in, 7, postings);
  for (const Posting posting : postings) HF_ASSERT(offset_in(posting) == 7 && key_in(posting) >> kKeyBits == 0);
  return 0;
}
