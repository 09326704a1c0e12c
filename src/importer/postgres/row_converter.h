#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "importer/postgres/source.h"
#include "importer/table/mapping.h"

namespace holdfast::importer::postgres {

/// Turns a database's rows into the CSV that the server's import takes with Holdfast-Sync. Columns are mapped to fields
/// as for a file. A value is read by its column's type, so none of the guesses about spreadsheets applies.
class RowConverter {
 public:
  /// Errors: those of RowMapper::create; invalid "cli.import.type", "cli.import.timezone".
  static Result<RowConverter> create(const agreement::Collection& collection, const std::vector<SourceColumn>& columns,
                                     const MappingOptions& options);

  /// What to select: the subject first, and the key last.
  const std::vector<std::string>& expressions() const { return expressions_; }
  /// The names in header().
  std::vector<std::string> fields() const;
  struct Reference {
    std::size_t cell = 0;
    agreement::OnErasure on_erasure = agreement::OnErasure::remove;
  };
  const std::vector<Reference>& references() const { return references_; }
  const std::string& header() const { return header_; }
  /// Appends one row. Otherwise returns its errors, and leaves `out` as it was.
  std::vector<Error> append(std::span<const Cell> cells, std::string& out);
  /// True if the row that was last appended gives a value to a field.
  bool had_values() const { return had_values_; }

  const std::vector<std::string>& left_out() const { return left_out_; }
  std::vector<std::string> notes() const;
  /// By field, the first values of each text whose values were all numbers that a large object could have.
  std::map<std::string, std::vector<std::string>> numbers_in_texts() const;

  /// How a value's text becomes what the server takes.
  enum class Conversion : std::uint8_t {
    text,      ///< unchanged; the empty text is a value
    verbatim,  ///< unchanged; the empty text is no value
    written,   ///< parsed like a file's cell
    number,
    whole_number,
    seconds,
    json,
    bytes,
    large_object,
    day,
    day_of_instant,
    instant,
    local_time,
  };

 private:
  struct Target {
    MappedColumn mapped;
    Conversion conversion = Conversion::text;
    std::uint64_t truncated = 0;  ///< times that had microseconds
    bool has_only_numbers = true;
    std::vector<std::string> numbers{};
  };
  /// Returns whether there is a value.
  static Result<bool> append_value(Target& target, const Cell& cell, std::string& out);
  static void note_number(Target& target, std::string_view text);
  static Result<void> append_temporal(Target& target, std::string_view text, std::string& out);

  std::vector<Target> targets_;
  std::vector<Reference> references_;
  std::vector<std::string> expressions_, left_out_;
  std::string header_;
  bool had_values_ = false;
};

}  // namespace holdfast::importer::postgres
