#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"
#include "importer/table/column_reader.h"
#include "importer/table/table.h"

namespace holdfast::importer {

/// Turns a JSON object into one whose members are the collection's fields: RowMapper's job, for JSON. A value that
/// needs no conversion is copied as it is written, and a row that needs none is copied whole. A missing member leaves
/// its field as it is.
class JsonMapper {
 public:
  /// invalid "cli.import.field", "cli.import.format".
  static Result<JsonMapper> create(const agreement::Collection& collection, const MappingOptions& options);

  bool needs_preview() const;
  /// Collects evidence from a row, before it is appended.
  void look(std::string_view row, std::uint64_t place);
  /// Ends the preview. invalid "cli.import.column": no row has a member that an option names.
  Result<void> settle(bool previewed_all);
  /// Appends the row as one line. Otherwise returns its faults, and leaves `out` as it was.
  std::vector<Error> append(std::string_view row, std::string& out);

  const std::vector<std::string>& left_out() const { return left_out_; }
  std::vector<Suspects> suspects() const;
  TableRemarks remarks() const;

 private:
  struct Target {
    std::string path;
    ColumnReader reader;
    bool is_id = false;     ///< the subject or the key
    bool is_named = false;  ///< by an option, so some row must have it
    bool converts = false;  ///< its values are read like the cells of a table
    bool is_seen = false;
  };
  /// A target and its value in the current row, as it is written.
  struct Found {
    Target* target;
    std::string_view value;
  };
  JsonMapper() = default;
  Result<void> add_field(const agreement::Field& field, const std::string& path, const MappingOptions& options);
  Target* target_named(std::string_view member);
  std::vector<Found> find_values(std::string_view row, std::vector<Error>& faults);
  bool is_copied(std::string_view member) const;
  Result<std::string> convert(const Target& target, std::string_view value) const;
  void note_members(std::string_view row);
  Error no_such_member(const Target& target) const;

  std::vector<Target> targets_;  ///< the first is the subject
  bool selects_ = false;         ///< --map or --only lists the fields; otherwise members are taken by name
  bool maps_ = false;            ///< that, or --subject names another member
  bool previewed_all_ = true, has_rows_ = false;
  std::vector<std::string> members_, left_out_;  ///< names at the top level
};

}  // namespace holdfast::importer
