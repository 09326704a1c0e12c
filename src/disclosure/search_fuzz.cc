#include <algorithm>

#include "disclosure/search.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast;
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (!is_utf8(text)) return 0;
  for (const auto kind : {agreement::Index::Search::words, agreement::Index::Search::prefixes}) {
    const auto indexed = disclosure::indexed_terms(kind, text);
    const auto searched = disclosure::searched_terms(kind, text);
    if (!searched || !disclosure::check_word_count(kind, text)) continue;
    // A text that can be stored and searched for finds itself.
    for (const std::string& term : *searched) HF_ASSERT(is_utf8(term) && std::ranges::count(indexed, term) > 0);
  }
  return 0;
}
