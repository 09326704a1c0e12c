#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"
#include "importer/table/options.h"
#include "importer/table/table_row.h"

namespace holdfast::importer {

/// Values of a field that were handed on before a later row showed that they are most likely others.
struct Suspects {
  std::string field;
  std::uint64_t values = 0, row = 0;  ///< the row that shows it
  std::string option;                 ///< which reads them rightly; empty: the column is written in both ways
};

/// At this field, whose name stands wherever the advice has "FIELD=".
Error with_field(Error error, const std::string& field);

/// Reads the values of one field, from a table or from JSON, and spells them as a deposit takes them. All values of the
/// column settle how one of them is meant.
class ColumnReader {
 public:
  ColumnReader(std::string name, agreement::FieldType type, Writing writing)
      : name_(std::move(name)), type_(type), writing_(std::move(writing)) {}
  /// Gives each column its format from --date-format. invalid "cli.import.format".
  static Result<void> set_formats(std::span<ColumnReader* const> columns, const std::vector<std::string>& formats);

  /// Collects evidence on how the column is written. Call it for a cell before read().
  void look(std::string_view cell, const TypedCell& typed, std::uint64_t row);
  void settle();
  /// Empty: no value.
  Result<std::string> read(std::string_view cell, const TypedCell& typed = {}) const;
  /// Refuses a cell of a workbook whose value is lost or was never computed. read() includes this check.
  Result<void> check_intact(std::string_view cell, const TypedCell& typed) const;

  /// Records how a cell that was handed on was read.
  void note_reading(std::string_view cell);
  /// Records that a cell that was handed on can be read in another way, which a later row of a pipe may require.
  void note_doubts(std::string_view cell);
  void add_notes(std::vector<std::string>& notes) const;
  void add_suspects(std::vector<Suspects>& suspects) const;

  const std::string& name() const { return name_; }
  agreement::FieldType type() const { return type_; }
  const Writing& writing() const { return writing_; }
  const std::optional<TimeFormat>& format() const { return format_; }
  bool is_number() const {
    return type_ == agreement::FieldType::integer || type_ == agreement::FieldType::decimal ||
           type_ == agreement::FieldType::float_;
  }
  bool is_date_or_time() const { return type_ == agreement::FieldType::date || type_ == agreement::FieldType::time; }

 private:
  /// True for the types whose cells are taken as they are.
  bool is_verbatim() const { return is_text(type_) || type_ == agreement::FieldType::subject; }
  /// Values that were read in one way and can be read in another.
  struct Doubts {
    std::uint64_t dates = 0, numbers = 0;
    written::First first = written::First::unknown;  ///< how the dates were read
    bool year_first = false;
    std::string other_format;  ///< which reads them in the other order
    char decimal = '\0';       ///< how the numbers were read
  };
  struct Reading {
    std::uint64_t values = 0, row = 0;  ///< the row that shows the order of day and month, or 0
  };
  bool is_no_value(std::string_view shown) const;
  Result<std::string> read_formatted(std::string_view shown) const;
  Result<std::string> read_date_cell(std::string_view shown, const TypedCell& typed) const;

  std::string name_;
  agreement::FieldType type_;
  Writing writing_;
  std::optional<TimeFormat> format_;
  Doubts doubts_;
  std::map<std::string, Reading> readings_;  ///< by the way in which the dates were read
  std::uint64_t no_references_ = 0;          ///< references that were a word or sign for no value
  bool has_exact_long_ = false;              ///< the workbook's writer keeps more than 15 digits
  bool has_late_day_ = false;                ///< a date cell of the workbook has a day after the 12th
};

}  // namespace holdfast::importer
