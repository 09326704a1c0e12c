// Shows what the erasure of one person would do. It runs the statements of `erase`, and rolls them back.
#pragma once

#include <map>

#include "mirror/erasure/file_sweep.h"

namespace holdfast::mirror {

/// Rows of one table that have the same owner and the same fate.
struct PreviewedRows {
  std::string table;
  std::string action;  ///< "deleted", "changed" or "added"; without a primary key also "deleted or changed"
  std::int64_t count = 0;
  std::optional<std::string> owner{};  ///< empty for nobody; no value if the table is not mapped, or cannot be read
  std::string columns{};               ///< that change
  std::string keys{};                  ///< the first few
};

struct Preview {
  bool is_predicted = false;  ///< false if the app or an administrator erases; `rows` are then those of the SQL
  std::vector<PreviewedRows> rows;
  /// The person's mapped rows that would stay, by table. Without a prediction, these are all their rows.
  std::map<std::string, std::int64_t> remaining;
  /// By table: rows that would keep their content under another owner, and those that would stay by design.
  std::map<std::string, std::int64_t> moved, kept;
  std::map<std::string, std::int64_t> not_applied;  ///< the person's rows whose deletion was not tried, by table
  std::string obstacle;                             ///< why the erasure would fail or be rolled back
  std::map<std::string, SweptFiles> files;          ///< that their rows name now, by store
  std::set<std::string> mapped_tables;
  // These are for a search for residue.
  SearchedPerson person;
  SearchScope scope;
};

/// A step that the database or the guard refuses is the preview's result, and no error.
Result<void> note_obstacle(Result<void> step, Preview& out);

/// Without `plan`, it knows no legal holds, references or distinctive values.
/// Errors: those of Connection; not_found "mirror.preview.unknown"; unavailable "mirror.yielded".
Result<Preview> preview_erasure(const Mapping& mapping, const agreement::Plan* plan, const std::string& subject);

}  // namespace holdfast::mirror
