// Reads the tables of a database, and samples their rows.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "importer/draft/source.h"
#include "importer/sql/connection.h"

namespace holdfast::importer::draft {

/// The tables of PostgreSQL's `schemas`, or all tables if it is empty. The connection is read-only afterwards. `url`
/// goes into the import commands and the mapping.
/// Errors: those of the connection; invalid "cli.draft.name".
Result<Source> read_catalogue(sql::Connection& connection, const std::string& url,
                              const std::vector<std::string>& schemas);

/// Adds the first rows of each usable table, and corrects the types that those rows do not fit.
Result<void> sample_tables(sql::Connection& connection, Source& source,
                           const std::function<void(std::uint64_t done, std::uint64_t total)>& progress);

}  // namespace holdfast::importer::draft
