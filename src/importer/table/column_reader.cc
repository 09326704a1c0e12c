#include "importer/table/column_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"
#include "disclosure/invisible.h"
#include "disclosure/unicode.h"
#include "disclosure/written/dates.h"
#include "disclosure/written/durations.h"
#include "importer/table/column_names.h"

namespace holdfast::importer {
namespace {

using agreement::FieldType;
using written::advise_on_date;
using written::DateShape;
using written::First;
using written::shape_of_date;
using written::Signs;

/// Of a cell that is not written as the format says. A column in which dates are written in several ways needs fixing.
std::string advise_on_format(FieldType type, const TimeFormat& format, std::string_view cell, const Signs& column) {
  const DateShape shape = shape_of_date(cell);
  if (!shape.is_date || shape.year_first != format.year_first()) return {};
  const bool other_order = shape.first != First::unknown && shape.first != format.first();
  if (other_order || shape.short_year || (type == FieldType::date && shape.with_time)) {
    return advise_on_date(type, cell, column);
  }
  const std::string right = written::format_of(cell, format.first());
  return right.empty() ? right : fmt::format("--date-format \"FIELD={}\" reads this format", right);
}

}  // namespace

Error with_field(Error error, const std::string& field) {
  error.where = field;
  constexpr std::string_view name = "FIELD";
  for (std::size_t at = 0; (at = error.what.find("FIELD=", at)) != std::string::npos; at += field.size()) {
    error.what.replace(at, name.size(), field);
  }
  return error;
}

Result<void> ColumnReader::set_formats(std::span<ColumnReader* const> columns,
                                       const std::vector<std::string>& formats) {
  for (std::size_t i = 0; i < formats.size(); ++i) {
    std::string given = formats[i];
    // A comma within a format, at which the option was taken apart.
    while (i + 1 < formats.size() && formats[i + 1].find('=') == std::string::npos) given += "," + formats[++i];
    const auto [name, text] = split_pair(given);
    HF_TRY(TimeFormat format, TimeFormat::parse(text));
    auto found = std::ranges::find(columns, name, &ColumnReader::name_);
    if (found == columns.end()) {
      found = std::ranges::find(columns, folded(name), [](const ColumnReader* each) { return folded(each->name_); });
    }
    // A time that is written as a day is that day's midnight.
    const bool fits =
        found != columns.end() && ((*found)->type_ == FieldType::time ||
                                   ((*found)->type_ == FieldType::date && (!format.is_time() || format.is_counted())));
    if (!fits) {
      return fail(Code::invalid, "cli.import.format", given,
                  fmt::format("this format needs a {} field that is being imported; give the name of the field, not of "
                              "its column",
                              format.is_time() ? "time" : "date"));
    }
    (*found)->format_ = std::move(format);
  }
  return {};
}

void ColumnReader::look(std::string_view cell, const TypedCell& typed, std::uint64_t row) {
  if (typed.kind == TypedCell::Kind::long_exact) has_exact_long_ = true;
  if (typed.kind == TypedCell::Kind::date && shape_of_date(typed.value).first != First::unknown) has_late_day_ = true;
  // A date such as 14031990 may be stored as a number.
  const bool is_written = typed.kind == TypedCell::Kind::text ||
                          (typed.kind == TypedCell::Kind::number && !is_number() && type_ != FieldType::duration);
  if (!is_written || is_verbatim() || cell.empty()) return;
  writing_.column.look(type_, disclosure::trimmed(cell), row);
}

void ColumnReader::settle() {
  // Where values show both signs before decimals, 1.200 may be twelve hundred in any table.
  if (writing_.column.point > 0 && writing_.column.comma > 0) writing_.commas_between = false;
}

bool ColumnReader::is_no_value(std::string_view shown) const {
  if (type_ == FieldType::subject) {
    // What cannot be a row's id cannot refer to one.
    const std::string id = disclosure::visible_id(shown);
    if (id.empty() || (!writing_.nothing && (written::is_nothing(id) || written::is_mark(id)))) return true;
  }
  const bool text = is_verbatim();
  if (!text && shown.empty()) return true;
  if (writing_.nothing) return std::ranges::find(*writing_.nothing, shown) != writing_.nothing->end();
  return !text && written::is_nothing(shown);
}

Result<void> ColumnReader::check_intact(std::string_view cell, const TypedCell& typed) const {
  switch (typed.kind) {
    case TypedCell::Kind::text:
    case TypedCell::Kind::number:
    case TypedCell::Kind::long_exact:
    case TypedCell::Kind::date:
      break;
    case TypedCell::Kind::long_doubtful:
      if (has_exact_long_) break;
      [[fallthrough]];
    case TypedCell::Kind::rounded:
      return fail(Code::invalid, "cli.import.rounded", "",
                  "the cell holds a number of more than 15 digits, and a spreadsheet keeps only 15; fill the column "
                  "again from its source, formatted as text");
    case TypedCell::Kind::early_date:
      return fail(Code::invalid, "cli.import.date", "",
                  "the cell holds an invalid date, or a date before March 1900, which spreadsheet programs count "
                  "differently; write it as the text YYYY-MM-DD, or empty the cell");
    case TypedCell::Kind::error:
      if (is_no_value(cell)) break;
      return fail(Code::invalid, "cli.import.formula", "",
                  "the cell holds a formula error; correct it, or name the error with --null to read it as no value");
    case TypedCell::Kind::uncomputed:
      return fail(Code::invalid, "cli.import.formula", "",
                  "the workbook stores no result for the cell's formula; open it in a spreadsheet, recalculate it, and "
                  "save it");
    case TypedCell::Kind::merged:
      return fail(Code::invalid, "cli.import.merged", "",
                  "the cell is merged across several columns, so its value could belong to any of them; unmerge it, or "
                  "delete the row if it is a heading");
  }
  return {};
}

Result<std::string> ColumnReader::read(std::string_view cell, const TypedCell& typed) const {
  if (cell.empty()) return std::string();
  const std::string_view shown = disclosure::trimmed(cell);
  if (is_no_value(shown)) return std::string();
  HF_CHECK(check_intact(shown, typed));
  if (is_verbatim()) return std::string(cell);  // spaces around it belong to it
  if (typed.kind == TypedCell::Kind::date && is_date_or_time()) return read_date_cell(shown, typed);
  if (typed.kind != TypedCell::Kind::text && (is_number() || type_ == FieldType::duration)) {
    // The number of a workbook does not depend on --decimal.
    if (typed.kind != TypedCell::Kind::date) return typed.value;
    return fail(Code::invalid, "cli.import.number", "",
                "expected a number, but the cell holds a date; a spreadsheet turns entries such as 1.5 into dates, so "
                "format the cell as a number and enter its value again");
  }
  if (format_) return read_formatted(shown);
  const auto date = is_date_or_time() ? written::infer_date(shown, writing_.column) : std::nullopt;
  return written::read_value(type_, date ? std::string_view(date->iso) : shown, writing_);
}

Result<std::string> ColumnReader::read_date_cell(std::string_view shown, const TypedCell& typed) const {
  // A spreadsheet that opens a CSV file of the other order converts 02/03/1990 wrongly, and leaves 28/02/1990 a text.
  const written::DayOrder& texts = writing_.column.before_year;
  const std::uint64_t row = std::max(texts.day_first, texts.month_first);
  if (row > 0 && !has_late_day_ && shape_of_date(typed.value).is_two_days) {
    return fail(Code::invalid, "cli.import.date", "",
                fmt::format("the spreadsheet may have swapped day and month here, since it left the date in row {} as "
                            "a text and converted none after the 12th; import the file that the sheet was made from",
                            row));
  }
  return type_ == FieldType::time ? written::read_time(typed.value, writing_.zone)
                                  : written::read_value(type_, shown, {});
}

Result<std::string> ColumnReader::read_formatted(std::string_view shown) const {
  const TimeFormat& format = *format_;
  if (format.is_counted()) {
    if (type_ == FieldType::date) return written::read_counted_day(shown, format.counts_milliseconds(), writing_.zone);
    return written::read_counted_time(shown, format.counts_milliseconds());
  }
  const Signs& column = writing_.column;
  const DateShape shape = shape_of_date(shown);
  const auto converted = format.convert(shown);
  if (!converted) {
    const std::string advice = advise_on_format(type_, format, shown, column);
    return fail(Code::invalid, "cli.import.format", "",
                fmt::format("the cell does not match the given format, or no such day exists{}{}",
                            advice.empty() ? "" : "; ", advice));
  }
  const std::uint64_t row = column.order_of(shape).against(format.first());
  if (row > 0 && shape.is_two_days) {
    return fail(Code::invalid, "cli.import.format", "",
                fmt::format("this date is ambiguous, and row {} of the column has day and month in the opposite order "
                            "to the given format; use the other format, or fix that row",
                            row));
  }
  return type_ == FieldType::time ? written::read_time(*converted, writing_.zone) : Result<std::string>(*converted);
}

void ColumnReader::note_reading(std::string_view cell) {
  if (type_ == FieldType::subject && !writing_.nothing && !disclosure::is_blank(cell) && is_no_value(cell))
    ++no_references_;
  if (!is_date_or_time() || format_) return;
  const auto date = written::infer_date(disclosure::trimmed(cell), writing_.column);
  if (!date) return;
  Reading& reading = readings_[std::string(date->how)];
  ++reading.values;
  if (reading.row == 0) reading.row = date->shown_by_row;
}

void ColumnReader::add_notes(std::vector<std::string>& notes) const {
  if (no_references_ > 0) {
    notes.push_back(fmt::format("{}: {} such as NULL or - read as no reference; --null lists other words instead",
                                name_, counted(no_references_, "value", "values")));
  }
  for (const auto& [how, reading] : readings_) {
    notes.push_back(fmt::format("{}: {} {} read {}{}", name_, reading.values,
                                reading.values == 1 ? "date was" : "dates were", how,
                                reading.row > 0 ? fmt::format(", as row {} shows", reading.row) : ""));
  }
}

void ColumnReader::note_doubts(std::string_view cell) {
  cell = disclosure::trimmed(cell);
  if (cell.empty()) return;
  if (is_date_or_time()) {
    const DateShape shape = shape_of_date(cell);
    if (!shape.is_two_days || (format_ && format_->is_counted())) return;
    if (++doubts_.dates > 1) return;
    const bool day_first = !shape.year_first && writing_.column.before_year.day_first > 0;
    doubts_.first = format_ ? format_->first() : day_first ? First::day : First::month;
    doubts_.year_first = shape.year_first;
    doubts_.other_format = written::format_of(cell, doubts_.first == First::day ? First::month : First::day);
  } else if (written::has_two_numeric_readings(type_, cell)) {
    const char decimal = writing_.decimal.empty() ? writing_.column.decimal() : writing_.decimal.front();
    ++doubts_.numbers;
    doubts_.decimal = decimal == '\0' ? '.' : decimal;  // where nothing shows the sign, a comma is refused
  }
}

void ColumnReader::add_suspects(std::vector<Suspects>& suspects) const {
  const Signs& column = writing_.column;
  const written::DayOrder& order = doubts_.year_first ? column.behind_year : column.before_year;
  if (const std::uint64_t row = order.against(doubts_.first); doubts_.dates > 0 && row > 0) {
    const bool both = order.day_first > 0 && order.month_first > 0;
    const char* const quote = doubts_.other_format.find(' ') == std::string::npos ? "" : "\"";
    suspects.push_back({name_, doubts_.dates, row,
                        both || doubts_.other_format.empty()
                            ? ""
                            : fmt::format("--date-format {}{}={}{}", quote, name_, doubts_.other_format, quote)});
  }
  const std::uint64_t row = doubts_.decimal == '.' ? column.comma : doubts_.decimal == ',' ? column.point : 0;
  if (doubts_.numbers > 0 && row > 0) {
    const bool both = column.point > 0 && column.comma > 0;
    suspects.push_back({name_, doubts_.numbers, row,
                        both                     ? ""
                        : doubts_.decimal == '.' ? "--decimal ,"
                                                 : "--decimal ."});
  }
}

}  // namespace holdfast::importer
