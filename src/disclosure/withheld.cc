#include "disclosure/withheld.h"

#include <string.h>  // memmem

#include <algorithm>

#include "disclosure/unicode.h"
#include "disclosure/value.h"

namespace holdfast::disclosure {
namespace {

bool has(ByteView text, ByteView part) { return ::memmem(text.data(), text.size(), part.data(), part.size()); }

/// Is one of the `spellings`, each sized, in `text`? Those shorter than `bytes_min` are not looked for.
bool has_spelling(ByteView text, ByteView spellings, std::size_t bytes_min) {
  for (ByteReader in(spellings); in.left() > 0;) {
    const ByteView spelling = in.sized();
    if (spelling.size() >= bytes_min && has(text, spelling)) return true;
  }
  return false;
}

}  // namespace

void Withheld::add_text(std::string_view text) {
  const std::string composed = to_nfc(text), decomposed = to_nfd(text);
  if (std::max(text.size(), decomposed.size()) < kBytesMin) return;
  Bytes spellings;
  put_sized(spellings, text);
  if (composed != text) put_sized(spellings, composed);
  if (decomposed != text && decomposed != composed) put_sized(spellings, decomposed);
  put_sized(texts_, spellings);
}

void Withheld::add(agreement::FieldType type, ByteView stored) {
  if (type == agreement::FieldType::text) {
    if (const auto text = text_of(stored)) add_text(*text);
  } else if (type == agreement::FieldType::bytes) {
    if (const auto bytes = bytes_of(stored)) add_text(*bytes);
  } else if (type == agreement::FieldType::raw_text || type == agreement::FieldType::json) {
    if (const auto text = verbatim_of(type, stored)) add_text(*text);
  } else if (type == agreement::FieldType::text_list) {
    const auto items = list_of(stored);
    for (std::size_t i = 0; items && i < items->size(); ++i) add_text((*items)[i]);
  }
}

bool Withheld::occurs_in(ByteView output) const {
  for (ByteReader in(texts_); in.left() > 0;) {
    if (has_spelling(output, in.sized(), kBytesMin)) return true;
  }
  return false;
}

bool Withheld::occurs_in(ByteView output, ByteView given) const {
  for (ByteReader in(texts_); in.left() > 0;) {
    const ByteView spellings = in.sized();
    if (has_spelling(output, spellings, kBytesMin) && !has_spelling(given, spellings, 1)) return true;
  }
  return false;
}

}  // namespace holdfast::disclosure
