#include "disclosure/written/convert.h"

#include <algorithm>

#include "base/json.h"
#include "disclosure/lookup.h"
#include "disclosure/unicode.h"
#include "disclosure/value.h"
#include "disclosure/written/durations.h"
#include "disclosure/written/times.h"
#include "disclosure/written/values.h"

namespace holdfast::written {
namespace {

using agreement::FieldType;
using disclosure::text_of;

/// As a CSV file has it; nothing of what is no single text.
std::optional<std::string> as_cell(FieldType type, ByteView encoded) {
  if (type == FieldType::text) {
    const auto text = text_of(encoded);
    return text ? std::optional<std::string>(*text) : std::nullopt;
  }
  if (type == FieldType::raw_text || type == FieldType::json) {
    const auto text = disclosure::verbatim_of(type, encoded);
    return text ? std::optional<std::string>(*text) : std::nullopt;
  }
  if (type == FieldType::text_list || type == FieldType::bytes || type == FieldType::subject || type == FieldType::file)
    return std::nullopt;
  std::string json;
  if (!disclosure::append_json(json, type, encoded)) return std::nullopt;
  // What is quoted has nothing in it to escape: digits, signs and the letters of a time.
  if (json.starts_with('"')) json = json.substr(1, json.size() - 2);
  return type == FieldType::duration ? json + "s" : json;
}

bool says_the_same(FieldType from, FieldType to) {
  // Only a deposit can make a reference, because the vault has to link it to the person.
  if (to == FieldType::bytes || to == FieldType::subject) return false;
  const auto is_exact = [](FieldType type) { return type == FieldType::integer || type == FieldType::decimal; };
  const bool are_numbers = is_exact(from) && (is_exact(to) || to == FieldType::float_);
  return are_numbers || from == FieldType::text || is_text(to);
}

std::string as_typed(std::string_view text) { return disclosure::comparable_as({agreement::FindBy::As::name}, text); }

/// As a deposit takes it.
std::optional<Bytes> deposited(FieldType type, std::string_view text) {
  Result<Bytes> value = disclosure::value_from_text(type, text);
  return value ? std::optional(*std::move(value)) : std::nullopt;
}

std::optional<Bytes> one_text(std::string_view text) {
  std::string list = "[";
  append_json_string(list, text);
  return deposited(FieldType::text_list, list + "]");
}

/// Of a value that an agreement names; an empty one is none.
std::optional<Bytes> said(FieldType type, const std::string& value) {
  if (value.empty()) return Bytes();
  return type == FieldType::text_list ? one_text(value) : deposited(type, value);
}

/// "1.4.1990" by "DD.MM.YYYY": a day and a month may have one digit where the next character ends them.
std::optional<Bytes> read_day(std::string_view pattern, std::string_view text) {
  std::string year, month, day;
  while (!pattern.empty()) {
    const char what = pattern.front();
    std::string* const into = what == 'Y' ? &year : what == 'M' ? &month : what == 'D' ? &day : nullptr;
    if (into == nullptr) {
      if (text.empty() || text.front() != what) return std::nullopt;
      pattern.remove_prefix(1);
      text.remove_prefix(1);
      continue;
    }
    const std::size_t size = what == 'Y' ? 4 : 2;
    pattern.remove_prefix(size);
    while (into->size() < size && !text.empty() && text.front() >= '0' && text.front() <= '9') {
      into->push_back(text.front());
      text.remove_prefix(1);
    }
    const bool is_short = size == 2 && into->size() == 1;
    const bool ends = pattern.empty() ? text.empty() : !text.empty() && text.front() == pattern.front();
    if (is_short && ends) into->insert(0, 1, '0');
    if (into->size() != size) return std::nullopt;
  }
  return text.empty() ? deposited(FieldType::date, year + "-" + month + "-" + day) : std::nullopt;
}

/// What a text says as a value of a type. Neither: it says none.
struct Read {
  std::optional<Bytes> value;
  bool several = false;  ///< it says one or the other: somebody has to tell which
};

/// By the patterns that the agreement names, and as an import reads a date. Each must say the same day.
Read read_dates(const agreement::Conversion& agreed, std::string_view text) {
  Read out;
  if (const auto usual = read_date(text)) out.value = deposited(FieldType::date, *usual);
  for (const std::string& pattern : agreed.dates) {
    const auto day = read_day(pattern, text);
    out.several = out.several || (day && out.value && *day != *out.value);
    if (!out.value) out.value = day;
  }
  return out;
}

/// A text that somebody typed or a program wrote, read as an import reads the cell of a table.
Read read_text(FieldType type, const agreement::Conversion& agreed, std::string_view text) {
  if (type == FieldType::date) return read_dates(agreed, text);
  // A list in JSON is no text that anybody typed; what else has brackets may be.
  if (type == FieldType::text_list && !text.starts_with('[')) return {one_text(text)};
  // An agreement cannot name the decimal sign of a duration, so it is the point.
  if (type == FieldType::duration) return {deposited(type, read_clock_or_period(text).value_or(std::string(text)))};
  const bool is_number = type == FieldType::decimal || type == FieldType::integer || type == FieldType::float_;
  Writing writing;
  writing.commas_between = false;
  if (!agreed.dates.empty()) {
    // What the agreement's reader let pass: a sign before decimals, and UTC or an offset.
    if (is_number) writing.decimal = agreed.dates.front();
    if (type == FieldType::time) writing.zone = *Zone::parse(agreed.dates.front());
  }
  if (is_number && writing.decimal.empty() && is_two_numbers(text)) return {{}, true};
  const auto cell = read_value(type, text, writing);
  auto value = cell ? deposited(type, *cell) : std::nullopt;
  if (!value && type == FieldType::text_list) value = one_text(text);
  return {std::move(value), !cell && is_without_zone(cell.error())};
}

}  // namespace

std::optional<Bytes> convert(const agreement::Field& field, ByteView encoded) {
  const auto from = disclosure::stored_type(encoded);
  if (from == field.type) return Bytes(encoded);
  if (!from) return std::nullopt;
  static const agreement::Conversion kNothingAgreed;
  const agreement::Conversion& agreed = field.convert ? *field.convert : kNothingAgreed;
  const auto text = as_cell(*from, encoded);
  if (text) {
    const std::string typed = as_typed(*text);
    const auto named =
        std::ranges::find_if(agreed.values, [&](const auto& one) { return as_typed(one.first) == typed; });
    if (named != agreed.values.end()) return said(field.type, named->second);
  }
  if (text && field.type == FieldType::raw_text) return deposited(field.type, *text);
  const std::string_view shown = text ? disclosure::trimmed(*text) : std::string_view();
  if (text && shown.empty()) return Bytes();
  if (text && says_the_same(*from, field.type)) {
    if (*from == FieldType::text && field.type != FieldType::text_list && is_nothing(shown)) return Bytes();
    Read read = *from == FieldType::text ? read_text(field.type, agreed, shown) : Read{deposited(field.type, *text)};
    // Neither reading is taken, nor what `else` says.
    if (read.several) return std::nullopt;
    if (read.value) return std::move(read.value);
  }
  return agreed.rest ? said(field.type, *agreed.rest) : std::nullopt;
}

}  // namespace holdfast::written
