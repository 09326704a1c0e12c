#include "mirror/residue/residue.h"

#include <fmt/format.h>

#include <set>

#include "base/plain.h"
#include "mirror/source/watchdog.h"

namespace holdfast::mirror {
namespace {

/// Partitions are read one by one, so that each lock is short. A grant on the root does not extend to them, so the root
/// is read instead if the role has only that.
constexpr const char* kResidueTables = R"(
  WITH leaves AS (
    SELECT c.oid, c.relkind, coalesce(pg_partition_root(c.oid)::oid, c.oid) AS root,
           has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
             AND NOT row_security_active(c.oid) AS is_readable
    FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind IN ('r', 'm', 'f') AND c.relispopulated AND n.nspname !~ '^(pg_|information_schema$)')
  SELECT DISTINCT CASE WHEN bool_and(is_readable) OVER tree OR bool_or(relkind = 'f') OVER tree
                            OR NOT has_any_column_privilege(root, 'SELECT') THEN oid ELSE root END
  FROM leaves WINDOW tree AS (PARTITION BY root) ORDER BY 1)";

/// For each column with text: what to select from, the table to report, the column, and whether the role can read it.
constexpr const char* kResidueColumns = R"(
  WITH RECURSIVE types(attnum, attname, type) AS (
    SELECT attnum, attname, atttypid FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped
    UNION
    SELECT attnum, attname, (SELECT greatest(typbasetype, typelem) FROM pg_type WHERE oid = type) FROM types
    WHERE type <> 0)
  SELECT DISTINCT concat(CASE WHEN c.relkind <> 'p' THEN 'ONLY ' END, c.oid::regclass),
         coalesce(pg_partition_root(c.oid), c.oid::regclass), attname,
         c.relkind <> 'f' AND has_schema_privilege(c.relnamespace, 'USAGE')
           AND has_column_privilege(c.oid, attnum, 'SELECT') AND NOT row_security_active(c.oid)
  FROM types JOIN pg_type t ON t.oid = type, pg_class c
  WHERE c.oid = $1 AND c.relispopulated
    AND (t.typcategory IN ('S', 'C') OR t.typname IN ('json', 'jsonb', 'xml', 'hstore', 'tsvector')))";

/// The search path makes every table's name qualified. Text in SQL_ASCII is sent unchecked only to a client of that
/// encoding.
constexpr const char* kResidueSettings = R"(
  SET default_transaction_read_only = on; SET search_path = pg_catalog; SET max_parallel_workers_per_gather = 0;
  SELECT set_config('client_encoding', 'SQL_ASCII', false) WHERE current_setting('server_encoding') = 'SQL_ASCII')";

class ResiduePass {
 public:
  ResiduePass(const Mapping& mapping, ResidueMatcher& matcher, const std::function<void(std::uint64_t)>& progress)
      : mapping_(mapping), matcher_(matcher), progress_(progress) {}

  Result<Residue> run(std::size_t people) {
    std::set<std::string> seen;
    // The second round finds a table into which a migration has moved rows meanwhile.
    for (int round = 0; round < 2; ++round) {
      std::vector<importer::postgres::Row> tables;
      HF_CHECK(with_retries([&](Connection& source) -> Result<void> {
        HF_TRY(tables, source.query(kResidueTables));
        return {};
      }));
      for (const auto& row : tables) {
        const std::string oid = row[0].value_or("0");
        if (seen.insert(oid).second) HF_CHECK(search_table(oid));
      }
    }
    Residue out{std::vector<std::vector<ResidueMatch>>(people), {unsearched_.begin(), unsearched_.end()}};
    for (const auto& [place, counts] : found_) {
      for (const auto& [person, rows] : counts) out.matches[person].push_back({place.first, place.second, rows});
    }
    return out;
  }

 private:
  using RowsByPerson = std::unordered_map<std::uint32_t, std::int64_t>;
  static constexpr int kAttemptsIfLocked = 8, kAttemptsIfChanged = 3;
  static constexpr std::chrono::milliseconds kRetryStep{250}, kWorkTime{80}, kRestTime{20};
  static constexpr std::size_t kBytesPerClockRead = 64u << 10;

  /// After a failure, it runs `work` again on a new connection.
  Result<void> with_retries(const std::function<Result<void>(Connection&)>& work) {
    for (int attempt = 1;; ++attempt) {
      if (!watchdog_) {
        HF_TRY(Connection source, connect_to_source(mapping_));
        HF_CHECK(source.run_script(kResidueSettings));
        HF_TRY(watchdog_, Watchdog::start(mapping_, source));
        source_ = std::make_unique<Connection>(std::move(source));
      }
      const Result<void> outcome = work(*source_);
      if (outcome) return {};
      Error error = watchdog_->explain(outcome.error());
      watchdog_.reset();
      source_.reset();
      if (attempt >= (error.code == Code::unavailable ? kAttemptsIfLocked : kAttemptsIfChanged))
        return tl::unexpected(std::move(error));
      std::this_thread::sleep_for(kRetryStep * attempt);
    }
  }

  Result<void> search_table(const std::string& oid) {
    std::string name;
    Result<void> outcome = with_retries([&](Connection& source) -> Result<void> {
      HF_TRY(const auto rows, source.query(kResidueColumns, {oid}));
      if (rows.empty()) return {};  // It has no text, or has been dropped.
      name = to_plain(rows[0][1].value_or(""));
      std::vector<std::string> readable, denied;
      for (const auto& row : rows) {
        // The privilege is NULL for a table that is being dropped.
        if (row[3]) (row[3] == "t" ? readable : denied).push_back(row[2].value_or(""));
      }
      if (!readable.empty()) HF_CHECK(scan(source, rows[0][0].value_or(""), name, readable));
      for (const std::string& column : denied)
        unsearched_.insert(readable.empty() ? name : name + '.' + to_plain(column));
      return {};
    });
    if (progress_) progress_(rows_);
    if (outcome || name.empty() || outcome.error().code == Code::unavailable) return outcome;
    unsearched_.insert(name);  // One damaged table must not hide the matches in the others.
    return {};
  }

  /// The counts are kept only if the whole table was read.
  Result<void> scan(Connection& source, const std::string& from, const std::string& name,
                    const std::vector<std::string>& columns) {
    std::string list;
    for (const std::string& column : columns) list += (list.empty() ? "" : ", ") + quote_identifier(column);
    std::vector<RowsByPerson> counts(columns.size());
    std::vector<Cell> cells;
    bool is_understood = true;
    HF_CHECK(source.copy(fmt::format("SELECT {} FROM {}", list, from), [&](char* line, std::size_t size) {
      is_understood = importer::postgres::split_copy_line({line, size}, cells) && cells.size() == counts.size();
      for (std::size_t i = 0; is_understood && i < cells.size(); ++i) {
        for (const std::uint32_t person : matcher_.find(cells[i].text)) ++counts[i][person];
      }
      ++rows_;
      throttle(size + 1);
      return is_understood;
    }));
    if (!is_understood)
      return fail(Code::corrupt, "mirror.residue", name,
                  "PostgreSQL sent a malformed row, so this table was not searched");
    for (std::size_t i = 0; i < columns.size(); ++i) {
      for (const auto& [person, rows] : counts[i]) found_[{name, to_plain(columns[i])}][person] += rows;
    }
    return {};
  }

  /// While the client rests, the socket fills and PostgreSQL waits too.
  void throttle(std::size_t bytes) {
    bytes_ += bytes;
    if (bytes_ < kBytesPerClockRead) return;
    bytes_ = 0;
    if (std::chrono::steady_clock::now() - rested_at_ < kWorkTime) return;
    if (progress_) progress_(rows_);
    std::this_thread::sleep_for(kRestTime);
    rested_at_ = std::chrono::steady_clock::now();
  }

  const Mapping& mapping_;
  ResidueMatcher& matcher_;
  const std::function<void(std::uint64_t)>& progress_;
  std::unique_ptr<Connection> source_;
  std::unique_ptr<Watchdog> watchdog_;
  std::map<std::pair<std::string, std::string>, RowsByPerson> found_;  ///< by table and column
  std::set<std::string> unsearched_;
  std::uint64_t rows_ = 0, bytes_ = 0;
  std::chrono::steady_clock::time_point rested_at_ = std::chrono::steady_clock::now();
};

}  // namespace

Result<Residue> search_residue(const Mapping& mapping, const std::vector<std::vector<std::string>>& values_by_person,
                               const std::function<void(std::uint64_t rows)>& progress) {
  ResidueMatcher matcher(values_by_person);
  if (matcher.is_empty()) return Residue{std::vector<std::vector<ResidueMatch>>(values_by_person.size()), {}};
  return ResiduePass(mapping, matcher, progress).run(values_by_person.size());
}

}  // namespace holdfast::mirror
