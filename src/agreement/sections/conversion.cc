// What becomes of values that were deposited when their field had another type (`convert` of a field). How texts wrote
// them stands in Conversion::dates: of a date its patterns, of a number the sign before its decimals, of a time its
// zone.
#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "agreement/syntax/terms.h"
#include "base/clock.h"

namespace holdfast::agreement {
namespace {

constexpr std::size_t kDatesMax = 10, kValuesMax = 1000;
constexpr std::string_view kRemoved = "removed";

/// "DD.MM.YYYY": each of year, month and day once, and what stands between.
bool is_date_pattern(std::string_view text) {
  if (text.size() > 32) return false;
  for (const std::string_view part : {"YYYY", "MM", "DD"}) {
    const std::size_t at = text.find(part);
    if (at == std::string_view::npos) return false;
    if (std::ranges::count(text, part.front()) != static_cast<std::ptrdiff_t>(part.size())) return false;
  }
  return std::ranges::none_of(text, [](char c) { return c >= '0' && c <= '9'; });
}

bool is_zone(std::string_view text) {
  return text == "UTC" || (text.size() == 6 && (text[0] == '+' || text[0] == '-') && text[3] == ':' &&
                           from_rfc3339("2000-01-01T00:00:00" + std::string(text)));
}

bool is_whole(std::string_view text) {
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc() && end == text.data() + text.size() && std::to_string(value) == text;
}

bool is_decimal(std::string_view text) {
  const std::size_t point = text.find('.');
  const std::string_view digits = point == std::string_view::npos ? "0" : text.substr(point + 1);
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  const std::string_view whole = text.substr(0, point);
  return (is_whole(whole) || whole == "-0") && !digits.empty() && whole.size() + digits.size() <= 18 &&
         std::ranges::all_of(digits, is_digit);
}

/// What a value of the type is written like, to be named in `convert`; empty for the types that take none there.
std::string_view example_of(FieldType type) {
  switch (type) {
    case FieldType::text:
    case FieldType::text_list:
    case FieldType::raw_text:
      return "a string";
    case FieldType::integer:
      return "a whole number such as 3";
    case FieldType::decimal:
    case FieldType::float_:
      return "a number such as 12.50";
    case FieldType::boolean:
      return "true or false";
    case FieldType::date:
      return "a date such as 1990-04-01";
    case FieldType::time:
    case FieldType::duration:
    case FieldType::bytes:
    case FieldType::json:
    case FieldType::subject:
    case FieldType::file:
      break;
  }
  return {};
}

bool is_one(FieldType type, std::string_view text) {
  switch (type) {
    case FieldType::text:
    case FieldType::text_list:
    case FieldType::raw_text:
      return !text.empty();
    case FieldType::integer:
      return is_whole(text);
    case FieldType::decimal:
    case FieldType::float_:
      return is_decimal(text);
    case FieldType::boolean:
      return text == "true" || text == "false";
    case FieldType::date:
      return days_from_date(text).has_value();
    default:
      return false;
  }
}

/// The new value that `node` says; empty for one that goes.
std::optional<std::string> new_value(const Node& node, FieldType type, Findings& findings) {
  const std::string_view example = example_of(type);
  const std::string expected = example.empty() ? std::string("'removed'") : fmt::format("{}, or 'removed'", example);
  const std::string* const text = text_of(node, expected, findings);
  if (!text) return std::nullopt;
  if (*text == kRemoved) return std::string();
  if (is_one(type, *text)) return *text;
  add_expected("agreement.convert.value", node, expected, findings);
  return std::nullopt;
}

}  // namespace

void read_conversion(const Node& node, Field& field, Draft& draft) {
  Findings& findings = draft.findings;
  Conversion out;
  const Terms terms(node, "a conversion", {"dates", "decimals", "timezone", "values", "else"},
                    findings);
  if (const Node* dates = terms.optional("dates")) {
    if (field.type != FieldType::date) {
      findings.add(
          "agreement.convert.dates", dates->at,
          fmt::format("'{}' is {}; 'dates' is only valid for a date field", field.name, to_string(field.type)));
    }
    each_text(*dates, "date formats such as DD.MM.YYYY", true, findings, [&](const Node& item) {
      if (is_date_pattern(item.text) && out.dates.size() < kDatesMax) {
        out.dates.push_back(item.text);
      } else {
        add_expected("agreement.convert.dates", item,
                     "a date format made of YYYY, MM and DD, such as DD.MM.YYYY (at most 10 formats)", findings);
      }
    });
  }
  if (const Node* decimals = terms.optional("decimals")) {
    const std::string expected = "the decimal separator of the old values, \".\" or \",\"";
    const std::string* const sign = text_of(*decimals, expected, findings);
    const bool is_number =
        field.type == FieldType::decimal || field.type == FieldType::integer || field.type == FieldType::float_;
    if (sign && (!is_number || (*sign != "." && *sign != ","))) {
      add_expected("agreement.convert.decimals", *decimals, expected + ", on an integer or decimal field", findings);
    }
    if (sign) out.dates.push_back(*sign);
  }
  if (const Node* zone = terms.optional("timezone")) {
    const std::string expected = "the time zone of old values that have none (UTC or an offset such as +02:00)";
    const std::string* const text = text_of(*zone, expected, findings);
    if (text && (field.type != FieldType::time || !is_zone(*text))) {
      add_expected("agreement.convert.timezone", *zone, expected + ", on a time field", findings);
    }
    if (text) out.dates.push_back(*text);
  }
  if (const Node* values = terms.optional("values")) {
    if (values->kind != Node::Kind::map || values->members.empty() || values->members.size() > kValuesMax) {
      findings.add("agreement.term.type", values->at,
                   "expected a mapping from old values to new values, with at most 1000 entries");
    }
    for (const Node::Member& member : values->members) {
      if (auto now = new_value(member.value, field.type, findings)) out.values.push_back({member.key, *std::move(now)});
    }
  }
  if (const Node* rest = terms.optional("else")) out.rest = new_value(*rest, field.type, findings);
  field.convert = std::make_shared<const Conversion>(std::move(out));
}

std::string Conversion::text() const {
  std::vector<std::string> out;
  const auto becomes = [](const std::string& value) {
    return value.empty() ? "is " + std::string(kRemoved) : fmt::format("becomes '{}'", value);
  };
  const std::string how = dates.empty() ? std::string() : dates.front();
  if (how == "." || how == ",") {
    out.push_back(fmt::format("'{}' stood before decimals", how));
  } else if (is_zone(how)) {
    out.push_back("times without a zone were of " + how);
  } else if (!how.empty()) {
    out.push_back(fmt::format("dates were written {}", fmt::join(dates, " or ")));
  }
  for (const auto& [was, now] : values) out.push_back(fmt::format("'{}' {}", was, becomes(now)));
  if (rest) out.push_back("what cannot be converted " + becomes(*rest));
  return fmt::format("{}", fmt::join(out, ", "));
}

}  // namespace holdfast::agreement
