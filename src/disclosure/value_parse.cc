#include <array>
#include <bit>
#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <charconv>

#include "base/json.h"
#include "disclosure/encoding.h"
#include "disclosure/number.h"
#include "disclosure/value.h"

namespace holdfast::disclosure {
namespace {

using agreement::FieldType;

struct Expectation {
  std::string_view slug;
  std::string_view what;
};
constexpr std::array<Expectation, 14> kExpected{{
    {"disclosure.value.text",
     "expected a text of at most 65536 bytes of UTF-8, without control characters other than tab and line feed"},
    {"disclosure.value.integer", "expected a whole number of at most 64 bits, without leading zeros"},
    {"disclosure.value.decimal",
     "expected a number such as -12.50, with a decimal point and at most 18 digits; round computed values, for example "
     "with round(x, 2)"},
    {"disclosure.value.boolean", "expected true or false"},
    {"disclosure.value.date", "expected a valid date, written YYYY-MM-DD"},
    {"disclosure.value.time", "expected an RFC 3339 time with an offset, such as 2026-11-23T22:00:00Z"},
    {"disclosure.value.duration", "expected a duration such as 90s, 1.5s, 2m, 3h or 250ms, or a number of seconds"},
    {"disclosure.value.bytes", "expected at most 65536 bytes in base64, padded"},
    {"disclosure.value.list",
     "expected a JSON array of at most 1000 texts, 65536 bytes in total, without control characters other than tab and "
     "line feed"},
    {"disclosure.value.json", "expected a JSON value of at most 65536 bytes and 64 levels"},
    {"disclosure.value.float", "expected a finite number that fits 64 bits, such as 0.25 or 1.5e-7"},
    {"disclosure.value.raw_text", "expected a text in quotes, of at most 65536 bytes of UTF-8"},
    {"disclosure.value.subject", "expected a subject's id: a text of 1 to 512 bytes of UTF-8"},
    {"disclosure.value.file",
     "a file is uploaded, not written into a record: use PUT …/files/FIELD or 'holdfast file put'. To keep a record's "
     "file, send back the object that a read returned, or change the other fields with PATCH"},
}};

Result<Bytes> encoded(FieldType type, std::optional<Bytes> value) {
  if (value) return std::move(*value);
  const Expectation& expected = kExpected[static_cast<std::size_t>(type)];
  return fail(Code::invalid, expected.slug, "", std::string(expected.what));
}

Bytes start(FieldType type) { return Bytes(1, code_of(type)); }

Bytes number(FieldType type, std::int64_t value) {
  Bytes out = start(type);
  put_varint(out, zigzag(value));
  return out;
}

bool is_digit(char c) { return c >= '0' && c <= '9'; }

/// UTF-8 without control characters (C0, DEL, C1) but tab and LF.
bool is_clean_text(std::string_view text) {
  if (text.size() > kValueBytesMax || !is_utf8(text)) return false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    if ((byte < 0x20 && byte != '\t' && byte != '\n') || byte == 0x7f) return false;
    // C1 in UTF-8 is C2 80..9F: text that was read in the wrong character set.
    if (byte == 0xc2 && static_cast<unsigned char>(text[i + 1]) < 0xa0) return false;
  }
  return true;
}

/// Line ends as texts have them: LF, also for CRLF, as Windows and HTML's forms send it, and for CR alone.
std::string with_line_feeds(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\r') {
      out += text[i];
    } else if (text.substr(i + 1, 1) != "\n") {
      out += '\n';
    }
  }
  return out;
}

std::optional<Bytes> text(std::string_view in) {
  if (in.find('\r') != std::string_view::npos) return text(with_line_feeds(in));
  if (!is_clean_text(in)) return std::nullopt;
  return start(FieldType::text).append(in);
}

std::optional<Bytes> integer(std::string_view in) {
  const std::string_view digits = in.starts_with('-') ? in.substr(1) : in;
  if (digits.empty() || !is_digit(digits.front()) || (digits.size() > 1 && digits.front() == '0')) return std::nullopt;
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(in.data(), in.data() + in.size(), value);
  if (error != std::errc() || end != in.data() + in.size()) return std::nullopt;
  return number(FieldType::integer, value);
}

Bytes decimal(Decimal value) {
  Bytes out = start(FieldType::decimal);
  out.push_back(static_cast<char>(value.scale));
  put_varint(out, zigzag(value.mantissa));
  return out;
}

std::optional<Bytes> decimal(std::string_view in) {
  const auto value = Decimal::parse(in);
  return value ? std::optional(decimal(*value)) : std::nullopt;
}

std::optional<Bytes> boolean(bool value) { return start(FieldType::boolean).append(1, value ? '\1' : '\0'); }

std::optional<Bytes> boolean(std::string_view in) {
  const auto is = [in](std::string_view word) {
    if (in.size() != word.size()) return false;
    for (std::size_t i = 0; i < in.size(); ++i) {
      if ((in[i] | 0x20) != word[i]) return false;
    }
    return true;
  };
  if (in == "1" || is("true")) return boolean(true);
  if (in == "0" || is("false")) return boolean(false);
  return std::nullopt;
}

std::optional<Bytes> date(std::string_view in) {
  const auto days = days_from_date(in);
  return days ? std::optional(number(FieldType::date, *days)) : std::nullopt;
}

std::optional<Bytes> time(std::string_view in) {
  const auto at = from_rfc3339(in);
  if (!at || *at < kTimeMin || *at > kTimeMax) return std::nullopt;
  return number(FieldType::time, *at);
}

/// `bare`: a number without unit is seconds, as it is in JSON.
std::optional<Bytes> duration(std::string_view in, bool bare) {
  constexpr std::array<std::pair<std::string_view, std::int64_t>, 4> units{
      {{"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}}};
  std::int64_t unit_ms = bare ? 1000 : 0;
  for (const auto& [name, ms] : units) {
    if (!in.ends_with(name)) continue;
    unit_ms = ms;
    in.remove_suffix(name.size());
    break;
  }
  const auto count = Decimal::parse(in);
  if (!count || unit_ms == 0 || count->mantissa < 0) return std::nullopt;
  __extension__ using Wide = __int128;
  Wide divisor = 1;
  for (int i = 0; i < count->scale; ++i) divisor *= 10;
  const Wide ms = (Wide{count->mantissa} * unit_ms + divisor / 2) / divisor;
  if (ms > kDurationMsMax) return std::nullopt;
  return number(FieldType::duration, static_cast<std::int64_t>(ms));
}

std::optional<Bytes> bytes(std::string_view in) {
  if (in.size() > kValueBytesMax * 4 / 3 + 4) return std::nullopt;
  const auto raw = from_base64(in);
  if (!raw || raw->size() > kValueBytesMax) return std::nullopt;
  return start(FieldType::bytes).append(*raw);
}

std::optional<Bytes> list(const boost::json::value& value) {
  if (!value.is_array() || value.get_array().size() > kListItemsMax) return std::nullopt;
  Bytes out = start(FieldType::text_list);
  std::size_t size = 0;
  for (const auto& item : value.get_array()) {
    const auto one = item.is_string() ? text(std::string_view(item.get_string())) : std::nullopt;
    if (!one) return std::nullopt;
    const std::string_view plain = std::string_view(*one).substr(1);  // behind its type
    size += plain.size();
    if (size > kValueBytesMax) return std::nullopt;
    put_sized(out, plain);
  }
  return out;
}

std::optional<Bytes> list(std::string_view in) {
  if (in.size() > 8 * kValueBytesMax) return std::nullopt;  // each byte as an escape, and some
  boost::json::parse_options options;
  options.max_depth = 2;
  boost::json::error_code error;
  const boost::json::value parsed =
      boost::json::parse(boost::json::string_view(in.data(), in.size()), error, {}, options);
  return error ? std::nullopt : list(parsed);
}

/// `in` is well-formed JSON.
std::optional<Bytes> opaque_json(std::string_view in) {
  Bytes out = start(FieldType::json).append(json_without_spaces(in));
  return out.size() > 1 && out.size() <= 1 + kValueBytesMax ? std::optional(std::move(out)) : std::nullopt;
}

std::optional<Bytes> json_from_text(std::string_view in) {
  if (in.size() > 8 * kValueBytesMax) return std::nullopt;
  boost::json::parse_options options;
  options.max_depth = kJsonDepthMax;
  boost::json::error_code error;
  static_cast<void>(boost::json::parse(boost::json::string_view(in.data(), in.size()), error, {}, options));
  return error ? std::nullopt : opaque_json(in);
}

Bytes floating(double value) {
  Bytes out = start(FieldType::float_);
  put_u64(out, std::bit_cast<std::uint64_t>(value));
  return out;
}

std::optional<Bytes> floating(std::string_view in) {
  // from_chars also takes "inf" and "nan", which JSON cannot express.
  if (in.empty() || in.find_first_not_of("0123456789+-.eE") != std::string_view::npos) return std::nullopt;
  double value = 0;
  const auto [end, error] = std::from_chars(in.data(), in.data() + in.size(), value);
  return error == std::errc() && end == in.data() + in.size() ? std::optional(floating(value)) : std::nullopt;
}

std::optional<Bytes> reference(std::string_view in) {
  constexpr std::size_t kIdBytesMax = 512;
  if (in.empty() || in.size() > kIdBytesMax || in.find('\0') != std::string_view::npos || !is_utf8(in))
    return std::nullopt;
  return start(FieldType::subject).append(in);
}

std::optional<Bytes> from_string(FieldType type, std::string_view in) {
  switch (type) {
    case FieldType::text:
      return text(in);
    case FieldType::integer:
      return integer(in);
    case FieldType::decimal:
      return decimal(in);
    case FieldType::date:
      return date(in);
    case FieldType::time:
      return time(in);
    case FieldType::duration:
      return duration(in, false);
    case FieldType::bytes:
      return bytes(in);
    case FieldType::json:
      return json_from_text(in);
    case FieldType::float_:
      return floating(in);
    case FieldType::raw_text:
      if (in.size() > kValueBytesMax || !is_utf8(in)) return std::nullopt;
      return start(type).append(in);
    case FieldType::subject:
      return reference(in);
    default:
      return std::nullopt;
  }
}

std::optional<Bytes> from_integer(FieldType type, std::int64_t in) {
  switch (type) {
    case FieldType::integer:
      return number(FieldType::integer, in);
    case FieldType::decimal:
      return decimal(Decimal{in, 0});
    case FieldType::duration:
      if (in < 0 || in > kDurationMsMax / 1000) return std::nullopt;
      return number(FieldType::duration, in * 1000);
    case FieldType::float_:
      return floating(static_cast<double>(in));
    case FieldType::subject:  // An import takes a row's own subject as a number, too.
      return reference(std::to_string(in));
    default:
      return std::nullopt;
  }
}

std::optional<Bytes> from_exact(FieldType type, const ExactNumber& in) {
  constexpr std::int64_t kWholeMax = std::int64_t{1} << 53;  // above it, the sender's double may have rounded
  const auto exact = in.decimal();
  if (type == FieldType::decimal && exact) return decimal(*exact);
  if (type == FieldType::integer && exact && exact->scale == 0) {
    if (exact->mantissa >= -kWholeMax && exact->mantissa <= kWholeMax) return number(type, exact->mantissa);
  }
  if (type == FieldType::duration && !in.negative) {
    if (const auto ms = in.rounded(3); ms && *ms <= kDurationMsMax) return number(type, *ms);
  }
  return std::nullopt;
}

}  // namespace

std::optional<Decimal> Decimal::parse(std::string_view in) {
  const bool negative = in.starts_with('-');
  if (negative) in.remove_prefix(1);
  const std::size_t point = in.find('.');
  std::string_view whole = in.substr(0, point);
  std::string_view fraction = point == std::string_view::npos ? "" : in.substr(point + 1);
  if (whole.empty() || (whole.size() > 1 && whole.front() == '0')) return std::nullopt;
  if (point != std::string_view::npos && fraction.empty()) return std::nullopt;
  for (const char c : whole) {
    if (!is_digit(c)) return std::nullopt;
  }
  for (const char c : fraction) {
    if (!is_digit(c)) return std::nullopt;
  }
  while (fraction.ends_with('0')) fraction.remove_suffix(1);
  if (whole.size() > 19 || fraction.size() > static_cast<std::size_t>(kDecimalScaleMax)) return std::nullopt;
  __extension__ using Wide = __int128;  // 37 digits fit
  Wide value = 0;
  for (const char c : whole) value = value * 10 + (c - '0');
  for (const char c : fraction) value = value * 10 + (c - '0');
  if (negative) value = -value;
  if (value < INT64_MIN || value > INT64_MAX) return std::nullopt;
  return Decimal{static_cast<std::int64_t>(value), static_cast<int>(fraction.size())};
}

namespace {

/// What came as a number has lost what made it a text, such as the zero that a telephone number began with.
Result<Bytes> no_text(const boost::json::value& value) {
  const char* const found = value.is_number()   ? "a number"
                            : value.is_bool()   ? "true or false"
                            : value.is_array()  ? "a list"
                            : value.is_object() ? "an object"
                                                : "null";
  return fail(Code::invalid, "disclosure.value.text", "", std::string("expected a text in quotes, found ") + found);
}

/// A JSON number with a point or an exponent, or one beyond 64 bits.
Result<Bytes> from_written_number(FieldType type, std::string_view written) {
  constexpr std::size_t kDigitsMax = 15;  // a double keeps these; nobody writes 0.30000000000000004
  const auto in = ExactNumber::parse(written);
  if (!in) return encoded(type, std::nullopt);
  if (type != FieldType::decimal || in->digits.size() <= kDigitsMax) return encoded(type, from_exact(type, *in));
  return fail(
      Code::invalid, "disclosure.value.decimal", "",
      "this number has more than 15 digits, like the result of 0.1 + 0.2; round it first, for example with toFixed(2) "
      "or round(x, 2). To keep up to 18 digits, send it as a text");
}

}  // namespace

Result<Bytes> value_from_json(FieldType type, const boost::json::value& value, std::string_view written) {
  if (type == FieldType::text && !value.is_string()) return no_text(value);
  if (type == FieldType::json) return encoded(type, opaque_json(written));
  if (type == FieldType::float_ && value.is_double()) return encoded(type, floating(written));
  if (type == FieldType::float_ && value.is_uint64()) return floating(static_cast<double>(value.get_uint64()));
  switch (value.kind()) {
    case boost::json::kind::string:
      return encoded(type, from_string(type, std::string_view(value.get_string())));
    case boost::json::kind::int64:
      return encoded(type, from_integer(type, value.get_int64()));
    case boost::json::kind::double_:
      return from_written_number(type, written);
    case boost::json::kind::bool_:
      return encoded(type, type == FieldType::boolean ? boolean(value.get_bool()) : std::nullopt);
    case boost::json::kind::array:
      return encoded(type, type == FieldType::text_list ? list(value) : std::nullopt);
    case boost::json::kind::uint64:
      if (value.get_uint64() > INT64_MAX) return encoded(type, std::nullopt);
      return encoded(type, from_integer(type, static_cast<std::int64_t>(value.get_uint64())));
    default:
      return encoded(type, std::nullopt);
  }
}

Result<Bytes> value_from_text(FieldType type, std::string_view in) {
  switch (type) {
    case FieldType::boolean:
      return encoded(type, boolean(in));
    case FieldType::duration:
      return encoded(type, duration(in, true));
    case FieldType::text_list:
      return encoded(type, list(in));
    default:
      return encoded(type, from_string(type, in));
  }
}

}  // namespace holdfast::disclosure
