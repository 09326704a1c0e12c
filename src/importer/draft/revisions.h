// Tables that keep a row's earlier versions as further rows, as wp_posts does. Such a revision has the row's content,
// although it may name an editor or nobody as its author.
#pragma once

#include <optional>
#include <string>

#include "importer/draft/ownership.h"

namespace holdfast::importer::draft {

/// The columns by which the table could mark revisions, as far as names and types show.
std::optional<Revisions> revision_columns(const SourceTable& table);

/// A condition on `t`.
std::string is_revision_sql(const SourceTable& table, const Revisions& revisions);

/// The path from a revision through its row to that row's owner. Nothing if the table has no revisions.
std::optional<Path> path_of_revisions(const Source& source, std::size_t table, const Path& owner);

}  // namespace holdfast::importer::draft
