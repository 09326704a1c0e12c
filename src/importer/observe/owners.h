#pragma once

#include "importer/observe/activity.h"

namespace holdfast::importer::observe {

/// True for a link by which every made row names a person, who can be another than its maker, as a recipient is.
bool names_other_in_all(const Source& source, const ForeignKey& key, const TableActivity& rows);

/// Gives each table that has one its shortest path of owning links to the people, as SourceTable::seen_owners.
void choose_owners(Source& source, const Activity& activity, std::size_t people);

}  // namespace holdfast::importer::observe
