#pragma once

// Debian's Abseil includes <ciso646>, which warns since C++20.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wcpp"
#include <absl/time/time.h>
#pragma GCC diagnostic pop

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"

namespace holdfast::written {

inline bool is_digit(char c) { return c >= '0' && c <= '9'; }

/// What stands in front of the other, the day or the month.
enum class First : std::uint8_t { unknown, day, month };

/// Of a date in numbers, as 28/02/1990 10:00, 1990-13-04 and 19901304.
struct DateShape {
  bool is_date = false;
  char sign = '\0';  ///< between its parts; '\0': none
  bool year_first = false, short_year = false;
  bool with_time = false;        ///< of the day, other than a midnight as spreadsheets write it
  First first = First::unknown;  ///< where it can be one of them alone
  bool is_two_days = false;      ///< one with the day first, another with the month first
};
DateShape shape_of_date(std::string_view cell);
/// The TimeFormat that reads a cell of this shape with `first` in front: "M/D/YYYY h:mm a". Empty: none does.
std::string format_of(std::string_view cell, First first);

/// The zone of times that are written without one: an offset, or a place whose clocks change twice a year.
class Zone {
 public:
  /// "UTC", "+02:00" or a name of the IANA database, "Europe/Berlin". invalid "cli.import.timezone".
  static Result<Zone> parse(const std::string& text);
  /// "2026-12-01T10:00:00" with what the zone's clocks were off UTC then, "+01:00". Nothing for an hour that they left
  /// out or went through twice.
  std::optional<std::string> offset_at(std::string_view local) const;
  /// The day that began there at this second since 1970; nothing when none did.
  std::optional<std::string> day_begun_at(std::int64_t second) const;

 private:
  std::string offset_;  ///< empty for a place
  absl::TimeZone rules_;
};

/// How dates and times are written in a file: "M/D/YYYY", "DD.MM.YYYY" and the like for dates (M and D take one or
/// two digits, MM and DD two), the same with "h:mm", "hh:mm:ss" or "h:mm a" (AM, PM) behind, "unix" and "unix-ms". A
/// comma behind the date is passed over, as JavaScript writes one. "dd.MM.yyyy HH:mm" says the same as "DD.MM.YYYY
/// hh:mm".
class TimeFormat {
 public:
  /// invalid "cli.import.format".
  static Result<TimeFormat> parse(std::string_view text);
  /// "1982-03-29", "1982-03-29T10:00:00" or, of unix, RFC 3339; nothing when `cell` is not written so, or no such day
  /// exists.
  std::optional<std::string> convert(std::string_view cell) const;
  bool is_time() const { return kind_ != Kind::date; }
  bool counts_seconds() const { return kind_ == Kind::seconds; }
  bool counts_milliseconds() const { return kind_ == Kind::milliseconds; }
  bool is_counted() const { return counts_seconds() || counts_milliseconds(); }
  /// The day or the month, wherever the year is; unknown of what is counted.
  First first() const;
  bool year_first() const { return pattern_.starts_with('Y'); }

 private:
  enum class Kind : std::uint8_t { date, local_time, seconds, milliseconds } kind_ = Kind::date;
  std::string pattern_;
};

/// The days on which somebody who lives was born.
struct BirthDays {
  std::string first, last;
  static BirthDays of_the_living();
  bool have(std::string_view day) const { return day >= first && day <= last; }
};

/// RFC 3339 of a time as databases and pandas write it: "2026-12-01 10:00:00.5+00", with a space, parts of a second, a
/// short offset or none, which `zone` then says; a day alone is its midnight there, as pandas writes a column of
/// nothing else. Errors: invalid "cli.import.time", "cli.import.timezone".
Result<std::string> read_time(std::string_view cell, const std::optional<Zone>& zone);
/// RFC 3339 of seconds or milliseconds since 1970. invalid "cli.import.format", also of what counts the other of the
/// two.
Result<std::string> read_counted_time(std::string_view cell, bool milliseconds);
/// The same of a day, as pandas writes a column of dates into JSON. Errors: also those of day_of_midnight.
Result<std::string> read_counted_day(std::string_view cell, bool milliseconds, const std::optional<Zone>& zone);
/// Is it a time, and its zone alone is not known?
inline bool is_without_zone(const Error& error) { return error.slug == "cli.import.timezone"; }
/// A date as it is deposited, of one that begins with its year, or of a time at midnight, which pandas and JavaScript
/// make of one. Nothing for anything else.
std::optional<std::string> read_date(std::string_view cell);
/// The day whose midnight this is: of a zone in which files were written, as of JavaScript's 1990-03-31T22:00:00.000Z,
/// or of UTC. invalid "cli.import.date".
Result<std::string> day_of_midnight(UnixMillis at, const std::optional<Zone>& zone);

}  // namespace holdfast::written
