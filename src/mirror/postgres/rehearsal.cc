// The statements run twice. The first run is rolled back, and leaves its transaction id in the xmax of each row that it
// wrote (PostgreSQL manual, "System Columns"). The search for those rows therefore holds no row lock. The second run
// shows what becomes of them.
#include <fmt/format.h>

#include "mirror/erasure/erase_sql.h"
#include "mirror/erasure/preview.h"
#include "mirror/postgres/engine.h"

namespace holdfast::mirror {
namespace {

constexpr const char* kKeyQuery = R"(
  SELECT has_table_privilege($1::oid, 'SELECT') AND NOT row_security_active($1::oid)
           AND (SELECT has_schema_privilege(relnamespace, 'USAGE') FROM pg_class WHERE oid = $1),
         string_agg(format('t.%I::text', attname), ', ' ORDER BY n),
         string_agg(format('t.%I = c.key[%s]::%s', attname, n, format_type(atttypid, atttypmod)), ' AND ')
  FROM pg_constraint, unnest(conkey) WITH ORDINALITY k (number, n), pg_attribute
  WHERE conrelid = $1 AND contype = 'p' AND attrelid = $1 AND attnum = number)";

constexpr std::string_view kColumnHashes =
    "(SELECT jsonb_object_agg(key, hashtext(value::text)) FROM jsonb_each(to_jsonb(t.*)))";

/// A row that somebody else had locked has a multixact id instead. Other transactions' rows drop out later.
constexpr std::string_view kCandidatesQuery = R"(
  SELECT coalesce(json_agg(c), '[]') FROM (
    SELECT t.tableoid AS part, t.ctid AS place, ARRAY[{}]::text[] AS key, {} AS owner, {} AS hashes FROM {} t
    WHERE age(t.xmax) BETWEEN -10000000 AND 0 OR mxid_age(t.xmax) BETWEEN 0 AND 1000 LIMIT 100000) c)";

constexpr std::string_view kFatesQuery = R"(
  SELECT CASE WHEN n.hashes IS NULL THEN $2 ELSE 'changed' END, c.owner,
         (SELECT string_agg(e.key, ', ' ORDER BY e.key) FROM jsonb_each(n.hashes) e WHERE e.value <> c.hashes -> e.key),
         count(*), array_to_string((array_agg(nullif(array_to_string(c.key, ':'), '') ORDER BY length(c.key[1]), c.key))[:10], ', ')
  FROM json_to_recordset($1) c (part oid, place tid, key text[], owner text, hashes jsonb)
       LEFT JOIN LATERAL (SELECT {0} AS hashes FROM {1} t WHERE {2} LIMIT 1) n ON true
  WHERE (SELECT 1 FROM {1} t WHERE t.ctid = c.place AND t.tableoid = c.part) IS NULL
  GROUP BY 1, 2, 3 ORDER BY 1 DESC, 2, 3)";

struct Candidates {
  std::string rows;      ///< as JSON; empty if the role cannot read the table
  std::string same_key;  ///< a condition; empty without a primary key
};

Result<Candidates> find_candidates(const SqlErasure& erasure, std::uint32_t oid, const std::string& table) {
  HF_TRY(const auto key, erasure.database.query(kKeyQuery, {std::to_string(oid)}));
  if (key.at(0)[0] != "t") return Candidates();
  std::vector<std::string> owners, prefixes;
  for (const CollectionMapping& mapped : erasure.mapping.collections) {
    if (erasure.catalogue.at(mapped.table).oid != oid) continue;
    prefixes.push_back(mapped.id_prefix);
    owners.push_back(fmt::format("SELECT ${}::text || {}::text FROM (SELECT) holdfast_row{} WHERE {}", prefixes.size(),
                                 enclosed(mapped.subject), joins_sql(erasure.catalogue, mapped),
                                 mapped.is_people ? "true" : enclosed(mapped.where)));
  }
  const std::string owner = owners.empty()
                                ? "NULL"
                                : fmt::format("(SELECT coalesce(string_agg(DISTINCT id, ', '), '') FROM ({}) o (id))",
                                              fmt::join(owners, " UNION "));
  HF_TRY(const auto rows,
         erasure.database.query(fmt::format(kCandidatesQuery, key[0][1].value_or(""), owner, kColumnHashes, table),
                                prefixes));
  return Candidates{rows.at(0)[0].value_or(""), key[0][2].value_or("")};
}

/// PostgreSQL's counters also cover the rows that cannot be named.
Result<void> add_fates(Connection& database, TableWrites writes, const Candidates& candidates, Preview& out) {
  if (!candidates.rows.empty()) {
    const bool has_key = !candidates.same_key.empty();
    const std::string gone = writes.deleted == 0              ? "changed"
                             : has_key || writes.updated == 0 ? "deleted"
                                                              : "deleted or changed";
    HF_TRY(const auto groups,
           database.query(fmt::format(kFatesQuery, kColumnHashes, writes.name, has_key ? candidates.same_key : "false"),
                          {candidates.rows, gone}));
    std::int64_t named = 0;
    for (const auto& group : groups) {
      out.rows.push_back({writes.name, group[0].value_or(""), to_number(group[3]), group[1], group[2].value_or(""),
                          group[4].value_or("")});
      (group[0] == "changed" ? writes.updated : writes.deleted) -= to_number(group[3]);
      named += to_number(group[3]);
    }
    // A row can be updated several times, so the counter adds something only if the search was cut short.
    if (named < 50'000) writes.updated = 0;
  }
  if (writes.deleted > 0) out.rows.push_back({writes.name, "deleted", writes.deleted});
  if (writes.updated > 0) out.rows.push_back({writes.name, "changed", writes.updated});
  if (writes.inserted > 0) out.rows.push_back({writes.name, "added", writes.inserted});
  return {};
}

}  // namespace

Result<void> PostgresEngine::rehearse(const SqlErasure& erasure, Preview& out) const {
  Connection& database = erasure.database;
  HF_CHECK(erasure.begin(SqlErasure::Snapshot::one));
  HF_TRY(const auto counts,
         database.postgres().run_script("SELECT pg_current_xact_id(); SAVEPOINT unchanged; SHOW track_counts"));
  if (counts.at(0)[0] != "on")
    return fail(Code::invalid, "mirror.prerequisites", database.display(),
                "a preview needs the setting track_counts; turn it on");
  auto first = count_writes(erasure);
  HF_CHECK(database.postgres().run_script("ROLLBACK TO unchanged"));
  if (!first) return note_obstacle(std::unexpected<Error>(first.error()), out);
  std::map<std::uint32_t, Candidates> candidates;
  for (const auto& [oid, table] : *first) {
    HF_TRY(candidates[oid], find_candidates(erasure, oid, table.name));
  }
  HF_TRY(const auto others, erasure.list_others());
  HF_TRY(const Writes writes, count_writes(erasure));
  for (const auto& [oid, table] : writes) HF_CHECK(add_fates(database, table, candidates[oid], out));
  return note_obstacle(erasure.check_others(others), out);
}

}  // namespace holdfast::mirror
