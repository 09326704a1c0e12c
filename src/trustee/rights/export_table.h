// One collection of an export as a table for a spreadsheet.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/spool.h"

namespace holdfast::trustee {

/// The columns are known only after the last record, so the rows wait in the spool.
class ExportTable {
 public:
  struct Row {
    std::string subject{}, roles{}, key{}, deposited{}, missing_files{};
    std::vector<std::pair<std::string, std::string>> fields{};  ///< each name with its text
  };

  explicit ExportTable(Spool& spool) : rows_(spool) {}

  void add(const Row& row);
  /// Writes RFC 4180, with the mark by which Excel recognises UTF-8. The fields that any row has come in the order of
  /// `declared`, and undeclared ones after them.
  Result<void> write(const std::vector<std::string>& declared, SpooledText& out) const;

  /// A field's JSON value as a cell shows it. A number keeps its digits.
  static std::string text_of(std::string_view json);

 private:
  SpooledText rows_;
  std::set<std::string> fields_;
  bool has_roles_ = false, has_keys_ = false, has_missing_files_ = false;
};

}  // namespace holdfast::trustee
