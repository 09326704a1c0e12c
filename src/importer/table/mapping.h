#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"
#include "importer/table/column_names.h"
#include "importer/table/column_reader.h"
#include "importer/table/formula_guards.h"

namespace holdfast::importer {

using written::BirthDays;

/// Numbers of a column, as a spreadsheet may have damaged them. Only all of them together tell.
struct NumberForms {
  std::uint64_t rounded = 0, exact = 0;  ///< of over 16 digits: with zeros from the 16th on, and others
  std::uint64_t short_zips = 0, zips = 0, zero_zips = 0;  ///< of four digits, of five, and of five that begin with 0

  /// A spreadsheet keeps 15 digits of a number.
  bool are_rounded() const { return rounded > 0 && exact == 0; }
  /// A spreadsheet drops the zeros that a number begins with.
  bool lack_zeros() const { return short_zips > 0 && zips > 0 && zero_zips == 0; }
};

/// Values that were passed on and are most likely not what they should be, by field.
struct Oddities {
  std::map<std::string, std::uint64_t> damaged;      ///< see is_spreadsheet_damage
  std::map<std::string, std::uint64_t> words;        ///< "NULL" and the like in a text
  std::map<std::string, std::uint64_t> spaced;       ///< texts with spaces around them
  std::map<std::string, std::uint64_t> births;       ///< days on which nobody who lives was born
  std::map<std::string, std::uint64_t> fractions;    ///< ids and texts such as 1001.0, which pandas makes of 1001
  std::map<std::string, std::uint64_t> formulas;     ///< see is_formula_error
  std::map<std::string, std::uint64_t> misread;      ///< see is_misread_text
  std::map<std::string, std::uint64_t> days;         ///< see is_day_of_spreadsheet
  std::map<std::string, std::uint64_t> thousands;    ///< ids such as 1,002
  std::map<std::string, std::uint64_t> apostrophes;  ///< see FormulaGuards::is_doubtful
  std::map<std::string, std::uint64_t> wrapped;      ///< ids that begin with = or a quote
  std::map<std::string, std::uint64_t> date_cells;   ///< ids and texts that a workbook holds as dates
  /// Lists that are one text each, though a sign stands between words that is not the separator given.
  struct Lists {
    std::uint64_t count = 0;
    char sign = '\0';
  };
  std::map<std::string, Lists> lists;
  std::map<std::string, NumberForms> numbers;
};

/// The fault of a row that exceeds the limit on a record.
Error row_too_large();

/// Appends one cell as RFC 4180 has it. Spaces are quoted too: some parsers drop those around a cell.
void append_csv_cell(std::string& out, std::string_view cell);

/// A column that is imported, with the reader for its field.
struct MappedColumn {
  std::size_t column = 0;
  ColumnReader reader;
  bool required = false;  ///< the subject and the key
};

/// Does it hold a date of birth?
bool is_birth(const agreement::Field& field);

/// Turns a row of a table into one of the table that an import takes, whose columns are fields. Values are checked
/// where they are deposited; here they are only spelled as a deposit takes them, and what cannot be said without
/// guessing is refused.
class RowMapper {
 public:
  /// Errors: invalid "cli.import.…": columns that are not there, fields that the collection does not have.
  static Result<RowMapper> create(const agreement::Collection& collection, const std::vector<std::string>& header,
                                  const MappingOptions& options);

  /// The first line of what an import takes, and what comes before the rows.
  std::string header() const;
  /// Appends one row. Otherwise everything that is wrong with it, each with its field, and `out` as it was.
  std::vector<Error> append(const TableRow& row, std::string& out);
  /// Takes note of how the columns of a row are written, before any is appended. All rows together settle what one of
  /// them leaves open.
  void look(const TableRow& row);
  void settle();
  std::string_view subject_of(const TableRow& row) const { return cell_of(targets_.front(), row); }

  /// In the order of header(): the subject first, and the key last.
  std::vector<MappedColumn> columns() const;
  /// Columns that no field takes.
  const std::vector<std::string>& left_out() const { return left_out_; }
  const Oddities& oddities() const { return oddities_; }
  /// Takes note of what in a row that was appended can be read in another way. For tables that can't be read twice, of
  /// which a later row may show that it has to be.
  void note_doubts(const TableRow& row);
  std::vector<Suspects> suspects() const;
  /// How values were read where the file left it open.
  std::vector<std::string> notes() const;

 private:
  struct Target {
    std::size_t column = 0;
    ColumnReader reader;
    bool required = false;  ///< the subject and the key
    bool birth = false;     ///< a date of birth
    bool zip = false;       ///< a postal code
    bool has_exact_long_id = false;  ///< a number of over 16 digits shows that no spreadsheet has rounded the column
    FormulaGuards guards = {};
    std::uint64_t unguarded = 0;          ///< cells that were handed on without their guard
    std::optional<std::int64_t> sum = 0;  ///< of the rows so far, in millionths; nothing: it fits in none
  };
  RowMapper() = default;
  /// Without its guard against formulas.
  std::string_view cell_of(const Target& target, const TableRow& row) const;
  static const TypedCell& typed_of(const Target& target, const TableRow& row);
  /// Empty: no value.
  Result<std::string> read_cell(const Target& target, const TableRow& row) const;
  Result<std::string> read_name(const Target& target, std::string_view cell) const;
  bool is_sum(const TableRow& row) const;
  std::vector<Error> faults_of(const TableRow& row) const;
  void note_cell(Target& target, const TableRow& row);
  void note_oddity(const Target& target, std::string_view value);
  void note_number(const Target& target, std::string_view value);
  void note_name(const Target& target, std::string_view value);
  void note_list(const Target& target, std::string_view cell);

  std::size_t width_ = 0;
  std::vector<Target> targets_;  ///< the first is the subject
  Writing writing_;
  std::vector<std::string> left_out_;
  std::vector<std::string> values_;  ///< of the row that is being read; its memory is used again
  Oddities oddities_;
  BirthDays births_;
  bool any_row_ = false, keep_apostrophes_ = false, has_literal_ids_ = false;
  std::uint64_t ids_ = 0, words_ = 0;  ///< of the rows so far, and those that are letters alone
  std::string last_id_;
};

}  // namespace holdfast::importer
