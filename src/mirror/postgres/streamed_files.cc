#include "mirror/postgres/streamed_files.h"

#include <fmt/format.h>

#include <algorithm>

#include "mirror/postgres/engine.h"
#include "mirror/state/traces.h"
#include "mirror/sync/former_rows.h"

namespace holdfast::mirror {
namespace {

std::string owner_and_files_sql(const CollectionMapping& mapped) {
  std::string out = enclosed(mapped.subject);
  for (const FileMapping& file : mapped.files) out += ", " + location_sql(mapped, file);
  return out;
}

Result<void> remember_versions(Connection& source, State& state, const CollectionMapping& mapped,
                               const std::string& sql, std::span<const importer::postgres::Row> versions) {
  std::vector<std::string> arrays(versions.front().size(), "{}");
  for (const auto& version : versions) {
    for (std::size_t i = 0; i < arrays.size(); ++i) append_to_array(arrays[i], version[i]);
  }
  Result<void> read = source.stream(sql, arrays, [&](std::span<Cell> cells) {
    for (std::size_t i = 1; i < cells.size() && !cells[0].is_null; ++i) {
      if (!cells[i].is_null)
        Traces(state).add_files(mapped.id_prefix + std::string(cells[0].text), mapped.files[i - 1], cells[i].text);
    }
    return Result<void>();
  });
  if (is_interrupted(read)) return read;
  // The read of the row itself reports an expression that fails.
  if (!is_bad_value(read) || versions.size() == 1) return {};
  HF_CHECK(remember_versions(source, state, mapped, sql, versions.first(versions.size() / 2)));
  return remember_versions(source, state, mapped, sql, versions.subspan(versions.size() / 2));
}

}  // namespace

StreamedColumns columns_of_files(const Mapping& mapping, const Catalogue& catalogue) {
  StreamedColumns out;
  for (const CollectionMapping& mapped : mapping.collections) {
    const Table& table = catalogue.at(mapped.table);
    const Column* const owner = owner_column(mapped, table);
    const std::string sql = mapped.files.empty() ? "" : owner_and_files_sql(mapped) + joins_sql(catalogue, mapped);
    for (const Column& column : table.columns) {
      const bool tells_owner =
          owner && (&column == owner || std::ranges::count(table.key, column.number, &Column::number) > 0);
      if ((tells_owner || has_word(sql, column.name)) && std::ranges::count(out[table.oid], column) == 0)
        out[table.oid].push_back(column);
    }
  }
  return out;
}

Result<void> remember_streamed_files(Connection& source, State& state, const Mapping& mapping,
                                     const Catalogue& catalogue, const Changes& changes) {
  if (changes.versions.empty()) return {};
  const StreamedColumns streamed = columns_of_files(mapping, catalogue);
  for (const CollectionMapping& mapped : mapping.collections) {
    const auto versions = changes.versions.find(catalogue.at(mapped.table).oid);
    if (mapped.files.empty() || versions == changes.versions.end()) continue;
    std::vector<std::string> columns;
    for (const Column& column : streamed.at(versions->first)) {
      columns.push_back(fmt::format("pg_catalog.unnest(${}::text[])::{} AS {}", columns.size() + 1, column.type,
                                    quote_identifier(column.name)));
    }
    const std::string sql = fmt::format("SELECT DISTINCT {} FROM (SELECT {}) t{}", owner_and_files_sql(mapped),
                                        fmt::join(columns, ", "), joins_sql(catalogue, mapped));
    HF_CHECK(remember_versions(source, state, mapped, sql, versions->second));
  }
  return {};
}

}  // namespace holdfast::mirror
