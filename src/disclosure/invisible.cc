#include "disclosure/invisible.h"

#include <utf8proc.h>

#include "base/ascii.h"
#include "base/plain.h"
#include "disclosure/unicode.h"

namespace holdfast::disclosure {
namespace {

struct CodePoint {
  utf8proc_int32_t value;
  std::size_t bytes;
};

/// A byte that is no UTF-8 counts as one visible character.
CodePoint first_point(std::string_view text) {
  utf8proc_int32_t point = 0;
  const auto size = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                     static_cast<utf8proc_ssize_t>(text.size()), &point);
  return size > 0 ? CodePoint{point, static_cast<std::size_t>(size)} : CodePoint{0xFFFD, 1};
}

bool is_padding(std::string_view text, CodePoint point) {
  return trimmed(text.substr(0, point.bytes)).empty() || turns_writing(static_cast<char32_t>(point.value));
}

bool is_invisible(std::string_view text, CodePoint point) {
  return point.value != 0xFFFD && (utf8proc_get_property(point.value)->ignorable || is_padding(text, point));
}

bool is_emoji(utf8proc_int32_t point) {
  const bool is_skin_tone = point >= 0x1F3FB && point <= 0x1F3FF;
  return is_skin_tone || utf8proc_get_property(point)->boundclass == UTF8PROC_BOUNDCLASS_EXTENDED_PICTOGRAPHIC;
}

/// A letter or mark of a script in which joiners change the writing. Latin, Greek, Cyrillic and the wide scripts of
/// East Asia are not among them.
bool is_shaped(utf8proc_int32_t point) {
  const auto category = utf8proc_category(point);
  return point >= 0x0590 && (point < 0x1D00 || point > 0x2BFF) && category >= UTF8PROC_CATEGORY_LU &&
         category <= UTF8PROC_CATEGORY_ME && utf8proc_charwidth(point) < 2;
}

/// True if an ignorable character changes how its neighbours look (The Unicode Standard, sections 23.2 and 23.4; UTS
/// #51). `base` is the last visible character before it, and `next` the character after it. Either is 0 at an end.
bool affects_shape(utf8proc_int32_t base, utf8proc_int32_t point, utf8proc_int32_t next) {
  constexpr int kVirama = 9;
  if (point == 0x200D) return is_shaped(base) || (is_emoji(base) && is_emoji(next));
  if (point == 0x200C)
    return is_shaped(base) && (is_shaped(next) || utf8proc_get_property(base)->combining_class == kVirama);
  const bool is_selector = (point >= 0xFE00 && point <= 0xFE0F) || (point >= 0xE0100 && point <= 0xE01EF) ||
                           (point >= 0x180B && point <= 0x180F);
  if (is_selector) return base >= 0x0590 || is_emoji(base) || next == 0x20E3;  // the last makes a keycap
  if (point >= 0xE0020 && point <= 0xE007F) return base == 0x1F3F4;            // the tags of a region's flag
  if (point == 0x034F) return utf8proc_get_property(next)->combining_class != 0;
  return point == 0x115F || point == 0x1160;  // they complete a Hangul syllable
}

std::string without_hidden(std::string_view text) {
  std::string out;
  utf8proc_int32_t base = 0;
  while (!text.empty()) {
    const CodePoint point = first_point(text);
    const std::string_view bytes = text.substr(0, point.bytes);
    text.remove_prefix(point.bytes);
    if (utf8proc_get_property(point.value)->ignorable) {
      if (affects_shape(base, point.value, text.empty() ? 0 : first_point(text).value)) out += bytes;
      continue;
    }
    base = point.value;
    const bool is_no_break_space = base == 0x00A0 || base == 0x2007 || base == 0x202F;
    out += is_no_break_space ? " " : base == 0x2011 ? "-" : bytes;
  }
  return out;
}

}  // namespace

std::string visible_id(std::string_view written) {
  return is_ascii(written) ? std::string(trimmed(written)) : to_nfc(trimmed(without_hidden(written)));
}

bool has_hidden_characters(std::string_view written) {
  return !is_ascii(written) && without_hidden(written) != written;
}

bool is_blank(std::string_view text) {
  while (!text.empty()) {
    const CodePoint point = first_point(text);
    if (!is_invisible(text, point)) return false;
    text.remove_prefix(point.bytes);
  }
  return true;
}

std::string without_invisible(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const CodePoint point = first_point(text);
    if (!is_invisible(text, point)) out += text.substr(0, point.bytes);
    text.remove_prefix(point.bytes);
  }
  return out;
}

std::string_view trim_invisible(std::string_view text) {
  const auto is_graphic = [](char c) { return c > ' ' && c < 0x7F; };
  if (text.empty() || (is_graphic(text.front()) && is_graphic(text.back()))) return text;
  std::size_t begin = 0, end = 0;
  for (std::size_t at = 0; at < text.size();) {
    const CodePoint point = first_point(text.substr(at));
    if (!is_padding(text.substr(at), point)) {
      if (end == 0) begin = at;
      end = at + point.bytes;
    }
    at += point.bytes;
  }
  return text.substr(begin, end - begin);
}

}  // namespace holdfast::disclosure
