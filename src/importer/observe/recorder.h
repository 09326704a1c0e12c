// Reads the states of a recording from a test database.
#pragma once

#include "importer/draft/source.h"
#include "importer/observe/recording.h"

namespace holdfast::importer::observe {

inline constexpr std::size_t kTableRowsMax = 20000;

/// The folders of the app's files, by how a mapping names them: /volumes/NAME, or the URL of the MinIO that has one.
using Volumes = std::map<std::string, std::string>;

/// Advances each counter into a range of its own, so that a new id names its table. It never lowers one.
Result<std::vector<Counter>> spread_counters(sql::Connection& connection, const draft::Source& source);

/// Errors: those of the connection; invalid "cli.draft.source" above 256 MiB of values or 200,000 files.
Result<State> read_state(sql::Connection& connection, const draft::Source& source, const Volumes& volumes);

/// Ignores MySQL's warnings, such as about a value that is not valid in its character set.
Result<std::vector<Row>> query_leniently(sql::Connection& connection, const std::string& statement);

}  // namespace holdfast::importer::observe
