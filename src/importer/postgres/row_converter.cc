#include "importer/postgres/row_converter.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

#include "base/clock.h"
#include "base/plain.h"
#include "disclosure/invisible.h"
#include "disclosure/unicode.h"
#include "disclosure/value.h"
#include "importer/table/column_names.h"

namespace holdfast::importer::postgres {
namespace {

using agreement::FieldType;
using Conversion = RowConverter::Conversion;

constexpr std::size_t kLineBytesMax = 1u << 20;
/// What the selected expression returns for an interval that has no fixed length.
constexpr std::string_view kHasMonths = "months";

/// What to select for a column, and how to read the result.
struct Reading {
  std::string sql;
  Conversion conversion = Conversion::text;
};

bool is_string(TypeKind kind) { return kind == TypeKind::string || kind == TypeKind::padded_string; }

bool is_temporal(TypeKind kind) {
  return kind == TypeKind::date || kind == TypeKind::timestamp || kind == TypeKind::timestamptz;
}

/// Without the padding of char(n), and without the currency sign and grouping of money.
std::string plain_sql(const SourceColumn& column) {
  if (column.kind == TypeKind::padded_string || column.kind == TypeKind::boolean) return column.sql + "::text";
  return column.kind == TypeKind::money ? column.sql + "::numeric" : column.printed_sql;
}

/// The number of a large object stands for its content.
Result<Reading> large_object_reading(const SourceColumn& column, const ColumnReader& reader) {
  const FieldType type = reader.type();
  if (column.kind == TypeKind::large_object && (is_text(type) || type == FieldType::json || type == FieldType::bytes))
    return Reading{large_object_sql(column.sql), Conversion::large_object};
  return fail(
      Code::invalid, "cli.import.type", reader.name(),
      to_plain(fmt::format("column {} has the type {}, which refers to large objects and cannot fill a field of "
                           "type {}; in --query, read them with lo_get, or cast to bigint for their numbers",
                           column.name, column.type_name, to_string(type))));
}

/// The value for a field of this type, from what large_object_sql selected.
Result<std::string> large_object_value(FieldType type, std::string_view selected) {
  const std::optional<Bytes> content = from_hex(selected);
  if (!content) {
    return fail(Code::invalid, "cli.import.large_object", "",
                "no large object has this number; set the column to NULL, or cast it to bigint in --query if it holds "
                "other numbers");
  }
  if (content->size() > disclosure::kValueBytesMax) {
    return fail(Code::invalid, "cli.import.large_object", "",
                "the large object has more than 64 KiB; leave the column out, and upload the objects as files");
  }
  if (type == FieldType::bytes) return to_base64(*content);
  if (is_utf8(*content)) return *content;
  return fail(Code::invalid, "cli.import.large_object", "",
              "the large object is not text in UTF-8; use a field of type bytes, or convert it in --query, as in "
              "convert_from(lo_get(about), 'LATIN1')");
}

/// For a column whose type is certain to mean what the field's type means.
std::optional<Reading> typed_reading(const SourceColumn& column, const MappedColumn& target) {
  const TypeKind kind = column.kind;
  const std::string sql = plain_sql(column);
  const bool is_exact = kind == TypeKind::integer || kind == TypeKind::numeric || kind == TypeKind::money;
  const bool is_number = is_exact || (kind == TypeKind::floating && column.has_casts);
  // A float's text can have an exponent, and its direct cast to numeric drops digits.
  const std::string digits = is_exact ? sql : sql + "::text::numeric";
  const auto when = [](bool fits, const std::string& expression, Conversion conversion) {
    return fits ? std::optional(Reading{expression, conversion}) : std::nullopt;
  };
  switch (target.reader.type()) {
    case FieldType::text:
    case FieldType::raw_text:
      return when(kind != TypeKind::bytea || target.required, sql, Conversion::text);
    case FieldType::subject:
      return Reading{sql, Conversion::verbatim};
    case FieldType::integer:
      return when(is_number, digits, Conversion::whole_number);
    case FieldType::decimal:
      return when(is_number, digits, Conversion::number);
    case FieldType::float_:
      return when(is_exact || kind == TypeKind::floating, sql, Conversion::number);
    case FieldType::boolean:
      return when(kind == TypeKind::boolean, sql, Conversion::verbatim);
    case FieldType::date:
      return when(is_temporal(kind), sql, kind == TypeKind::timestamptz ? Conversion::day_of_instant : Conversion::day);
    case FieldType::time:
      return when(is_temporal(kind), sql, kind == TypeKind::timestamptz ? Conversion::instant : Conversion::local_time);
    case FieldType::duration:
      if (kind != TypeKind::interval) return when(is_number, digits, Conversion::seconds);
      return Reading{fmt::format("CASE WHEN EXTRACT(year FROM {0}) <> 0 OR EXTRACT(month FROM {0}) <> 0 THEN '{1}' "
                                 "ELSE EXTRACT(epoch FROM {0})::numeric::text END",
                                 sql, kHasMonths),
                     Conversion::seconds};
    case FieldType::bytes:
      return when(kind == TypeKind::bytea, sql, Conversion::bytes);
    case FieldType::text_list:
      if (kind == TypeKind::json) return Reading{sql, Conversion::json};
      return when(kind == TypeKind::array, "pg_catalog.to_json(" + sql + "::text[])", Conversion::json);
    case FieldType::json:
      if (kind == TypeKind::json || is_string(kind)) return Reading{sql, Conversion::json};
      if (!column.has_casts) return when(is_exact, sql, Conversion::json);
      return Reading{
          kind == TypeKind::boolean ? sql : "pg_catalog.to_json(" + (is_temporal(kind) ? column.sql : sql) + ")",
          Conversion::json};
    case FieldType::file:
      break;
  }
  return std::nullopt;
}

Result<Reading> choose_reading(const SourceColumn& column, const MappedColumn& target) {
  const ColumnReader& reader = target.reader;
  const bool is_id = target.required || reader.type() == FieldType::subject;
  if (!is_id && (column.kind == TypeKind::large_object || column.kind == TypeKind::large_object_array))
    return large_object_reading(column, reader);
  const std::string described = to_plain(fmt::format("column {} has the type {}", column.name, column.type_name));
  if (auto reading = typed_reading(column, target)) {
    if (reader.format()) {
      return fail(Code::invalid, "cli.import.format", reader.name(), described + ", which needs no --date-format");
    }
    if (reading->conversion == Conversion::local_time && !reader.writing().zone) {
      return fail(Code::invalid, "cli.import.timezone", reader.name(),
                  described +
                      ", so its zone is unknown; specify it with --timezone, such as UTC, +02:00 or "
                      "Europe/Berlin");
    }
    return *std::move(reading);
  }
  // Texts and enums can spell any value. Integers also serve as booleans, and as dates in a given format.
  const bool is_coded =
      column.kind == TypeKind::integer && (reader.type() == FieldType::boolean || reader.is_date_or_time());
  const bool is_spelled =
      is_string(column.kind) || (column.kind == TypeKind::other && reader.type() != FieldType::bytes);
  if ((is_coded || is_spelled) && reader.type() != FieldType::file)
    return Reading{plain_sql(column), Conversion::written};
  return fail(
      Code::invalid, "cli.import.type", reader.name(),
      fmt::format("{}, which cannot fill a field of type {}; convert it in --query, or leave it out with --only "
                  "or --map",
                  described, to_string(reader.type())));
}

/// The mapper's advice is worded for files.
Error about_source(Error error) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 2> kWords{
      {{"the file has", "the source has"}, {"in the file", "in the query"}}};
  for (const auto& [file, source] : kWords) {
    if (const std::size_t at = error.what.find(file); at != std::string::npos)
      error.what.replace(at, file.size(), source);
  }
  return error;
}

Result<void> append_number(Conversion conversion, std::string_view text, std::string& out) {
  if (text == kHasMonths) {
    return fail(Code::invalid, "cli.import.duration", "",
                "this interval counts months or years, which have no fixed length; convert it in --query");
  }
  if (text.empty() || !written::is_digit(text.back())) {
    return fail(Code::invalid, "cli.import.number", "",
                "the number is not finite; --null=NaN,Infinity,-Infinity imports such numbers as no value");
  }
  const std::size_t point = text.find('.');
  const bool is_whole =
      point == std::string_view::npos || text.find_first_not_of('0', point + 1) == std::string_view::npos;
  out += conversion == Conversion::whole_number && is_whole ? text.substr(0, point) : text;
  if (conversion == Conversion::seconds) out += 's';
  return {};
}

/// RFC 3339 from "2026-12-01 10:00:00.5+00", which is how the session writes every timestamptz.
void append_instant(std::string_view text, std::string& out) {
  out.append(text.substr(0, 10)).append(1, 'T').append(text.substr(11, text.size() - 14)).append(1, 'Z');
}

}  // namespace

Result<RowConverter> RowConverter::create(const agreement::Collection& collection,
                                          const std::vector<SourceColumn>& columns, const MappingOptions& options) {
  std::vector<std::string> names;
  names.reserve(columns.size());
  for (const SourceColumn& column : columns) names.push_back(column.name);
  // Unlike a file's first row, these are certain to be names, so the error can list them.
  if (auto subject = find_column(names, options.subject); !subject) {
    add_advice(subject.error(), "--subject names the column of the subject's id");
    return std::unexpected(about_source(std::move(subject).error()));
  }
  MappingOptions strict = options;
  strict.writing.commas_between = false;  // so that the text 1.234 is refused as ambiguous
  auto mapper = RowMapper::create(collection, names, strict);
  if (!mapper) {
    Error error = about_source(std::move(mapper).error());
    if (error.where == collection.key)
      add_advice(error, fmt::format("--map {}=COLUMN,… names the key's column", error.where));
    return std::unexpected(std::move(error));
  }
  RowConverter converter;
  converter.header_ = mapper->header();
  converter.left_out_ = mapper->left_out();
  for (MappedColumn& mapped : mapper->columns()) {
    HF_TRY(Reading reading, choose_reading(columns[mapped.column], mapped));
    const auto field = std::ranges::find(collection.fields, mapped.reader.name(), &agreement::Field::name);
    if (field != collection.fields.end() && field->is_reference())
      converter.references_.push_back({converter.targets_.size(), field->on_erasure});
    converter.expressions_.push_back(std::move(reading.sql));
    converter.targets_.push_back({std::move(mapped), reading.conversion});
  }
  return converter;
}

Result<void> RowConverter::append_temporal(Target& target, std::string_view text, std::string& out) {
  constexpr std::size_t kDay = 10, kSeconds = 19, kMilliseconds = 23;
  const bool has_zone = target.conversion == Conversion::instant || target.conversion == Conversion::day_of_instant;
  const bool is_iso =
      text.size() >= (has_zone ? kSeconds : kDay) && text[4] == '-' && text.find("BC") == std::string_view::npos;
  if (!is_iso || (has_zone && !text.ends_with("+00"))) {
    return fail(Code::invalid, "cli.import.date", "",
                "the date is infinite, BC or after the year 9999; --null=infinity,-infinity imports an infinite one as "
                "no value");
  }
  const std::optional<Zone>& zone = target.mapped.reader.writing().zone;
  if (target.conversion == Conversion::day) {
    if (text.size() > kDay && text.substr(kDay) != " 00:00:00") {
      return fail(Code::invalid, "cli.import.date", "",
                  "this timestamp has a time of day, which a date would lose; cast it with ::date in --query");
    }
    out += text.substr(0, kDay);
    return {};
  }
  if (target.conversion == Conversion::day_of_instant) {
    std::string instant;
    append_instant(text, instant);
    HF_TRY(const UnixMillis at, from_rfc3339(instant));
    HF_TRY(const std::string day, written::day_of_midnight(at, zone));
    out += day;
    return {};
  }
  if (has_zone) {
    append_instant(text, out);
  } else {
    HF_TRY(const std::string time, written::read_time(text, zone));
    out += time;
  }
  if (text.size() - (has_zone ? 3 : 0) > kMilliseconds) ++target.truncated;
  return {};
}

void RowConverter::note_number(Target& target, std::string_view text) {
  constexpr std::size_t kNumbersKept = 100;
  if (!target.has_only_numbers || text.empty()) return;
  std::uint32_t number = 0;
  const auto [end, wrong] = std::from_chars(text.data(), text.data() + text.size(), number);
  target.has_only_numbers = wrong == std::errc() && end == text.data() + text.size();
  if (target.has_only_numbers && target.numbers.size() < kNumbersKept) target.numbers.push_back(std::to_string(number));
}

std::map<std::string, std::vector<std::string>> RowConverter::numbers_in_texts() const {
  std::map<std::string, std::vector<std::string>> out;
  for (const Target& target : targets_) {
    if (!target.mapped.required && target.has_only_numbers && !target.numbers.empty())
      out[target.mapped.reader.name()] = target.numbers;
  }
  return out;
}

Result<bool> RowConverter::append_value(Target& target, const Cell& cell, std::string& out) {
  const std::string_view text = cell.text;
  const auto& nothing = target.mapped.reader.writing().nothing;
  const bool is_null = cell.is_null || (nothing && std::ranges::find(*nothing, text) != nothing->end());
  if (target.mapped.required && (is_null || disclosure::trimmed(text).empty())) {
    return fail(Code::invalid, "cli.import.empty", "", "the value is NULL or empty, and every row needs one");
  }
  const FieldType type = target.mapped.reader.type();
  const bool keeps_empty = target.conversion == Conversion::text ||
                           (target.conversion == Conversion::large_object && type != FieldType::json);
  if (is_null || (text.empty() && !keeps_empty) || (type == FieldType::subject && disclosure::is_blank(text)))
    return false;
  const auto append_or_empty = [&out](std::string_view value) {
    if (value.empty()) out += "\"\"";
    append_csv_cell(out, value);
  };
  switch (target.conversion) {
    case Conversion::text:
      note_number(target, text);
      [[fallthrough]];
    case Conversion::verbatim:
      append_or_empty(text);
      break;
    case Conversion::written: {
      HF_TRY(const std::string value, target.mapped.reader.read(text));
      append_csv_cell(out, value);
      return !value.empty();
    }
    case Conversion::number:
    case Conversion::whole_number:
    case Conversion::seconds:
      HF_CHECK(append_number(target.conversion, text, out));
      break;
    case Conversion::json:
      if (disclosure::trimmed(text) == "null") return false;
      append_csv_cell(out, text);
      break;
    case Conversion::bytes: {
      HF_TRY(const std::string base64, written::read_value(FieldType::bytes, text, {}));
      append_or_empty(base64);
      break;
    }
    case Conversion::large_object: {
      HF_TRY(const std::string value, large_object_value(type, text));
      if (type == FieldType::json && disclosure::trimmed(value) == "null") return false;
      append_or_empty(value);
      break;
    }
    case Conversion::day:
    case Conversion::day_of_instant:
    case Conversion::instant:
    case Conversion::local_time:
      HF_CHECK(append_temporal(target, text, out));
      break;
  }
  return true;
}

std::vector<Error> RowConverter::append(std::span<const Cell> cells, std::string& out) {
  const std::size_t begin = out.size();
  std::vector<Error> faults;
  had_values_ = false;
  for (std::size_t i = 0; i < targets_.size(); ++i) {
    if (i > 0) out.push_back(',');
    Target& target = targets_[i];
    auto has_value = append_value(target, cells[i], out);
    if (!has_value) {
      faults.push_back(with_field(std::move(has_value).error(), target.mapped.reader.name()));
    } else if (*has_value && i > 0) {
      had_values_ = true;
    }
  }
  out.push_back('\n');
  if (out.size() - begin > kLineBytesMax) faults.push_back(row_too_large());
  if (!faults.empty()) out.resize(begin);
  return faults;
}

std::vector<std::string> RowConverter::fields() const {
  std::vector<std::string> out;
  out.reserve(targets_.size());
  for (const Target& target : targets_) out.push_back(target.mapped.reader.name());
  return out;
}

std::vector<std::string> RowConverter::notes() const {
  std::vector<std::string> out;
  for (const Target& target : targets_) {
    if (target.truncated == 0) continue;
    out.push_back(fmt::format("{}: {} microseconds, but Holdfast keeps only milliseconds", target.mapped.reader.name(),
                              counted(target.truncated, "time has", "times have")));
  }
  return out;
}

}  // namespace holdfast::importer::postgres
