#include "disclosure/written/values.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "disclosure/unicode.h"
#include "disclosure/written/durations.h"
#include "disclosure/written/lists.h"

namespace holdfast::written {
namespace {

using agreement::FieldType;

template <std::size_t N>
bool is_one_of(std::string_view word, const std::array<std::string_view, N>& words) {
  return std::ranges::find(words, word) != words.end();
}

std::unexpected<Error> ambiguous_number() {
  return fail(Code::invalid, "cli.import.number", "",
              "the decimal separator of this number is ambiguous; use --decimal . or --decimal , to specify it");
}

/// A number's text taken apart: digits between signs.
struct Parts {
  bool negative = false;
  std::vector<std::string> digits;
  std::string signs;  ///< between them: '.', ',' or ' ' for spaces and apostrophes
};

/// Nothing when it is no such thing.
std::optional<Parts> take_apart(std::string_view text) {
  constexpr std::array<std::string_view, 6> gaps{" ", "\u00A0", "\u202F", "\u2009", "'", "\u2019"};
  Parts parts;
  for (const std::string_view minus : {"-", "\u2212"}) {
    if (!parts.negative && text.starts_with(minus)) {
      parts.negative = true;
      text.remove_prefix(minus.size());
    }
  }
  if (!parts.negative && text.starts_with('+')) text.remove_prefix(1);
  parts.digits.emplace_back();
  while (!text.empty()) {
    const auto gap = std::ranges::find_if(gaps, [text](std::string_view each) { return text.starts_with(each); });
    if (is_digit(text.front())) {
      parts.digits.back() += text.front();
      text.remove_prefix(1);
    } else if (gap != gaps.end() || text.front() == '.' || text.front() == ',') {
      parts.signs += gap != gaps.end() ? ' ' : text.front();
      parts.digits.emplace_back();
      text.remove_prefix(gap != gaps.end() ? gap->size() : 1);
    } else {
      return std::nullopt;
    }
  }
  const bool any = std::ranges::any_of(parts.digits, [](const std::string& group) { return !group.empty(); });
  return any ? std::optional(std::move(parts)) : std::nullopt;
}

/// 1,23,456 is how India writes 123456: thousands, and then hundreds of them.
bool are_lakhs(const Parts& parts, std::size_t count) {
  if (count < 2 || parts.digits[0].size() > 2 || parts.digits[count].size() != 3) return false;
  for (std::size_t i = 0; i < count; ++i) {
    if (parts.signs[i] != ',' || (i > 0 && parts.digits[i].size() != 2)) return false;
  }
  return true;
}

/// Could the first `count` signs stand between thousands?
bool are_thousands(const Parts& parts, std::size_t count) {
  if (count == 0) return true;
  if (parts.digits[0].empty() || parts.digits[0].size() > 3 || parts.digits[0].front() == '0') return false;
  if (are_lakhs(parts, count)) return true;
  return std::all_of(parts.digits.begin() + 1, parts.digits.begin() + 1 + static_cast<std::ptrdiff_t>(count),
                     [](const std::string& group) { return group.size() == 3; }) &&
         parts.signs.find_first_not_of(parts.signs[0]) >= count;
}

std::string join(const Parts& parts, std::size_t wholes) {
  std::string out = parts.negative ? "-" : "";
  for (std::size_t i = 0; i < wholes; ++i) out += parts.digits[i];
  if (parts.digits[0].empty() && wholes == 1) out += '0';  // ".5"
  if (wholes < parts.digits.size()) out += '.' + parts.digits.back();
  return out;
}

/// 1.5e-05 is how pandas writes 0.000015. Nothing of a larger number: there digits were rounded away.
std::optional<std::string> without_exponent(std::string_view cell) {
  const std::size_t e = cell.find_first_of("eE");
  if (e == std::string_view::npos || cell.substr(e + 1, 1) != "-") return std::nullopt;
  const std::string_view exponent = cell.substr(e + 2);
  std::string_view mantissa = cell.substr(0, e);
  const bool negative = mantissa.starts_with('-');
  if (negative) mantissa.remove_prefix(1);
  const bool point = mantissa.size() > 2 && mantissa[1] == '.';
  std::string digits(mantissa.substr(0, 1));
  if (point) digits += mantissa.substr(2);
  const auto all_digits = [](std::string_view text) { return !text.empty() && std::ranges::all_of(text, is_digit); };
  if (!all_digits(digits) || (!point && mantissa.size() != 1) || !all_digits(exponent) || exponent.size() > 2) {
    return std::nullopt;
  }
  const int places = exponent.size() == 2 ? 10 * (exponent[0] - '0') + exponent[1] - '0' : exponent[0] - '0';
  if (places == 0) return std::nullopt;
  return (negative ? "-0." : "0.") + std::string(static_cast<std::size_t>(places) - 1, '0') + digits;
}

/// 1.2E+3, 5e10.
bool has_exponent(std::string_view cell) {
  const std::size_t e = cell.find_first_of("eE");
  if (e == std::string_view::npos || e == 0 || !is_digit(cell[e - 1])) return false;
  std::string_view exponent = cell.substr(e + 1);
  if (exponent.starts_with('+') || exponent.starts_with('-')) exponent.remove_prefix(1);
  return !exponent.empty() && std::ranges::all_of(exponent, is_digit) &&
         cell.substr(0, e).find_first_not_of("0123456789.,+-") == std::string_view::npos;
}

/// As -1234.5. A sign that occurs once, before three digits, may stand before decimals or between thousands.
Result<std::string> read_number(std::string_view cell, bool whole, const Writing& writing) {
  if (!cell.empty() && std::ranges::all_of(cell, is_digit)) return std::string(cell);
  const auto parts = take_apart(cell);
  if (!parts && !whole) {
    if (auto small = without_exponent(cell)) return *std::move(small);
  }
  if (!parts && has_exponent(cell)) {
    return fail(Code::invalid, "cli.import.number", "",
                "this number has an exponent, like 1.2E+3, and may have lost digits; format the column as a number in "
                "the program that made the table, and save it again");
  }
  if (!parts) {
    return fail(Code::invalid, "cli.import.number", "",
                whole ? "expected a whole number such as 1234, without a unit or a currency"
                      : "expected a number such as 1234.5, without a unit or a currency");
  }
  const std::size_t signs = parts->signs.size();
  if (signs == 0) return join(*parts, 1);
  const char last = parts->signs.back();
  const bool with_decimals = last != ' ' && std::count(parts->signs.begin(), parts->signs.end(), last) == 1 &&
                             are_thousands(*parts, signs - 1);
  const bool thousands = are_thousands(*parts, signs);
  if (!with_decimals && !thousands) return std::string(cell);
  const char decimal = writing.decimal.empty() ? writing.column.decimal() : writing.decimal.front();
  if (decimal != '\0') {
    const bool is_decimal = last == decimal;
    if (is_decimal ? !with_decimals : !thousands) {
      return fail(Code::invalid, "cli.import.number", "",
                  writing.decimal.empty() ? "this number uses different separators from others in its column"
                                          : "this number does not match --decimal");
    }
    const std::uint64_t against = decimal == '.' ? writing.column.comma : writing.column.point;
    if (with_decimals && thousands && against > 0) {
      return fail(Code::invalid, "cli.import.number", "",
                  fmt::format("row {} of this column does not match --decimal, so this number is ambiguous", against));
    }
    return join(*parts, signs + (is_decimal ? 0 : 1));
  }
  if (last == ' ') return join(*parts, signs + 1);
  // One number of a column says how all are written: where a comma is the decimal sign, 1.234 is another number.
  const bool usual = writing.commas_between && !whole;
  if (with_decimals && thousands) return ambiguous_number();
  const bool says_comma = with_decimals ? last == ',' : last == '.';
  if (usual && says_comma) return ambiguous_number();
  return join(*parts, signs + (with_decimals ? 0 : 1));
}

/// 1234.0 is how pandas writes a whole number of a column that has gaps.
std::string without_zeros(std::string number) {
  const std::size_t point = number.find('.');
  if (point != std::string::npos && number.find_first_not_of('0', point + 1) == std::string::npos) number.resize(point);
  return number;
}

Result<std::string> read_duration(std::string_view cell, const Writing& writing) {
  const std::string_view count = without_duration_unit(cell);
  if (take_apart(count) || has_exponent(count)) {
    HF_TRY(std::string number, read_number(count, false, writing));
    return number.append(cell.substr(count.size()));
  }
  // The seconds of a clock or a period have no thousands, so a comma can only precede their decimals.
  std::string pointed(cell);
  const std::size_t comma = cell.rfind(',');
  if (comma != std::string_view::npos && comma + 1 < cell.size() && is_digit(cell[comma + 1])) pointed[comma] = '.';
  return read_clock_or_period(pointed).value_or(std::string(cell));
}

/// Returns base64. PostgreSQL writes \x and hex digits (8.4.1), and the text format of COPY doubles the backslash.
Result<std::string> read_binary(std::string_view cell) {
  for (const std::string_view prefix : {"\\x", "\\\\x"}) {
    if (!cell.starts_with(prefix)) continue;
    if (const auto bytes = from_hex(cell.substr(prefix.size()))) return to_base64(*bytes);
    return fail(Code::invalid, "cli.import.bytes", "",
                "the value begins like PostgreSQL's hex format, but the rest is not two hex digits for each byte");
  }
  if (cell.starts_with("0x") && cell.find_first_not_of("0123456789abcdefABCDEF", 2) == std::string_view::npos) {
    return fail(Code::invalid, "cli.import.bytes", "",
                "this looks like hex with 0x in front, which can also be base64 of other bytes; for hex, write \\x in "
                "place of 0x; for base64, import the row as JSON without options");
  }
  return std::string(cell);
}

/// Of a column that shows the day in front of the month somewhere, as 1990-13-04.
bool may_be_other_day(std::string_view cell, const Signs& column) {
  return column.behind_year.day_first > 0 && shape_of_date(cell).is_two_days;
}

/// What to do about it depends on how the cell is written.
std::unexpected<Error> no_date(std::string_view cell, const Signs& column) {
  if (cell.size() >= 4 && cell.size() <= 6 && std::ranges::all_of(cell, is_digit)) {
    return fail(
        Code::invalid, "cli.import.date", "",
        "expected a date written YYYY-MM-DD, but found what looks like a spreadsheet's serial number for a date; "
        "format the column as a date in the spreadsheet, and save it again");
  }
  std::string advice = advise_on_date(FieldType::date, cell, column);
  // The 19th and the 20th of a month look like the beginning of a year: 20111990.
  if (cell.size() == 8 && std::ranges::all_of(cell, is_digit)) {
    const bool fits = shape_of_date(cell).year_first && cell.substr(4) >= "1850" && cell.substr(4) <= "2100";
    if (advice.empty() || fits) {
      advice += advice.empty() ? "" : "; ";
      advice += "if the column has eight digits with the day first, use --date-format FIELD=DDMMYYYY";
    }
  }
  if (!advice.empty()) {
    return fail(Code::invalid, "cli.import.date", "", "expected a date written YYYY-MM-DD; " + advice);
  }
  const bool word = std::ranges::any_of(cell, [](char c) { return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z'); });
  if (word && cell.find(':') == std::string_view::npos) {
    return fail(Code::invalid, "cli.import.date", "",
                "expected a date written YYYY-MM-DD, with the month as a number; format the column as a date in the "
                "spreadsheet, and save it again");
  }
  return fail(Code::invalid, "cli.import.date", "",
              "expected a date written YYYY-MM-DD; if the whole column uses another format, specify it with "
              "--date-format, as in FIELD=D-M-YYYY");
}

std::unexpected<Error> other_day(const Signs& column) {
  return fail(Code::invalid, "cli.import.date", "",
              fmt::format("row {} of the column has the day before the month, so this date is ambiguous; fix that row, "
                          "or write all dates as YYYY-MM-DD",
                          column.behind_year.day_first));
}

Result<std::string> read_day(std::string_view cell, const Writing& writing) {
  if (const auto date = read_date(cell)) {
    const bool exists = days_from_date(*date).has_value();
    // Of a day that no format reads either, the deposit says that there is none.
    const bool is_other = exists ? may_be_other_day(cell, writing.column)
                                 : !advise_on_date(FieldType::date, cell, writing.column).empty();
    if (!is_other) return *date;
    return no_date(cell, writing.column);
  }
  // JavaScript writes a day as the time at which it began, by the clocks of London.
  const auto time = read_time(cell, std::nullopt);
  const auto at = time ? from_rfc3339(*time) : Result<UnixMillis>(std::unexpected<Error>(time.error()));
  return at ? day_of_midnight(*at, writing.zone) : no_date(cell, writing.column);
}

/// The pair of words for yes and no that has this one, as people and spreadsheets write them.
std::string_view words_with(std::string_view word) {
  constexpr std::array<std::string_view, 20> pairs{
      "ja/nein",    "wahr/falsch", "oui/non",          "vrai/faux",    "sí/no",       "verdadero/falso", "sì/no",
      "vero/falso", "sim/não",     "verdadeiro/falso", "ja/nee",       "waar/onwaar", "tak/nie",         "prawda/fałsz",
      "да/нет",     "истина/ложь", "evet/hayır",       "doğru/yanlış", "是/否",       "はい/いいえ"};
  const auto has = [word](std::string_view pair) {
    const std::size_t slash = pair.find('/');
    return pair.substr(0, slash) == word || pair.substr(slash + 1) == word;
  };
  const auto found = std::ranges::find_if(pairs, has);
  return found == pairs.end() ? pairs.front() : *found;
}

Result<std::string> read_boolean(std::string_view cell, const Writing& writing) {
  constexpr std::array<std::string_view, 7> yes{"true", "t", "yes", "y", "on", "1", "1.0"};
  constexpr std::array<std::string_view, 7> no{"false", "f", "no", "n", "off", "0", "0.0"};
  const std::string word = disclosure::fold_case(cell);
  const std::size_t slash = writing.yes_no.find('/');
  if (slash != std::string::npos) {
    if (word == disclosure::fold_case(writing.yes_no.substr(0, slash))) return std::string("true");
    if (word == disclosure::fold_case(writing.yes_no.substr(slash + 1))) return std::string("false");
  }
  if (is_one_of(word, yes)) return std::string("true");
  if (is_one_of(word, no)) return std::string("false");
  return fail(
      Code::invalid, "cli.import.boolean", "",
      fmt::format("expected true or false, yes or no, 1 or 0; to use other words, specify them with --boolean {}",
                  words_with(word)));
}

/// Letters of Central Europe or of Cyrillic that were read as windows-1252 became signs within words, or rows of
/// accented letters: "£ukasz Wa³êsa", "Èâàíîâ".
bool has_letters_of_another_page(std::string_view cell) {
  constexpr std::array<std::string_view, 8> signs{"\u00A3", "\u00A5", "\u00A9", "\u00AF",
                                                  "\u00B3", "\u00B9", "\u00BF", "\u00BE"};
  const auto is_small = [cell](std::size_t at) { return at < cell.size() && cell[at] >= 'a' && cell[at] <= 'z'; };
  std::size_t row = 0;
  for (std::size_t i = 0; i + 1 < cell.size(); ++i) {
    const auto byte = static_cast<unsigned char>(cell[i]);
    if (byte == 0xC3) {  // À to ÿ
      if (++row == 4) return true;
      ++i;
      continue;
    }
    row = 0;
    if (byte != 0xC2 || std::ranges::find(signs, cell.substr(i, 2)) == signs.end()) continue;
    const bool first = i == 0 || cell[i - 1] == ' ';
    const bool capital = byte == 0xC2 && (cell.substr(i, 2) == "\u00A3" || cell.substr(i, 2) == "\u00AF");
    const bool within = i > 0 && is_small(i - 1) && (is_small(i + 2) || cell.substr(i + 2).starts_with('\xC3'));
    if (within || (first && capital && is_small(i + 2) && is_small(i + 3))) return true;
    ++i;
  }
  return false;
}

/// "Total: 2" and "Count (5)" are a word for a sum, and the sum.
std::string_view without_figure(std::string_view id) {
  const std::size_t last = id.find_last_not_of("0123456789.,:=() ");
  if (last == std::string_view::npos || last + 1 == id.size() || is_digit(id[last + 1])) return id;
  return id.substr(0, last + 1);
}

}  // namespace

bool is_nothing(std::string_view cell) {
  constexpr std::array<std::string_view, 14> words{"NULL", "null", "\\N", "NaN", "nan",  "None", "NaT",
                                                   "<NA>", "NA",   "N/A", "n/a", "#N/A", "#NV",  "nil"};
  return cell.size() <= 4 && std::ranges::none_of(cell, is_digit) && is_one_of(cell, words);
}

bool is_spreadsheet_damage(std::string_view cell) {
  const std::size_t e = cell.find("E+");
  if (e == std::string_view::npos || e == 0 || cell.size() < e + 4) return false;
  const std::string_view mantissa = cell.substr(0, e), exponent = cell.substr(e + 2);
  return mantissa.find_first_not_of("0123456789.,") == std::string_view::npos &&
         exponent.find_first_not_of("0123456789") == std::string_view::npos;
}

bool is_formula_error(std::string_view cell) {
  if (cell.starts_with("Err:5") && cell.size() == 7) return is_digit(cell[5]) && is_digit(cell[6]);
  if (cell.size() < 5 || cell.size() > 16 || cell.front() != '#' || (cell.back() != '!' && cell.back() != '?')) {
    return false;
  }
  // Names of errors are in the spreadsheet's language, in capitals.
  return std::ranges::all_of(cell.substr(1, cell.size() - 2), [](char c) {
    return (c >= 'A' && c <= 'Z') || c == '/' || c == '0' || static_cast<unsigned char>(c) >= 0x80;
  });
}

bool is_misread_text(std::string_view cell) {
  if (is_ascii(cell)) return false;
  if (has_letters_of_another_page(cell) || cell.find("\uFFFD") != std::string_view::npos) return true;
  if (cell.find('\xC3') == std::string_view::npos) return false;
  // What the first of two bytes, which say a letter such as ü or Ö, became, with what may stand for the second; then
  // the first two of three, which say a dash or a quotation mark.
  constexpr std::array<std::string_view, 5> traces{"\u00C3\xC2", "\u00C3\xE2\x80", "\u00C3\u0178", "\u00C3\u0153",
                                                   "\u00E2\u20AC"};
  return std::ranges::any_of(traces,
                             [cell](std::string_view each) { return cell.find(each) != std::string_view::npos; });
}

bool is_total(std::string_view id) {
  // As spreadsheets and their pivot tables write it, and people.
  constexpr std::array<std::string_view, 63> words{"insgesamt",
                                                   "\u03C3",  // the sign for a sum, in lower case
                                                   "total count",
                                                   "row count",
                                                   "count",
                                                   "anzahl",
                                                   "nombre",
                                                   "conteggio",
                                                   "recuento",
                                                   "average",
                                                   "averages",
                                                   "avg",
                                                   "mittelwert",
                                                   "durchschnitt",
                                                   "moyenne",
                                                   "promedio",
                                                   "gemiddelde",
                                                   "średnia",
                                                   "среднее",
                                                   "平均",
                                                   "median",
                                                   "minimum",
                                                   "maximum",
                                                   "total",
                                                   "totals",
                                                   "grand total",
                                                   "subtotal",
                                                   "sub-total",
                                                   "sub total",
                                                   "sum",
                                                   "summe",
                                                   "gesamt",
                                                   "gesamtsumme",
                                                   "gesamtergebnis",
                                                   "teilergebnis",
                                                   "zwischensumme",
                                                   "somme",
                                                   "total général",
                                                   "sous-total",
                                                   "totale",
                                                   "totale complessivo",
                                                   "totale general",
                                                   "subtotale",
                                                   "suma",
                                                   "total general",
                                                   "suma total",
                                                   "suma końcowa",
                                                   "soma",
                                                   "total geral",
                                                   "totaal",
                                                   "eindtotaal",
                                                   "subtotaal",
                                                   "totalsumma",
                                                   "i alt",
                                                   "yhteensä",
                                                   "итого",
                                                   "сумма",
                                                   "всего",
                                                   "общий итог",
                                                   "合计",
                                                   "总计",
                                                   "總計",
                                                   "合計"};
  id = without_figure(id);
  return id.size() <= 24 && std::ranges::none_of(id, is_digit) && is_one_of(disclosure::fold_case(id), words);
}

bool is_mark(std::string_view id) {
  for (const std::string_view dash : {"\u2013", "\u2014", "\u2026"}) {
    if (id == dash) return true;
  }
  return !id.empty() && std::ranges::all_of(id, [](char c) {
    return c > ' ' && c < '\x7F' && !is_digit(c) && (c < 'A' || (c > 'Z' && c < 'a') || c > 'z');
  });
}

bool is_note(std::string_view id) {
  constexpr std::array<std::string_view, 14> begins{"end of ",   "generated ", "exported ", "created ",  "printed ",
                                                    "report ",   "ende der ",  "ende des ", "erstellt ", "exportiert ",
                                                    "gedruckt ", "généré ",    "fin du ",   "stand: "};
  if (id.find(' ') == std::string_view::npos) return false;  // most ids have none
  std::string note = disclosure::fold_case(id);
  if (std::ranges::any_of(begins, [&note](std::string_view begin) { return note.starts_with(begin); })) return true;
  // "(2 rows)", "1 row affected", "2 rows in set (0.00 sec)": what databases write below a table.
  if (note.starts_with('(')) note.erase(0, 1);
  const std::size_t digits = std::min(note.find_first_not_of("0123456789,"), note.size());
  if (digits == 0 || note.substr(digits, 1) != " ") return false;
  constexpr std::array<std::string_view, 6> units{"row", "rows", "record", "records", "zeile", "zeilen"};
  const std::size_t end = std::min(note.find_first_of(" )", digits + 1), note.size());
  return is_one_of(std::string_view(note).substr(digits + 1, end - digits - 1), units);
}

bool is_day_of_spreadsheet(std::string_view id) {
  constexpr std::string_view kMonths =
      " jan feb mar apr may jun jul aug sep oct nov dec mär mrz mai okt dez fév avr jui aoû déc ene abr ago dic gen "
      "mag "
      "giu lug set ott ";
  constexpr std::string_view kSigns = "-. ";
  constexpr std::size_t kBytesMax = 12;
  if (id.size() > kBytesMax || id.find_first_of(kSigns) == std::string_view::npos) return false;
  const std::string day = disclosure::fold_case(id);
  const std::size_t first = day.find_first_of(kSigns), last = day.find_last_of(kSigns);
  if (first == std::string::npos || day.find_first_not_of(kSigns, first) != last + 1) return false;
  const std::string front = day.substr(0, first), back = day.substr(last + 1);
  const auto is_month = [&](const std::string& text) {
    return text.size() >= 3 && kMonths.find(" " + text + " ") != std::string_view::npos;
  };
  const auto is_number = [](const std::string& text) {
    return !text.empty() && text.size() <= 2 && std::ranges::all_of(text, is_digit);
  };
  return (is_number(front) && is_month(back)) || (is_month(front) && is_number(back));
}

bool has_thousands(std::string_view id) {
  const std::size_t first = id.find_first_of(".,");
  if (first == 0 || first > 3 || (id.size() - first) % 4 != 0) return false;
  for (std::size_t i = 0; i < id.size(); ++i) {
    const bool sign = i >= first && (i - first) % 4 == 0;
    if (sign ? id[i] != id[first] : !is_digit(id[i])) return false;
  }
  return id.front() != '0';
}

bool may_be_total(std::string_view id) {
  // As Excel and LibreOffice label totals and subtotals in other languages.
  constexpr std::array<std::string_view, 33> words{"min",     "max",       "mean",
                                                   "media",   "std",       "ergebnis",
                                                   "итог",    "результат", "summa",
                                                   "totalt",  "toplam",    "genel toplam",
                                                   "celkem",  "součet",    "celkový součet",
                                                   "összeg",  "összesen",  "végösszeg",
                                                   "łącznie", "razem",     "suma całkowita",
                                                   "集計",    "総計",      "小計",
                                                   "汇总",    "小计",      "求和",
                                                   "요약",    "총합계",    "총 합계",
                                                   "합계",    "부분합",    "전체"};
  id = without_figure(id);
  return id.size() <= 24 && is_one_of(disclosure::fold_case(id), words);
}

char sign_before_decimals(std::string_view text) {
  const std::size_t first = text.find_first_of(".,");
  if (first == std::string_view::npos) return '\0';
  if (text.find_first_of("eE") != std::string_view::npos) return without_exponent(text) ? '.' : '\0';
  Writing point, comma;
  point.decimal = ".";
  comma.decimal = ",";
  const bool by_point = read_number(text, false, point).has_value();
  const bool by_comma = read_number(text, false, comma).has_value();
  if (by_point == by_comma) return '\0';
  return by_point ? '.' : ',';
}

static std::string with_point(std::string number) {
  std::ranges::replace(number, ',', '.');
  return number;
}

bool is_two_numbers(std::string_view text) {
  if (std::ranges::all_of(text, is_digit)) return false;
  Writing point, comma;
  point.decimal = ".";
  comma.decimal = ",";
  const auto by_point = read_number(text, false, point), by_comma = read_number(text, false, comma);
  return by_point && by_comma && *by_point != *by_comma;
}

Result<std::string> read_value(FieldType type, std::string_view cell, const Writing& writing) {
  switch (type) {
    case FieldType::text:
    case FieldType::raw_text:
    case FieldType::json:
    case FieldType::subject:
    case FieldType::file:
      return std::string(cell);
    case FieldType::float_:
      // Programs write floats with exponents, and a float has no digits to lose.
      if (cell.find_first_of("eE") == std::string_view::npos) return read_number(cell, false, writing);
      return writing.decimal == "," ? with_point(std::string(cell)) : std::string(cell);
    case FieldType::boolean:
      return read_boolean(cell, writing);
    case FieldType::text_list:
      return read_list(cell, writing.list_separator, writing.column.list_sign(cell));
    case FieldType::integer: {
      HF_TRY(std::string number, read_number(cell, true, writing));
      return without_zeros(std::move(number));
    }
    case FieldType::decimal:
      return read_number(cell, false, writing);
    case FieldType::time: {
      auto time = read_time(cell, writing.zone);
      if (time && may_be_other_day(cell, writing.column)) time = other_day(writing.column);
      if (time || is_without_zone(time.error())) return time;
      const std::string advice = advise_on_date(type, cell, writing.column);
      if (!advice.empty()) time.error().what = "expected a time such as 2026-12-01 10:00:00+00:00; " + advice;
      return time;
    }
    case FieldType::date:
      return read_day(cell, writing);
    case FieldType::duration:
      return read_duration(cell, writing);
    case FieldType::bytes:
      return read_binary(cell);
  }
  return std::string(cell);
}

}  // namespace holdfast::written
