#include "importer/draft/revisions.h"

#include <fmt/format.h>

#include <algorithm>

#include "importer/draft/links.h"
#include "importer/draft/sql_text.h"

namespace holdfast::importer::draft {

std::optional<Revisions> revision_columns(const SourceTable& table) {
  if (table.primary_key.size() != 1 || !table.all_usable(table.primary_key)) return std::nullopt;
  const SourceColumn& id = table.columns[table.primary_key.front()];
  std::optional<std::size_t> type, parent;
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    const SourceColumn& column = table.columns[at];
    if (!column.unusable.empty()) continue;
    const std::string name = joined(bare_words(table, at));
    if (is_listed(name, "type kind") && is_listed(column.sql_type, "text enum")) type = at;
    if (is_listed(name, "parent parentid") && column.sql_type == id.sql_type && column.collation == id.collation)
      parent = at;
  }
  return type && parent ? std::optional(Revisions{*type, *parent}) : std::nullopt;
}

std::string is_revision_sql(const SourceTable& table, const Revisions& revisions) {
  return fmt::format("lower({}) = 'revision'", sql_column_text(table, revisions.type));
}

std::optional<Path> path_of_revisions(const Source& source, std::size_t table, const Path& owner) {
  const SourceTable& own = source.tables[table];
  if (!own.revisions || owner.empty() || owner.front().is_reversed) return std::nullopt;
  const Columns parent{own.revisions->parent};
  const auto known = std::ranges::find(own.foreign_keys, parent, &ForeignKey::columns);
  if (known != own.foreign_keys.end() && known->target != table) return std::nullopt;
  Path out{known != own.foreign_keys.end()
               ? *known
               : ForeignKey{.columns = parent, .target = table, .target_columns = own.primary_key, .declared = false}};
  out.insert(out.end(), owner.begin(), owner.end());
  return out;
}

}  // namespace holdfast::importer::draft
