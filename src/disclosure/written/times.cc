#include "disclosure/written/times.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>

#include "base/clock.h"

namespace holdfast::written {
namespace {

constexpr std::int64_t kUnixSecondsMax = 253'402'300'799;  ///< the end of the year 9999
constexpr std::int64_t kUnixSecondsMin = -62'135'596'800;  ///< the begin of the year 1
constexpr std::int64_t kDaySeconds = 86'400;

std::size_t run_of(std::string_view text, char c) {
  const std::size_t end = text.find_first_not_of(c);
  return end == std::string_view::npos ? text.size() : end;
}

/// Takes up to `most` digits off the front, at least `least`; -1 otherwise.
int take_digits(std::string_view& text, std::size_t least, std::size_t most) {
  std::size_t count = 0;
  int value = 0;
  while (count < most && count < text.size() && is_digit(text[count])) value = value * 10 + (text[count++] - '0');
  if (count < least) return -1;
  text.remove_prefix(count);
  return value;
}

/// Does `text` begin as `shape` has it, with a digit for each 9?
bool has_shape(std::string_view text, std::string_view shape) {
  if (text.size() < shape.size()) return false;
  for (std::size_t i = 0; i < shape.size(); ++i) {
    if (shape[i] == '9' ? !is_digit(text[i]) : text[i] != shape[i]) return false;
  }
  return true;
}

/// JavaScript writes a comma behind the date, and a narrow space before AM and PM.
std::string with_plain_spaces(std::string_view cell) {
  std::string out(cell);
  if (const std::size_t comma = out.find(", "); comma != std::string::npos) out.erase(comma, 1);
  for (const std::string_view space : {"\u202F", "\u00A0"}) {
    for (std::size_t at = 0; (at = out.find(space, at)) != std::string::npos;) out.replace(at, space.size(), " ");
  }
  return out;
}

/// "AM" or "PM" off the front, into hours of a whole day; -1 otherwise.
int take_half(std::string_view& cell, int hour) {
  const bool am = cell.starts_with("AM") || cell.starts_with("am"),
             pm = cell.starts_with("PM") || cell.starts_with("pm");
  if ((!am && !pm) || hour < 1 || hour > 12) return -1;
  cell.remove_prefix(2);
  return hour % 12 + (pm ? 12 : 0);
}

std::optional<std::string> convert_local(std::string_view pattern, std::string_view cell, bool with_time) {
  int year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0;
  while (!pattern.empty()) {
    const char c = pattern.front();
    const bool part = std::string_view("YMDhmsa").find(c) != std::string_view::npos;
    const std::size_t run = part ? run_of(pattern, c) : 1;
    pattern.remove_prefix(run);
    if (c == 'Y') {
      year = take_digits(cell, 4, 4);
    } else if (c == 'a') {
      hour = take_half(cell, hour);
    } else if (part) {
      int& into = c == 'M' ? month : c == 'D' ? day : c == 'h' ? hour : c == 'm' ? minute : second;
      into = take_digits(cell, run, 2);
    } else if (cell.starts_with(c)) {
      cell.remove_prefix(1);
    } else {
      return std::nullopt;
    }
    if (std::min({year, month, day, hour, minute, second}) < 0) return std::nullopt;
  }
  const bool end_of_day = hour == 24 && minute == 0 && second == 0;
  if (!cell.empty() || (hour > 23 && !end_of_day) || minute > 59 || second > 59) return std::nullopt;
  std::string date = fmt::format("{:04}-{:02}-{:02}", year, month, day);
  const auto days = days_from_date(date);
  if (!days) return std::nullopt;
  if (end_of_day) date = date_from_days(*days + 1), hour = 0;
  return with_time ? date + fmt::format("T{:02}:{:02}:{:02}", hour, minute, second) : date;
}

std::string offset_text(long seconds) {
  return fmt::format("{}{:02}:{:02}", seconds < 0 ? '-' : '+', std::labs(seconds) / 3600, std::labs(seconds) / 60 % 60);
}

/// "", "Z", "UTC", "+00", "+0000" or "+00:00" as RFC 3339 has it; nothing for anything else.
std::optional<std::string> read_offset(std::string_view text) {
  if (text.empty()) return std::string();
  if (text == "Z" || text == "z" || text == "UTC" || text == "GMT") return std::string("Z");
  if (text.front() != '+' && text.front() != '-') return std::nullopt;
  const std::string_view digits = text.substr(1);
  const bool colon = digits.size() == 5 && has_shape(digits, "99:99");
  if (!colon && !(digits.size() == 4 && has_shape(digits, "9999")) &&
      !(digits.size() == 2 && has_shape(digits, "99"))) {
    return std::nullopt;
  }
  return fmt::format("{}{}:{}", text.front(), digits.substr(0, 2),
                     digits.size() == 2 ? "00" : digits.substr(digits.size() - 2));
}

/// A date's midnight, as spreadsheets write it behind each of a column.
std::string_view without_midnight(std::string_view cell) {
  if (cell.find(' ') == std::string_view::npos) return cell;
  for (const std::string_view midnight : {" 0:00", " 00:00", " 0:00:00", " 00:00:00", " 12:00 AM", " 12:00:00 AM"}) {
    if (cell.ends_with(midnight)) return cell.substr(0, cell.size() - midnight.size());
  }
  return cell;
}

/// The parts of "28/02/1990" and "1990-02-28", taken off `cell`; nothing of anything else. Two numbers are a day and a
/// month.
struct DateParts {
  int one = 0, two = 0;
  char sign = '\0';
  bool year_first = false, short_year = false;
};
std::optional<DateParts> take_date(std::string_view& cell) {
  DateParts out;
  const std::size_t digits = static_cast<std::size_t>(std::ranges::find_if_not(cell, is_digit) - cell.begin());
  if (digits == 8) {  // 19900228 and 28021990: no month is 19, and nobody was born in the year 2802
    const int year = take_digits(cell, 4, 4), rest = take_digits(cell, 4, 4);
    out.year_first = year >= 1850 && year <= 2100;
    if (!out.year_first && (rest < 1850 || rest > 2100)) return std::nullopt;
    const int pair = out.year_first ? rest : year;
    out.one = pair / 100;
    out.two = pair % 100;
    return out;
  }
  out.year_first = digits == 4;
  if (out.year_first) cell.remove_prefix(4);
  const auto take_sign = [&] {
    if (cell.empty() || (cell.front() != '/' && cell.front() != '.' && cell.front() != '-')) return false;
    if (out.sign != '\0' && cell.front() != out.sign) return false;
    out.sign = cell.front();
    cell.remove_prefix(1);
    return true;
  };
  if (out.year_first && !take_sign()) return std::nullopt;
  out.one = take_digits(cell, 1, 2);
  if (out.one < 0 || !take_sign()) return std::nullopt;
  out.two = take_digits(cell, 1, 2);
  if (out.two < 0 || out.year_first) return out.two < 0 ? std::nullopt : std::optional(out);
  if (!take_sign()) return std::nullopt;
  const std::size_t year = std::min(cell.find_first_not_of("0123456789"), cell.size());
  if (year != 2 && year != 4) return std::nullopt;
  out.short_year = year == 2;
  cell.remove_prefix(year);
  return out;
}

/// "h:mm:ss a" of "9:05:00 PM"; nothing of anything else.
std::optional<std::string> clock_format(std::string_view clock) {
  std::string out = "h";
  if (take_digits(clock, 1, 2) < 0) return std::nullopt;
  for (const std::string_view part : {":mm", ":ss"}) {
    if (!clock.starts_with(':')) break;
    clock.remove_prefix(1);
    if (take_digits(clock, 2, 2) < 0) return std::nullopt;
    out += part;
  }
  if (clock.starts_with(' ')) {
    out += ' ';
    clock.remove_prefix(1);
  }
  if (!clock.empty()) out += 'a';  // whoever tries the format sees whether it is AM or PM
  return out;
}

}  // namespace

DateShape shape_of_date(std::string_view cell) {
  cell = without_midnight(cell);
  DateShape out;
  const auto parts = take_date(cell);
  if (!parts || (!cell.empty() && cell.front() != ' ' && cell.front() != 'T' && cell.front() != ',')) return out;
  out.is_date = true;
  out.sign = parts->sign;
  out.year_first = parts->year_first;
  out.short_year = parts->short_year;
  out.with_time = !cell.empty();
  const auto [least, most] = std::minmax(parts->one, parts->two);
  if (least < 1 || most > 31 || least > 12) return out;
  if (most > 12) out.first = parts->one > 12 ? First::day : First::month;
  out.is_two_days = most <= 12 && least != most;
  return out;
}

std::string format_of(std::string_view cell, First first) {
  const DateShape shape = shape_of_date(cell);
  if (!shape.is_date || shape.short_year) return {};
  const std::string sign = shape.sign == '\0' ? "" : std::string(1, shape.sign);
  const char* const unit = shape.sign == '\0' ? "DDMM" : "DM";
  const std::size_t size = shape.sign == '\0' ? 2 : 1;
  std::string day(unit, size), month(unit + size, size);
  if (first != First::day) std::swap(day, month);
  std::string out = shape.year_first ? "YYYY" + sign + day + sign + month : day + sign + month + sign + "YYYY";
  const std::string plain = with_plain_spaces(cell);
  if (shape.with_time) {
    const std::size_t behind = plain.find_first_of(" T");
    const auto clock =
        behind == std::string::npos ? std::nullopt : clock_format(std::string_view(plain).substr(behind + 1));
    if (!clock) return {};
    out += plain[behind] + *clock;
  }
  const auto format = TimeFormat::parse(out);
  return format && format->convert(cell) ? out : std::string();
}

Result<Zone> Zone::parse(const std::string& text) {
  Zone zone;
  const auto offset = read_offset(text);
  if (offset && !offset->empty()) {
    zone.offset_ = *offset;
    const int minutes = *offset == "Z" ? 0 : std::stoi(offset->substr(1, 2)) * 60 + std::stoi(offset->substr(4, 2));
    zone.rules_ = absl::FixedTimeZone((offset->front() == '-' ? -60 : 60) * minutes);
    return zone;
  }
  // Abseil also takes paths, and names with a prefix such as "file:".
  const bool is_name = !text.starts_with('/') && text.find_first_of(".:") == std::string::npos;
  if (is_name && !text.empty() && absl::LoadTimeZone(text, &zone.rules_)) return zone;
  return fail(Code::invalid, "cli.import.timezone", text,
              "unknown time zone; expected UTC, an offset such as +02:00, or a name such as Europe/Berlin");
}

std::optional<std::string> Zone::offset_at(std::string_view local) const {
  if (!offset_.empty()) return offset_;
  absl::CivilSecond civil;
  if (!absl::ParseCivilTime(std::string(local.substr(0, std::size("YYYY-MM-DDThh:mm:ss") - 1)), &civil)) return std::nullopt;
  const absl::TimeZone::TimeInfo found = rules_.At(civil);
  if (found.kind != absl::TimeZone::TimeInfo::UNIQUE) return std::nullopt;
  return offset_text(rules_.At(found.pre).offset);
}

std::optional<std::string> Zone::day_begun_at(std::int64_t second) const {
  // Where clocks go forward at midnight the day begins at one.
  const absl::CivilDay day = absl::ToCivilDay(absl::FromUnixSeconds(second), rules_);
  if (day == absl::ToCivilDay(absl::FromUnixSeconds(second - 1), rules_)) return std::nullopt;
  return fmt::format("{:04}-{:02}-{:02}", day.year(), day.month(), day.day());
}

Result<TimeFormat> TimeFormat::parse(std::string_view given) {
  TimeFormat format;
  // As spreadsheets and programs name the parts: dd.MM.yyyy HH:mm.
  std::string text(given);
  if (given != "unix" && given != "unix-ms") {
    if (const std::size_t comma = text.find(", "); comma != std::string::npos) text.erase(comma, 1);
    for (char& c : text) c = c == 'y' ? 'Y' : c == 'd' ? 'D' : c == 'H' ? 'h' : c == 'A' ? 'a' : c;
  }
  if (text == "unix" || text == "unix-ms") {
    format.kind_ = text == "unix" ? Kind::seconds : Kind::milliseconds;
    return format;
  }
  const auto count = [&](char c) { return std::count(text.begin(), text.end(), c); };
  const auto one_or_two = [&](char c) { return count(c) == 1 || count(c) == 2; };
  const bool date = count('Y') == 4 && text.find("YYYY") != std::string::npos && one_or_two('M') && one_or_two('D');
  const bool time = one_or_two('h') && count('m') == 2 && (count('s') == 0 || count('s') == 2) && count('a') <= 1;
  const bool no_time = text.find_first_of("hmsa") == std::string::npos;
  if (!date || !(time || no_time) || text.find_first_not_of("YMDhmsaT:/.- ") != std::string::npos) {
    return fail(Code::invalid, "cli.import.format", std::string(given),
                "invalid format; for a date, use YYYY, M or MM, and D or DD, separated by / . - or a space, as in "
                "M/D/YYYY. For a time, use unix, unix-ms, or a date format followed by h:mm, hh:mm:ss or h:mm a (AM, "
                "PM)");
  }
  format.kind_ = no_time ? Kind::date : Kind::local_time;
  format.pattern_ = std::move(text);
  return format;
}

First TimeFormat::first() const {
  if (is_counted()) return First::unknown;
  return pattern_.find('D') < pattern_.find('M') ? First::day : First::month;
}

std::optional<std::string> TimeFormat::convert(std::string_view cell) const {
  if (kind_ == Kind::date) return convert_local(pattern_, without_midnight(cell), false);
  if (kind_ == Kind::local_time) return convert_local(pattern_, with_plain_spaces(cell), true);
  std::int64_t number = 0;
  const auto [end, wrong] = std::from_chars(cell.data(), cell.data() + cell.size(), number);
  const std::int64_t scale = kind_ == Kind::seconds ? 1 : 1000;
  if (wrong != std::errc() || end != cell.data() + cell.size() || number < 0 || number / scale > kUnixSecondsMax) {
    return std::nullopt;
  }
  return to_rfc3339(kind_ == Kind::seconds ? number * 1000 : number);
}

BirthDays BirthDays::of_the_living() {
  constexpr std::int32_t kLifeDaysMax = 125 * 365;  // the oldest person of whom this is certain lived to 122
  const auto today = static_cast<std::int32_t>(SystemClock().now() / 86'400'000);
  return {date_from_days(today - kLifeDaysMax), date_from_days(today + 1)};  // it is tomorrow already elsewhere
}

/// "2026-12-21T24:00:00" is the next day's midnight. Nothing when there is no such day or time of it.
std::optional<std::string> existing_time(std::string local) {
  const auto days = days_from_date(std::string_view(local).substr(0, 10));
  const std::string_view clock = std::string_view(local).substr(11);
  if (!days) return std::nullopt;
  if (clock == "24:00:00") return date_from_days(*days + 1) + "T00:00:00";
  // A minute that has 61 seconds the deposit judges.
  const bool exists = clock.substr(0, 2) < "24" && clock.substr(3, 2) < "60" && clock.substr(6, 2) < "61";
  return exists ? std::optional(std::move(local)) : std::nullopt;
}

Result<std::string> read_time(std::string_view cell, const std::optional<Zone>& zone) {
  if (cell.size() == 10 && has_shape(cell, "9999-99-99")) return read_time(std::string(cell) + " 00:00", zone);
  const auto not_one = [cell] {
    const bool counted = cell.size() >= 9 && std::ranges::all_of(cell, is_digit);
    if (counted) {
      return fail(Code::invalid, "cli.import.time", "",
                  cell.size() > 11
                      ? "the value looks like milliseconds since 1970; use --date-format FIELD=unix-ms to read it"
                      : "the value looks like seconds since 1970; use --date-format FIELD=unix to read it");
    }
    return fail(Code::invalid, "cli.import.time", "", "expected a time such as 2026-12-01 10:00:00+00:00");
  };
  const bool seconds = has_shape(cell.substr(std::min<std::size_t>(16, cell.size())), ":99");
  if (!has_shape(cell, "9999-99-99") || cell.size() < 16 || !has_shape(cell.substr(11), "99:99")) return not_one();
  if (cell[10] != 'T' && cell[10] != 't' && cell[10] != ' ') return not_one();
  std::string spelt(cell.substr(0, seconds ? 19 : 16));
  spelt[10] = 'T';
  if (!seconds) spelt += ":00";
  const auto local = existing_time(std::move(spelt));
  if (!local) return fail(Code::invalid, "cli.import.time", "", "this date or time of day does not exist");
  std::string_view rest = cell.substr(seconds ? 19 : 16);
  std::string parts;
  if (seconds && rest.size() > 1 && (rest.front() == '.' || rest.front() == ',') && is_digit(rest[1])) {
    const std::size_t end = std::min(rest.find_first_not_of("0123456789", 1), rest.size());
    parts = fmt::format(".{}", rest.substr(1, std::min<std::size_t>(end, 10) - 1));
    rest.remove_prefix(end);
  }
  while (rest.starts_with(' ')) rest.remove_prefix(1);
  auto offset = read_offset(rest);
  if (!offset) return not_one();
  if (offset->empty() && !zone) {
    return fail(Code::invalid, "cli.import.timezone", "",
                "this time has no time zone; specify one with --timezone, such as UTC, +02:00 or Europe/Berlin");
  }
  if (offset->empty()) offset = zone->offset_at(*local);
  if (!offset) {
    return fail(Code::invalid, "cli.import.timezone", "",
                "a clock change in this zone repeated or skipped this hour; write the time with its offset");
  }
  return *local + parts + *offset;
}

Result<std::string> day_of_midnight(UnixMillis at, const std::optional<Zone>& zone) {
  constexpr UnixMillis kDay = 1000 * kDaySeconds;
  if (at % kDay == 0) return date_from_days(static_cast<std::int32_t>(at / kDay));
  const auto day = zone && at % 1000 == 0 ? zone->day_begun_at(at / 1000) : std::nullopt;
  if (day) return *day;
  return fail(Code::invalid, "cli.import.date", "",
              zone ? "this time is not midnight in the zone given by --timezone, so its date is uncertain"
                   : "the value is a time, and its date depends on the zone in which it was midnight; specify the zone "
                     "with --timezone, such as Europe/Berlin");
}

std::optional<std::string> read_date(std::string_view cell) {
  // The year comes first, so the others can be in one order alone. Eight digits that begin with a day have no such
  // month.
  for (const char* const format : {"YYYY-M-D", "YYYY/M/D", "YYYYMMDD"}) {
    if (auto date = convert_local(format, cell, false); date && *date >= "1850") return date;
  }
  if (!has_shape(cell, "9999-99-99") && !has_shape(cell, "9999/99/99")) return std::nullopt;
  const std::string_view rest = cell.substr(10);
  const bool midnight = has_shape(rest, " 00:00:00") || has_shape(rest, "T00:00:00");
  if (!rest.empty() && !midnight) return std::nullopt;
  // Parts of a second and a zone: it is the midnight of that zone's day.
  const std::size_t zone = midnight ? rest.find_first_not_of(".0", 9) : std::string_view::npos;
  if (zone != std::string_view::npos && !read_offset(rest.substr(zone))) return std::nullopt;
  return fmt::format("{}-{}-{}", cell.substr(0, 4), cell.substr(5, 2), cell.substr(8, 2));
}

namespace {

/// Since 1970, in milliseconds; of a column with gaps pandas writes 1797847200.0.
Result<UnixMillis> count_of(std::string_view cell, bool milliseconds) {
  if (cell.ends_with(".0")) cell.remove_suffix(2);
  UnixMillis number = 0;
  const auto [end, wrong] = std::from_chars(cell.data(), cell.data() + cell.size(), number);
  const std::int64_t scale = milliseconds ? 1000 : 1;
  if (wrong == std::errc() && end == cell.data() + cell.size() && number / scale <= kUnixSecondsMax &&
      number / scale >= kUnixSecondsMin) {
    return milliseconds ? number : number * 1000;
  }
  if (!milliseconds && cell.size() > 11 && std::ranges::all_of(cell, is_digit)) {
    return fail(
        Code::invalid, "cli.import.format", "",
        "the value looks like milliseconds since 1970, not seconds; use --date-format FIELD=unix-ms to read it");
  }
  return fail(Code::invalid, "cli.import.format", "", "the cell does not match the given format");
}

std::unexpected<Error> counts_seconds() {
  return fail(Code::invalid, "cli.import.format", "",
              "the value looks like seconds since 1970, not milliseconds; use --date-format FIELD=unix to read it");
}

}  // namespace

Result<std::string> read_counted_time(std::string_view cell, bool milliseconds) {
  HF_TRY(const UnixMillis at, count_of(cell, milliseconds));
  // Read as milliseconds, the seconds of any day since 1973 lie in the first months of 1970.
  constexpr UnixMillis kLeast = 100'000'000, kMost = 10'000'000'000;
  if (milliseconds && at >= kLeast && at < kMost) return counts_seconds();
  if (at < 0) return fail(Code::invalid, "cli.import.format", "", "this time is before 1970");
  return to_rfc3339(at);
}

Result<std::string> read_counted_day(std::string_view cell, bool milliseconds, const std::optional<Zone>& zone) {
  HF_TRY(const UnixMillis at, count_of(cell, milliseconds));
  auto day = day_of_midnight(at, zone);
  constexpr UnixMillis kMost = 10'000'000'000;
  if (!day && milliseconds && at < kMost && at > -kMost && day_of_midnight(1000 * at, zone)) return counts_seconds();
  return day;
}

}  // namespace holdfast::written
