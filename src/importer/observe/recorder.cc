#include "importer/observe/recorder.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "base/plain.h"
#include "importer/draft/catalogues.h"
#include "importer/draft/sql_text.h"

namespace holdfast::importer::observe {
namespace {

using draft::text_at;

// Each gives a schema, a table, a column, the counter's greatest value and its sequence.
constexpr const char* kPostgresCounters = R"(
  SELECT n.nspname, c.relname, a.attname, CASE a.atttypid WHEN 'int2'::regtype THEN least(s.seqmax, 32767) ELSE s.seqmax END,
         s.seqrelid::regclass
  FROM (SELECT objid, refobjid, refobjsubid FROM pg_depend WHERE classid = 'pg_class'::regclass AND deptype IN ('a', 'i')
        UNION SELECT d.refobjid, f.adrelid, f.adnum FROM pg_depend d JOIN pg_attrdef f ON f.oid = d.objid
              WHERE d.classid = 'pg_attrdef'::regclass) AS used(sequence, class, number)
       JOIN pg_sequence s ON s.seqrelid = used.sequence AND s.seqincrement > 0 JOIN pg_class c ON c.oid = used.class
       JOIN pg_namespace n ON n.oid = c.relnamespace JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum = used.number
  WHERE a.atttypid IN ('int2'::regtype, 'int4'::regtype, 'int8'::regtype) ORDER BY 1, 2, 3)";
constexpr const char* kMysqlCounters = R"(
  SELECT '', CAST(table_name AS CHAR), column_name,
         CASE data_type WHEN 'tinyint' THEN 127 WHEN 'smallint' THEN 32767 ELSE 8388607 END, ''
  FROM information_schema.columns WHERE table_schema = database() AND extra LIKE '%auto_increment%' ORDER BY 2)";

std::int64_t number_at(const Row& row, std::size_t at) { return std::strtoll(text_at(row, at).c_str(), nullptr, 10); }

Result<std::vector<std::string>> list_files(const Volumes& volumes) {
  namespace fs = std::filesystem;
  constexpr std::size_t kFilesMax = 200000;
  std::vector<std::string> out;
  for (const auto& [name, folder] : volumes) {
    std::error_code problem;
    for (fs::recursive_directory_iterator each(folder, problem), end; each != end; each.increment(problem)) {
      std::error_code vanished;
      // MinIO keeps an object as a folder with this file.
      const bool is_bucket = !name.starts_with('/');
      const std::string path =
          name + (is_bucket ? each->path().parent_path() : each->path()).string().substr(folder.size());
      if (is_bucket && (!each->path().string().ends_with("/xl.meta") || path.starts_with(name + "/.minio.sys")))
        continue;
      if (fs::is_regular_file(each->symlink_status(vanished)) && is_plain_line(path)) out.push_back(path);
      if (out.size() > kFilesMax)
        return fail(Code::invalid, "cli.draft.source", name, "the volumes have over 200,000 files; use less test data");
    }
    if (problem)
      return fail(Code::invalid, "cli.draft.source", folder, problem.message() + "; run this again with sudo");
  }
  std::ranges::sort(out);
  return out;
}

}  // namespace

Result<std::vector<Row>> query_leniently(sql::Connection& connection, const std::string& statement) {
  return connection.engine() == sql::Engine::mysql ? connection.mysql().query_leniently(statement)
                                                   : connection.query(statement);
}

Result<std::vector<Counter>> spread_counters(sql::Connection& connection, const draft::Source& source) {
  // Years, sizes of pictures and ports lie below the first range.
  constexpr std::int64_t kFirst = 10007, kSeededMax = 20000, kLast = 32000, kStepMin = 41, kStepMax = 211;
  struct Found {
    Counter counter;
    std::string sequence;
    std::int64_t highest, limit;
  };
  const bool is_mysql = source.is_mysql();
  HF_CHECK(connection.query(is_mysql ? "SET SESSION lock_wait_timeout = 30" : "SET lock_timeout = '30s'"));
  HF_TRY(const std::vector<Row> rows, query_leniently(connection, is_mysql ? kMysqlCounters : kPostgresCounters));
  std::vector<Found> found;
  std::int64_t start = kFirst;
  for (const Row& row : rows) {
    const auto table = std::ranges::find_if(source.tables, [&row](const draft::SourceTable& each) {
      return each.schema == text_at(row, 0) && each.name == text_at(row, 1) && each.unusable.empty();
    });
    if (table == source.tables.end()) continue;
    const Counter counter{draft::sql_name(*table), text_at(row, 2)};
    HF_TRY(const std::vector<Row> highest,
           connection.query(fmt::format("SELECT max({}) FROM {}", draft::sql_identifier(table->engine, counter.column),
                                        counter.table)));
    found.push_back({counter, text_at(row, 4), number_at(highest.at(0), 0), number_at(row, 3)});
    if (found.back().highest < kSeededMax) start = std::max(start, found.back().highest + kStepMin);
  }
  const std::int64_t step =
      std::clamp((kLast - start) / std::max<std::int64_t>(std::ssize(found), 1), kStepMin, kStepMax);
  std::vector<Counter> out;
  for (auto& [counter, sequence, highest, limit] : found) {
    counter.start = std::max(start, highest + 1);
    if (counter.start + step > limit) continue;
    start += step;
    HF_CHECK(is_mysql
                 ? connection.query(fmt::format("ALTER TABLE {} AUTO_INCREMENT = {}", counter.table, counter.start))
                 : connection.query("SELECT setval($1::regclass, greatest(nextval($1::regclass), $2), false)",
                                    {sequence, std::to_string(counter.start)}));
    out.push_back(counter);
  }
  return out;
}

Result<State> read_state(sql::Connection& connection, const draft::Source& source, const Volumes& volumes) {
  constexpr std::size_t kCharactersMax = 16384, kBytesMax = 256U << 20;
  State out;
  std::size_t bytes = 0;
  for (const draft::SourceTable& table : source.tables) {
    if (!is_recorded(table) || table.columns.empty()) continue;
    TableRows read;
    std::vector<std::string> values;
    for (std::size_t at = 0; at < table.columns.size(); ++at) {
      read.columns.push_back(table.columns[at].name);
      values.push_back(fmt::format("left({}, {})", draft::sql_column_text(table, at), kCharactersMax));
    }
    HF_TRY(read.rows, query_leniently(connection, fmt::format("SELECT {} FROM {} t LIMIT {}", fmt::join(values, ", "),
                                                              draft::sql_name(table), kTableRowsMax + 1)));
    if (read.rows.size() > kTableRowsMax) continue;
    for (const Row& row : read.rows) {
      for (const auto& cell : row) bytes += sizeof cell + (cell ? cell->size() : 0);
    }
    if (bytes > kBytesMax)
      return fail(Code::invalid, "cli.draft.source", source.name, "its rows have over 256 MiB; use less test data");
    out.tables[draft::sql_name(table)] = std::move(read);
  }
  HF_TRY(out.files, list_files(volumes));
  return out;
}

}  // namespace holdfast::importer::observe
