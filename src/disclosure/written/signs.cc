#include "disclosure/written/signs.h"

#include <fmt/format.h>

#include <algorithm>

#include "disclosure/written/dates.h"
#include "disclosure/written/durations.h"
#include "disclosure/written/lists.h"
#include "disclosure/written/values.h"

namespace holdfast::written {
namespace {

void note(std::uint64_t& first, std::uint64_t row) {
  if (first == 0) first = row;
}

/// 12.5, as most numbers are written that programs write. Asked first, since it takes no time.
bool is_plain_decimal(std::string_view cell) {
  constexpr std::string_view kDigits = "0123456789";
  const std::size_t point = cell.find_first_not_of(kDigits, cell.starts_with('-') ? 1 : 0);
  if (point == std::string_view::npos || cell[point] != '.') return false;
  const std::size_t places = cell.size() - point - 1;
  return places > 0 && places != 3 && cell.find_first_not_of(kDigits, point + 1) == std::string_view::npos;
}

}  // namespace

void Signs::look(agreement::FieldType type, std::string_view cell, std::uint64_t row) {
  using agreement::FieldType;
  if (type == FieldType::integer || type == FieldType::decimal || type == FieldType::duration ||
      type == FieldType::float_) {
    if (type == FieldType::duration) cell = without_duration_unit(cell);
    const char sign = is_plain_decimal(cell) ? '.' : sign_before_decimals(cell);
    if (sign == '.') note(point, row);
    if (sign == ',') note(comma, row);
  } else if (type == FieldType::date || type == FieldType::time) {
    const DateShape shape = shape_of_date(cell);
    DayOrder& order = shape.year_first ? behind_year : before_year;
    if (shape.first == First::day) note(order.day_first, row);
    if (shape.first == First::month) note(order.month_first, row);
    look_at_date(cell, row, *this);
  } else if (type == FieldType::text_list && !is_list_literal(cell)) {
    for (std::size_t i = 0; i < kListSigns.size(); ++i) {
      if (cell.find(kListSigns[i]) != std::string_view::npos) ++in_lists[i];
    }
  }
}

char Signs::decimal() const {
  if ((point > 0) == (comma > 0)) return '\0';
  return point > 0 ? '.' : ',';
}

std::uint64_t DayOrder::against(First first) const {
  return first == First::day ? month_first : first == First::month ? day_first : 0;
}

char Signs::list_sign(std::string_view cell) const {
  const std::uint64_t most = *std::ranges::max_element(in_lists);
  char out = '\0';
  for (std::size_t i = 0; i < kListSigns.size(); ++i) {
    if (in_lists[i] < most) continue;
    const bool stands_here = cell.find(kListSigns[i]) != std::string_view::npos;
    if (stands_here) return kListSigns[i];
    if (most > 0 && out == '\0') out = kListSigns[i];
  }
  return out;
}

std::string advise_on_date(agreement::FieldType type, std::string_view cell, const Signs& column) {
  const DateShape shape = shape_of_date(cell);
  if (!shape.is_date) return {};
  if (shape.short_year) return "write its year with four digits: 90 may be 1990 or 2090";
  if (type == agreement::FieldType::date && shape.with_time) return "the value has a time of day, which a date field "
                                                                    "cannot hold";
  const DayOrder& order = column.order_of(shape);
  if (order.day_first > 0 && order.month_first > 0) {
    return fmt::format(
        "the column has the day first in row {} and the month first in row {}, so many of its dates are ambiguous; "
        "write all of them as YYYY-MM-DD",
        order.day_first, order.month_first);
  }
  const auto option = [cell](First first) {
    const std::string format = format_of(cell, first);
    const char* const quote = format.find(' ') == std::string::npos ? "" : "\"";
    return format.empty() ? format : fmt::format("--date-format {}FIELD={}{}", quote, format, quote);
  };
  const First first = order.day_first > 0             ? First::day
                      : order.month_first > 0         ? First::month
                      : shape.first != First::unknown ? shape.first
                      : shape.year_first              ? First::month  // as everybody writes it
                      : shape.sign == '.'             ? First::day    // nobody writes the month first with points
                                                      : First::unknown;
  const std::string usual = option(first == First::unknown ? First::month : first);
  if (usual.empty()) return {};
  if (first != First::unknown) return usual + " reads this format";
  return fmt::format("{} reads this format, or {} if the day comes first; the column does not show which",
                     usual, option(First::day).substr(std::string_view("--date-format ").size()));
}

}  // namespace holdfast::written
