// Reads the tables of a PostgreSQL database from its catalogue.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "importer/draft/source.h"
#include "importer/postgres/connection.h"

namespace holdfast::importer::draft {

/// The tables of `schemas`, or of all schemas if it is empty. A partitioned table stands for its partitions. It begins
/// a read-only transaction. `url` goes into the import commands.
/// Errors: those of the connection; invalid "cli.draft.name".
Result<Source> read_catalogue(postgres::Connection& connection, const std::string& url,
                              const std::vector<std::string>& schemas);

/// Adds the first rows of each usable table, and corrects the types that those rows do not fit.
Result<void> sample_tables(postgres::Connection& connection, Source& source,
                           const std::function<void(std::uint64_t done, std::uint64_t total)>& progress);

}  // namespace holdfast::importer::draft
