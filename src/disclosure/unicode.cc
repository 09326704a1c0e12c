#include "disclosure/unicode.h"

#include <utf8proc.h>

#include <algorithm>
#include <vector>

#include "base/ascii.h"

namespace holdfast::disclosure {
namespace {

/// Calls `each(bytes of one code point, code point)` until it answers false.
template <class Each>
void for_each_point(std::string_view text, Each each) {
  while (!text.empty()) {
    utf8proc_int32_t point = 0;
    const auto size = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                       static_cast<utf8proc_ssize_t>(text.size()), &point);
    if (size <= 0 || !each(text.substr(0, static_cast<std::size_t>(size)), point)) return;
    text.remove_prefix(static_cast<std::size_t>(size));
  }
}

bool has_long_run_of_marks(std::string_view text) {
  constexpr int run_max = 32;
  int run = 0;
  for_each_point(text, [&run](std::string_view, utf8proc_int32_t point) {
    run = utf8proc_get_property(point)->combining_class != 0 ? run + 1 : 0;
    return run <= run_max;
  });
  return run > run_max;
}

/// Calls `each(bytes of one code point, index of its character)` until it answers false.
template <class Each>
void for_each_character(std::string_view text, Each each) {
  utf8proc_int32_t before = 0, state = 0;
  std::size_t index = 0;
  bool first = true;
  for_each_point(text, [&](std::string_view bytes, utf8proc_int32_t point) {
    if (!first && utf8proc_grapheme_break_stateful(before, point, &state)) ++index;
    first = false;
    before = point;
    return each(bytes, index);
  });
}

/// The canonical ordering (Unicode, 3.11).
void sort_marks(std::vector<utf8proc_int32_t>& points) {
  const auto class_of = [](utf8proc_int32_t point) -> int { return utf8proc_get_property(point)->combining_class; };
  for (auto run = points.begin(); run != points.end();) {
    const auto end = std::ranges::find(run, points.end(), 0, class_of);
    if (end - run > 1) std::ranges::stable_sort(run, end, {}, class_of);
    run = end == run ? end + 1 : end;
  }
}

/// Gives the result of utf8proc_map, whose own sort is quadratic. A run of marks can arise only on the way, from
/// characters such as U+0F73 or from dropped ones.
std::string mapped(std::string_view text, int options) {
  if (has_long_run_of_marks(text)) return std::string(text);  // Existing tokens depend on this.
  constexpr utf8proc_ssize_t parts_max = 32;                  // U+FDFA has the most, 18.
  const auto flags = static_cast<utf8proc_option_t>(UTF8PROC_STABLE | options);
  std::vector<utf8proc_int32_t> points;
  points.reserve(text.size() + 1);
  std::size_t read_bytes = 0;
  for_each_point(text, [&](std::string_view bytes, utf8proc_int32_t point) {
    utf8proc_int32_t parts[parts_max];
    const auto count = utf8proc_decompose_char(point, parts, parts_max, flags, nullptr);
    if (count < 0 || count > parts_max) return false;
    points.insert(points.end(), parts, parts + count);
    read_bytes += bytes.size();
    return true;
  });
  if (read_bytes != text.size()) return std::string(text);  // not UTF-8, which no stored text is
  sort_marks(points);
  points.push_back(0);  // The encoder works in place, and appends a zero byte.
  const auto size = utf8proc_reencode(points.data(), std::ssize(points) - 1, flags);
  if (size < 0) return std::string(text);
  return {reinterpret_cast<const char*>(points.data()), static_cast<std::size_t>(size)};
}

bool shows_nothing(utf8proc_int32_t point) {
  const auto category = utf8proc_category(point);
  return category == UTF8PROC_CATEGORY_ZS || category == UTF8PROC_CATEGORY_ZL || category == UTF8PROC_CATEGORY_ZP ||
         point == '\t' || point == '\n' || point == '\r' || point == 0x200B || point == 0x2060 || point == 0xFEFF;
}

}  // namespace

std::string to_nfc(std::string_view text) {
  return is_ascii(text) ? std::string(text) : mapped(text, UTF8PROC_COMPOSE);
}

std::string to_nfd(std::string_view text) {
  return is_ascii(text) ? std::string(text) : mapped(text, UTF8PROC_DECOMPOSE);
}

std::string fold_case(std::string_view text) {
  if (!is_ascii(text)) return mapped(text, UTF8PROC_COMPOSE | UTF8PROC_CASEFOLD);
  return ascii_lower(text);
}

std::string fold_compatible(std::string_view text) {
  if (is_ascii(text)) return fold_case(text);
  return mapped(text, UTF8PROC_COMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE);
}

std::string fold_width(std::string_view text, bool keep_joiners) {
  if (is_ascii(text)) return std::string(text);
  std::string out;
  for_each_point(text, [&](std::string_view bytes, utf8proc_int32_t point) {
    const utf8proc_property_t& property = *utf8proc_get_property(point);
    if (property.ignorable && !(keep_joiners && (point == 0x200C || point == 0x200D))) return true;
    if (property.decomp_type == UTF8PROC_DECOMP_TYPE_WIDE || property.decomp_type == UTF8PROC_DECOMP_TYPE_NARROW) {
      out += mapped(bytes, UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT);
    } else {
      out += bytes;
    }
    return true;
  });
  return to_nfc(out);
}

std::string to_lower(std::string_view text) {
  if (is_ascii(text)) return fold_case(text);
  std::string out;
  for_each_point(to_nfc(text), [&out](std::string_view, utf8proc_int32_t point) {
    utf8proc_uint8_t bytes[4];
    const auto size = utf8proc_encode_char(utf8proc_tolower(point), bytes);
    out.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
    return true;
  });
  return to_nfc(out);
}

bool has_lowercase(std::string_view text) {
  bool found = false;
  for_each_point(text, [&found](std::string_view, utf8proc_int32_t point) {
    found = utf8proc_category(point) == UTF8PROC_CATEGORY_LL;
    return !found;
  });
  return found;
}

std::string without_greek_accents(std::string_view text) {
  std::string out;
  bool greek = false;
  for_each_point(text, [&](std::string_view bytes, utf8proc_int32_t point) {
    const bool mark = utf8proc_get_property(point)->combining_class != 0;
    if (!mark) greek = point >= 0x0370 && point <= 0x03FF;
    if (!mark || !greek) out += bytes;
    return true;
  });
  return out;
}

std::string unicode_version() { return std::string(utf8proc_unicode_version()) + "/" + utf8proc_version(); }

std::string_view trimmed(std::string_view text) {
  const auto plain = [](char c) { return c > ' ' && c < 0x7F; };
  if (text.empty() || (plain(text.front()) && plain(text.back()))) return text;
  std::string_view kept = text.substr(0, 0);
  for_each_point(text, [&](std::string_view bytes, utf8proc_int32_t point) {
    if (shows_nothing(point)) return true;
    const char* const begin = kept.empty() ? bytes.data() : kept.data();
    kept = {begin, static_cast<std::size_t>(bytes.data() + bytes.size() - begin)};
    return true;
  });
  return kept;
}

std::string first_characters(std::string_view text, std::size_t count, std::size_t points_max) {
  // When the character behind the last one wanted is ASCII too, nothing can attach itself to what is cut.
  if (is_ascii(text.substr(0, count + 1))) return std::string(text.substr(0, count));
  std::string kept;
  std::size_t character = 0, points = 0;
  for_each_character(text, [&](std::string_view bytes, std::size_t index) {
    if (index >= count) return false;
    points = index == character ? points + 1 : 1;
    character = index;
    if (points <= points_max) kept.append(bytes);
    return true;
  });
  // Normalised after the cut: canonically equivalent texts have the same boundaries (UAX #29 §3.1), and so a long
  // text need not be normalised for its first three characters.
  return to_nfc(kept);
}

bool is_longer_than(std::string_view text, std::size_t count) {
  bool longer = false;
  for_each_character(text, [&](std::string_view, std::size_t index) {
    longer = index >= count;
    return !longer;
  });
  return longer;
}

}  // namespace holdfast::disclosure
