#include "disclosure/form.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "agreement/form.h"
#include "base/json.h"
#include "disclosure/place.h"
#include "disclosure/unicode.h"
#include "disclosure/value.h"

namespace holdfast::disclosure {
namespace {

using agreement::FieldType;
using Kind = agreement::Form::Kind;
__extension__ using Wide = __int128;

constexpr std::int64_t kDayMs = 86'400'000;
constexpr std::int64_t kZoneAheadMaxMs = 14 * 3'600'000;
constexpr int kOldestBandFrom = 90;

Wide floor_div(Wide a, Wide b) { return a / b - ((a % b != 0 && (a < 0) != (b < 0)) ? 1 : 0); }

Wide power_of_ten(int exponent) {
  Wide out = 1;
  while (exponent-- > 0) out *= 10;
  return out;
}

std::unexpected<Error> not_stored(FieldType type) {
  return fail(Code::corrupt, "disclosure.value.stored", "",
              fmt::format("a stored value is not of type {}; it may have been deposited when the agreement gave its "
                          "field another type",
                          agreement::to_string(type)));
}

std::chrono::year_month_day day_of(std::int64_t days) {
  return std::chrono::sys_days(std::chrono::days(static_cast<std::int32_t>(days)));
}

/// Of a date or a time, in UTC.
Result<std::chrono::year_month_day> calendar_day(FieldType type, ByteView encoded) {
  if (type == FieldType::date) {
    if (const auto days = days_of(encoded)) return day_of(*days);
  } else if (const auto at = time_of(encoded)) {
    return day_of(static_cast<std::int64_t>(floor_div(*at, kDayMs)));
  }
  return not_stored(type);
}

/// The largest whole number not above the value; of a duration, in seconds.
Result<std::int64_t> whole_part(FieldType type, ByteView encoded) {
  if (type == FieldType::integer) {
    if (const auto value = integer_of(encoded)) return *value;
  } else if (type == FieldType::duration) {
    if (const auto ms = duration_ms_of(encoded)) return *ms / 1000;
  } else if (const auto value = decimal_of(encoded)) {
    return static_cast<std::int64_t>(floor_div(value->mantissa, power_of_ten(value->scale)));
  }
  return not_stored(type);
}

Result<std::string_view> stored_text(ByteView encoded) {
  if (const auto text = text_of(encoded)) return *text;
  return not_stored(FieldType::text);
}

/// Completed years on the UTC day of `now`; someone born on 29 February is a year older on 1 March.
int age_on(std::chrono::year_month_day born, UnixMillis now) {
  const auto today = day_of(static_cast<std::int64_t>(floor_div(now, kDayMs)));
  const int years = static_cast<int>(today.year()) - static_cast<int>(born.year());
  const bool had_birthday = std::pair(today.month(), today.day()) >= std::pair(born.month(), born.day());
  return had_birthday ? years : years - 1;
}

/// Tells the reader that a value is held and that the form cannot be made of it.
Outcome append_unformed(std::string& out) {
  out += "null";
  return Outcome::given;
}

// One function a form: each appends what it makes of a stored value.

Result<Outcome> append_year(std::string& out, FieldType type, ByteView encoded) {
  HF_TRY(const auto day, calendar_day(type, encoded));
  fmt::format_to(std::back_inserter(out), "\"{:04}\"", static_cast<int>(day.year()));
  return Outcome::given;
}

Result<Outcome> append_month(std::string& out, FieldType type, ByteView encoded) {
  HF_TRY(const auto day, calendar_day(type, encoded));
  fmt::format_to(std::back_inserter(out), "\"{:04}-{:02}\"", static_cast<int>(day.year()),
                 static_cast<unsigned>(day.month()));
  return Outcome::given;
}

Result<Outcome> append_age_band(std::string& out, FieldType type, ByteView encoded, int width, UnixMillis now) {
  HF_TRY(const auto born, calendar_day(type, encoded));
  // East of Greenwich a child can be born on a day that has not begun in UTC.
  if (age_on(born, now + kZoneAheadMaxMs) < 0) return append_unformed(out);
  const int age = std::max(age_on(born, now), 0);
  const int oldest = (kOldestBandFrom + width - 1) / width * width;
  const int low = age / width * width;
  if (low >= oldest) {
    fmt::format_to(std::back_inserter(out), "\"{}+\"", oldest);
  } else {
    fmt::format_to(std::back_inserter(out), "\"{}..{}\"", low, low + width - 1);
  }
  return Outcome::given;
}

Result<Outcome> append_range(std::string& out, FieldType type, ByteView encoded, std::int64_t width) {
  HF_TRY(const auto whole, whole_part(type, encoded));
  const Wide low = floor_div(whole, width) * width;  // may lie below the least 64-bit integer
  fmt::format_to(std::back_inserter(out), "\"{}..{}\"", low, low + width - 1);
  return Outcome::given;
}

Result<Outcome> append_first(std::string& out, ByteView encoded, std::size_t count) {
  HF_TRY(const auto text, stored_text(encoded));
  append_json_string(out, first_characters(text, count, Former::kClusterPointsMax));
  return Outcome::given;
}

Result<Outcome> append_place(std::string& out, ByteView encoded, int decimals) {
  HF_TRY(const auto text, stored_text(encoded));
  if (is_empty_value(FieldType::text, encoded)) return Outcome::left_out;
  const auto place = rounded_place(text, decimals);
  if (!place) return append_unformed(out);
  append_json_string(out, *place);
  return Outcome::given;
}

/// Whatever the form, bytes that are no value of the type are corrupt, and no token is made of them.
bool is_stored_value(FieldType type, ByteView encoded) {
  switch (type) {
    case FieldType::text:
      return text_of(encoded).has_value();
    case FieldType::integer:
      return integer_of(encoded).has_value();
    case FieldType::decimal:
      return decimal_of(encoded).has_value();
    case FieldType::boolean:
      return boolean_of(encoded).has_value();
    case FieldType::date:
      return days_of(encoded).has_value();
    case FieldType::time:
      return time_of(encoded).has_value();
    case FieldType::duration:
      return duration_ms_of(encoded).has_value();
    case FieldType::bytes:
      return bytes_of(encoded).has_value();
    case FieldType::text_list:
      return list_of(encoded).has_value();
    case FieldType::float_:
      return float_of(encoded).has_value();
    case FieldType::json:
    case FieldType::raw_text:
    case FieldType::subject:
      return verbatim_of(type, encoded).has_value();
    case FieldType::file:
      return false;  // It has no token.
  }
  return false;
}

}  // namespace

Result<Former> Former::create(const agreement::Field& field, agreement::Form form,
                              std::shared_ptr<const TokenKey> token) {
  if (!agreement::fits(form, field.type) || (form.kind == Kind::token && token == nullptr)) {
    return fail(Code::internal, "disclosure.form.unfit", field.name,
                fmt::format("a value of type {} cannot be released as '{}'; a valid agreement never requires this",
                            agreement::to_string(field.type), form.text()));
  }
  Former out;
  out.name_ = field.name;
  append_json_string(out.json_name_, field.name);
  out.json_name_.push_back(':');
  out.category_ = field.category;
  out.tag_ = field.tag;
  out.type_ = field.type;
  out.form_ = form;
  if (form.kind == Kind::token) out.token_ = std::move(token);
  return out;
}

Result<Outcome> Former::append(std::string& out, ByteView encoded, UnixMillis now) const {
  switch (form_.kind) {
    case Kind::redacted:
      return Outcome::left_out;
    case Kind::clear:
      HF_CHECK(append_json(out, type_, encoded));
      return Outcome::given;
    case Kind::token:
      if (!is_stored_value(type_, encoded)) return not_stored(type_);
      if (is_empty_value(type_, encoded)) return Outcome::left_out;
      out.push_back('"');
      token_->append(out, category_, type_, encoded);
      out.push_back('"');
      return Outcome::given;
    case Kind::year:
      return append_year(out, type_, encoded);
    case Kind::month:
      return append_month(out, type_, encoded);
    case Kind::age_band:
      return append_age_band(out, type_, encoded, static_cast<int>(form_.argument), now);
    case Kind::range:
      return append_range(out, type_, encoded, form_.argument);
    case Kind::first:
      return append_first(out, encoded, static_cast<std::size_t>(form_.argument));
    case Kind::place:
      return append_place(out, encoded, static_cast<int>(form_.argument));
  }
  return Outcome::left_out;
}

Result<RecordFormer> RecordFormer::create(const agreement::Plan& plan, const agreement::GivenCollection& given,
                                          std::shared_ptr<const TokenKey> token) {
  HF_ASSERT(given.collection < plan.collections.size());
  const agreement::Collection& collection = plan.collections[given.collection];
  RecordFormer out;
  out.name_ = collection.name;
  out.fields_.reserve(given.fields.size() + 1);
  if (given.key) {
    const agreement::Field key{*collection.key, FieldType::text, collection.key_category,
                               agreement::tag_of(*collection.key)};
    HF_TRY(Former former, Former::create(key, given.key->form, token));
    out.key_tag_ = key.tag;
    out.fields_.push_back(std::move(former));
  }
  for (const agreement::Given& field : given.fields) {
    HF_ASSERT(field.field < collection.fields.size());
    HF_TRY(Former former, Former::create(collection.fields[field.field], field.form, token));
    out.fields_.push_back(std::move(former));
  }
  return out;
}

Result<void> RecordFormer::append_field(std::string& out, std::size_t start, const Former& field, ByteView stored,
                                        UnixMillis now) {
  const std::size_t before = out.size();
  if (before > start + 1) out.push_back(',');
  out += field.json_name();
  auto outcome = field.append(out, stored, now);
  if (!outcome) {
    out.resize(start);
    outcome.error().where = field.name();
    return std::unexpected<Error>(std::move(outcome).error());
  }
  if (*outcome == Outcome::left_out) out.resize(before);
  return {};
}

}  // namespace holdfast::disclosure
