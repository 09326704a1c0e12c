#include "importer/table/cell_format.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/ascii.h"
#include "base/clock.h"
#include "disclosure/written/times.h"

namespace holdfast::importer {
namespace {

/// These stand for 0 and # in a mask. XML cannot contain them, so no literal does.
constexpr char kForcedDigit = '\x01', kOptionalDigit = '\x02';

/// One of the parts of a format code that semicolons separate.
struct FormatSection {
  std::string mask;     ///< placeholders and literals
  std::string letters;  ///< the other codes, in lower case
  bool is_elapsed = false;
  std::optional<std::uint64_t> limit;

  bool has(std::string_view codes) const { return letters.find_first_of(codes) != std::string::npos; }
  bool is_mask() const { return letters.empty() && mask.find_first_of("\x01\x02") != std::string::npos; }
};

std::string_view take_until(std::string_view& code, char end) {
  const std::string_view out = code.substr(0, code.find(end));
  code.remove_prefix(std::min(out.size() + 1, code.size()));
  return out;
}

/// Brackets hold a colour, a locale, a condition or a unit of elapsed time.
void take_bracket(std::string_view within, FormatSection& section) {
  if (!within.empty() && within.find_first_not_of("hHmMsS") == std::string_view::npos) section.is_elapsed = true;
  if (std::uint64_t limit = 0; within.starts_with("<=")) {
    if (std::from_chars(within.data() + 2, within.data() + within.size(), limit).ec == std::errc())
      section.limit = limit;
  }
}

FormatSection take_section(std::string_view& code) {
  FormatSection out;
  while (!code.empty()) {
    const char c = code.front();
    code.remove_prefix(1);
    if (c == ';') break;
    if (c == '"') {
      out.mask += take_until(code, '"');
    } else if (c == '[') {
      take_bracket(take_until(code, ']'), out);
    } else if (c == '\\' || c == '_' || c == '*') {  // a literal, a gap of a character's width, a fill
      std::size_t size = std::min<std::size_t>(1, code.size());
      while (size < code.size() && (static_cast<unsigned char>(code[size]) & 0xC0) == 0x80) ++size;
      if (c == '\\') out.mask += code.substr(0, size);
      code.remove_prefix(size);
    } else if (c == '0' || c == '#') {
      out.mask += c == '0' ? kForcedDigit : kOptionalDigit;
    } else if (written::is_digit(c) || std::string_view(" -+():").find(c) != std::string_view::npos) {
      out.mask += c;
    } else {
      out.letters += ascii_lower(c);
    }
  }
  return out;
}

/// Fills a mask from the right. Digits that do not fit go before its first placeholder.
std::string fill_mask(std::string_view mask, std::string_view digits) {
  const std::size_t first = mask.find_first_of("\x01\x02");
  std::string out;
  for (std::size_t i = mask.size(); i-- > 0;) {
    if (mask[i] != kForcedDigit && mask[i] != kOptionalDigit) {
      out += mask[i];
    } else if (!digits.empty()) {
      const std::size_t count = i == first ? digits.size() : 1;
      out.append(digits.rbegin(), digits.rbegin() + static_cast<std::ptrdiff_t>(count));
      digits.remove_suffix(count);
    } else if (mask[i] == kForcedDigit) {
      out += '0';
    }
  }
  std::ranges::reverse(out);
  return out;
}

/// A number as its significant digits and the position of the decimal point in them.
struct Digits {
  std::string digits;
  long point = 0;
  bool negative = false;

  /// `text` is a finite number, with or without an exponent.
  static Digits of(std::string_view text) {
    Digits out;
    out.negative = text.starts_with('-');
    if (out.negative) text.remove_prefix(1);
    const std::string_view mantissa = text.substr(0, text.find_first_of("eE"));
    std::string_view exponent = text.substr(std::min(mantissa.size() + 1, text.size()));
    if (exponent.starts_with('+')) exponent.remove_prefix(1);
    int shift = 0;
    std::from_chars(exponent.data(), exponent.data() + exponent.size(), shift);
    out.digits = mantissa;
    std::erase(out.digits, '.');
    const std::size_t zeros = out.digits.find_first_not_of('0');
    if (zeros == std::string::npos) return {};
    out.point = static_cast<long>(std::min(mantissa.find('.'), mantissa.size())) + shift - static_cast<long>(zeros);
    out.digits = out.digits.substr(zeros, out.digits.find_last_not_of('0') + 1 - zeros);
    return out;
  }

  std::string plain() const {
    if (digits.empty()) return "0";
    const std::string sign = negative ? "-" : "";
    if (point <= 0) return sign + "0." + std::string(static_cast<std::size_t>(-point), '0') + digits;
    const auto whole = static_cast<std::size_t>(point);
    if (whole >= digits.size()) return sign + digits + std::string(whole - digits.size(), '0');
    return sign + digits.substr(0, whole) + "." + digits.substr(whole);
  }
};

Digits spreadsheet_digits(double value) { return Digits::of(fmt::format("{:.14e}", value)); }

/// Excel stores a long number that was typed as 15 digits and zeros, and writes up to 17 digits of the nearest double.
TypedCell::Kind kind_of_long_number(std::string_view stored, const Digits& exact, double value) {
  if (stored.find_first_of("eE") != std::string_view::npos) return TypedCell::Kind::rounded;
  const std::string kept = spreadsheet_digits(value).plain();
  double nearest = 0;
  std::from_chars(kept.data(), kept.data() + kept.size(), nearest);
  const bool may_be_rounded = exact.digits.size() <= 17 && nearest == value;
  return may_be_rounded ? TypedCell::Kind::long_doubtful : TypedCell::Kind::long_exact;
}

NumberCell read_plain_number(std::string_view stored, double value) {
  constexpr std::size_t kDoubleDigits = 17, kDigitsBeforeNoise = 12;
  NumberCell out;
  out.typed.kind = TypedCell::Kind::number;
  Digits number = Digits::of(stored);
  if (number.point > static_cast<long>(kSpreadsheetDigits)) {
    out.typed.kind = kind_of_long_number(stored, number, value);
  } else if (number.digits.size() > kSpreadsheetDigits && number.digits.size() <= kDoubleDigits) {
    // Excel writes 19.99 as 19.989999999999998, which is the same double.
    const Digits shortest = Digits::of(fmt::format("{}", value)), shown = spreadsheet_digits(value);
    out.is_tidied = shortest.digits.size() > kSpreadsheetDigits && shown.digits.size() <= kDigitsBeforeNoise;
    if (out.is_tidied || shortest.digits.size() <= kSpreadsheetDigits) number = shown;
  }
  out.shown = out.typed.value = number.plain();
  return out;
}

std::string clock_text(std::int64_t milliseconds) {
  const std::int64_t seconds = milliseconds / 1000;
  return fmt::format("{:02}:{:02}:{:02}{}", seconds / 3600, seconds / 60 % 60, seconds % 60,
                     milliseconds % 1000 == 0 ? "" : fmt::format(".{:03}", milliseconds % 1000));
}

}  // namespace

CellFormat CellFormat::built_in(std::uint64_t id) {
  const auto within = [id](std::uint64_t first, std::uint64_t last) { return id >= first && id <= last; };
  // The ids from 27 to 36 and from 50 to 58 are East Asian, and those from 71 to 81 are Thai. Some of them are a date
  // in one language and a time in another, so their value decides.
  CellFormat out;
  if (within(14, 17) || within(27, 31) || id == 36 || within(50, 51) || id == 54 || within(57, 58) || within(71, 74) ||
      id == 81) {
    out.kind_ = Kind::date;
  }
  if (within(18, 21) || within(32, 35) || id == 45 || id == 47 || within(52, 53) || within(55, 56) || within(75, 76) ||
      id == 78 || id == 80) {
    out.kind_ = Kind::clock;
  }
  if (id == 22 || id == 77) out.kind_ = Kind::date_time;
  if (id == 46 || id == 79) out.kind_ = Kind::elapsed;
  return out;
}

CellFormat CellFormat::parse(std::string_view code) {
  constexpr std::size_t kCodeBytesMax = 1024;
  CellFormat out;
  if (code.size() > kCodeBytesMax) return out;
  const FormatSection first = take_section(code);
  // The unquoted letters of "0.00 USD" are no date.
  const bool has_digits = first.mask.find_first_of("\x01\x02") != std::string::npos;
  const bool is_clock = first.has("hs") && (!has_digits || first.letters.find("s.") != std::string::npos);
  if (first.is_elapsed) {
    out.kind_ = Kind::elapsed;
  } else if (first.letters.find("general") != std::string::npos || first.letters.starts_with("standard")) {
    return out;
  } else if (is_clock) {
    out.kind_ = first.has("yd") ? Kind::date_time : Kind::clock;
  } else if (first.has("ymd") && !has_digits) {
    out.kind_ = Kind::date;
  } else if (first.is_mask()) {
    out.mask_ = first.mask;
    out.limit_ = first.limit;
    if (const FormatSection second = take_section(code); second.is_mask()) out.mask_above_ = second.mask;
  }
  return out;
}

std::optional<NumberCell> CellFormat::read(std::string_view stored, bool counts_from_1904) const {
  constexpr std::size_t kStoredBytesMax = 400;
  constexpr double kSerialMax = 2'957'003;  // the end of the year 9999, counted from 1904
  double value = 0;
  const auto [end, wrong] = std::from_chars(stored.data(), stored.data() + stored.size(), value);
  if (wrong != std::errc() || end != stored.data() + stored.size() || !std::isfinite(value) ||
      stored.size() > kStoredBytesMax) {
    return std::nullopt;
  }
  NumberCell out;
  if (kind_ != Kind::number && std::fabs(value) <= kSerialMax + (counts_from_1904 ? 0 : 1462)) {
    read_date(value, counts_from_1904, out);
    return out;
  }
  out = read_plain_number(stored, value);
  const std::string& mask = limit_ && value > static_cast<double>(*limit_) ? mask_above_ : mask_;
  if (!mask.empty() && std::ranges::all_of(out.shown, written::is_digit)) out.shown = fill_mask(mask, out.typed.value);
  return out;
}

/// A serial number counts days (ECMA-376 Part 1, section 18.17.4). Excel counts a 29 February 1900 and LibreOffice does
/// not, so they agree from 1 March 1900 on, which is day 61.
void CellFormat::read_date(double serial, bool counts_from_1904, NumberCell& out) const {
  constexpr std::int64_t kDayMs = 86'400'000, kFirstCommonDay = 61, kUnixEpoch1900 = 25'569, kUnixEpoch1904 = 24'107;
  const std::int64_t total = std::llround(serial * kDayMs);
  if (kind_ == Kind::elapsed || (kind_ == Kind::clock && serial < kFirstCommonDay)) {
    out.shown = (total < 0 ? "-" : "") + clock_text(std::abs(total));
    return;
  }
  const std::int64_t clock = (total % kDayMs + kDayMs) % kDayMs;
  const std::int64_t day = (total - clock) / kDayMs - (counts_from_1904 ? kUnixEpoch1904 : kUnixEpoch1900);
  if (day < kFirstCommonDay - kUnixEpoch1900) {
    out.shown = "#";
    out.typed.kind = TypedCell::Kind::early_date;
    return;
  }
  const std::string date = date_from_days(static_cast<std::int32_t>(day));
  out.typed = {TypedCell::Kind::date, date + " " + clock_text(clock)};
  out.shown = kind_ == Kind::date || clock == 0 ? date : out.typed.value;
}

}  // namespace holdfast::importer
