// Sessions of PostgreSQL, and what its catalogue says.
#include <fmt/format.h>

#include "mirror/postgres/engine.h"

namespace holdfast::mirror {
namespace {

/// One row for each column. The key is the index of the replica identity, or under FULL any unique index without nulls.
/// A deferrable one does not count (PostgreSQL manual, ALTER TABLE, "REPLICA IDENTITY"). Each partition has an
/// identity of its own, and a new one inherits only a primary key. PostgreSQL 18 refuses updates if the identity has an
/// unpublished generated column. The query takes no lock on a table.
constexpr const char* kCatalogueQuery = R"(
  WITH RECURSIVE named AS MATERIALIZED (SELECT name, to_regclass(name)::oid AS oid FROM unnest($1::text[]) name),
  tree(root, oid, attached) AS (
    SELECT oid, oid, '' FROM named
    UNION SELECT root, i.inhrelid, i.xmin::text FROM tree JOIN pg_inherits i ON i.inhparent = tree.oid),
  viewed(root, oid) AS (
    SELECT oid, oid FROM named
    UNION SELECT root, d.refobjid FROM viewed JOIN pg_rewrite w ON w.ev_class = viewed.oid AND w.ev_type = '1'
          JOIN pg_depend d ON d.classid = w.tableoid AND d.objid = w.oid AND d.refclassid = 'pg_class'::regclass),
  parts AS MATERIALIZED (
    SELECT root, c.oid, attached, c.relkind, c.relpersistence, c.relreplident, c.relfilenode, c.relispartition, (
      SELECT array_agg(a.attname::text ORDER BY array_position(i.indkey::int2[], a.attnum))
      FROM pg_index i JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum = ANY ((i.indkey::int2[])[:i.indnkeyatts - 1])
      WHERE i.indrelid = c.oid AND i.indisvalid AND i.indisunique AND i.indpred IS NULL AND i.indexprs IS NULL
        AND CASE c.relreplident WHEN 'd' THEN i.indisprimary AND i.indimmediate WHEN 'i' THEN i.indisreplident
                                ELSE c.relreplident = 'f' END
      GROUP BY i.indexrelid, i.indisprimary HAVING bool_and(a.attnotnull AND a.attgenerated = '')
      ORDER BY i.indisprimary DESC, i.indexrelid LIMIT 1) AS key
    FROM tree JOIN pg_class c USING (oid)),
  tables AS MATERIALIZED (
    SELECT p.root, r.key,
      CASE WHEN r.relkind IN ('v', 'm') THEN 'it is a view, which the mirror evaluates in UTC'
           WHEN bool_or(p.relkind NOT IN ('r', 'p') OR p.relpersistence <> 'p') THEN 'it is foreign or unlogged'
           WHEN r.relispartition THEN 'it is a partition; map the partitioned table instead'
           WHEN r.relkind = 'r' AND count(*) > 1 THEN 'other tables inherit from it'
           WHEN r.relkind = 'p' AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = p.root AND indisprimary AND indimmediate)
             THEN 'a new partition would have no replica identity; add a primary key that is not deferrable'
           WHEN current_setting('server_version_num')::int >= 180000 AND bool_or(p.relreplident = 'f' AND EXISTS (
                  SELECT FROM pg_attribute WHERE attrelid = p.oid AND attgenerated <> '' AND NOT attisdropped))
             THEN 'its replica identity FULL includes a generated column; use ALTER TABLE … REPLICA IDENTITY DEFAULT'
           WHEN r.key IS NULL OR bool_or((p.key @> r.key AND p.key <@ r.key) IS NOT TRUE AND p.relreplident <> 'f')
             THEN 'it has no replica identity that names a row; add a primary key that is not deferrable, or use '
                  'ALTER TABLE … REPLICA IDENTITY USING INDEX' END AS obstacle,
      md5(string_agg(concat_ws(' ', p.oid, p.attached, CASE WHEN p.relkind <> 'm' THEN p.relfilenode END), ',' ORDER BY p.oid))
        || ARRAY(SELECT relfilenode FROM viewed v JOIN pg_class USING (oid) WHERE v.root = p.root AND relkind = 'r' ORDER BY 1)::text AS storage,
      string_agg(concat_ws(' ', p.oid, p.root, p.attached, p.relfilenode, chr(10)), '' ORDER BY p.oid) AS partitions
    FROM parts p JOIN parts r ON r.root = p.root AND r.oid = p.root GROUP BY p.root, r.key, r.relkind, r.relispartition)
  SELECT name, c.oid, format('%s.%I', c.relnamespace::regnamespace, c.relname), c.relowner::regrole, obstacle, storage,
         m.oid, coalesce(to_jsonb(m) ->> 'prqual', to_jsonb(m) ->> 'prattrs') IS NOT NULL,
         a.attname, format_type(a.atttypid, a.atttypmod), a.attnum, a.atttypid, a.attgenerated <> '', array_position(key, a.attname::text),
         CASE WHEN a.attnum = min(a.attnum) OVER (PARTITION BY name) THEN partitions END, c.relkind IN ('v', 'm')
  FROM named JOIN tables ON root = named.oid JOIN pg_class c ON c.oid = root
       JOIN pg_attribute a ON a.attrelid = root AND a.attnum > 0 AND NOT a.attisdropped
       LEFT JOIN pg_publication_rel m ON m.prrelid = root AND m.prpubid = (SELECT oid FROM pg_publication WHERE pubname = $2)
  ORDER BY name, a.attnum)";

constexpr std::string_view kAppTables = R"(
  SELECT oid, format('%s.%I', relnamespace::regnamespace, relname) AS name FROM pg_class
  WHERE relkind IN ('r', 'p') AND relpersistence <> 't' AND oid >= 16384 AND oid NOT IN (SELECT inhrelid FROM pg_inherits))";

constexpr std::string_view kNewColumns = R"(
  SELECT name, attname, EXISTS (SELECT FROM pg_constraint WHERE conrelid = t.oid AND attnum = ANY (conkey) AND confrelid = ANY ($2::oid[]))
  FROM ({}) t JOIN pg_attribute ON attrelid = t.oid AND attnum > 0 AND NOT attisdropped
  WHERE name NOT IN (SELECT unnest($1::text[])) AND t.oid <> ALL ($2::oid[])
  ORDER BY name, 3 DESC, attnum)";

/// A proxy that opens a session for each client passes startup options on. PgBouncer refuses or drops them
/// (pgbouncer(5), ignore_startup_parameters).
Result<bool> is_pooler(const std::string& url) {
  auto probe = importer::postgres::Connection::open(url, {{"options", "-c row_security=off"}});
  if (!probe && probe.error().what.find("option") != std::string::npos) return true;
  HF_TRY(auto session, std::move(probe));
  HF_TRY(const auto rows, session.run_script("SELECT source FROM pg_settings WHERE name = 'row_security'"));
  return rows.at(0).at(0) != "client";
}

}  // namespace

void append_to_array(std::string& array, std::optional<std::string_view> item) {
  array.pop_back();
  if (!item) {
    array += array.size() == 1 ? "NULL}" : ",NULL}";
    return;
  }
  array += array.size() == 1 ? "\"" : ",\"";
  for (const char c : *item) {
    if (c == '"' || c == '\\') array += '\\';
    array += c;
  }
  array += "\"}";
}

Result<Connection> connect_to_postgres(const Mapping& mapping, const importer::postgres::Parameters& further) {
  HF_TRY(auto out, importer::postgres::Connection::open(mapping.source, further));
  // A pooler would hand the session to the app, with the mirror's settings.
  HF_TRY(const bool is_proxied, out.is_proxied());
  HF_TRY(const bool is_pooled, is_proxied ? is_pooler(mapping.source) : false);
  if (is_pooled) {
    return fail(Code::invalid, "mirror.prerequisites", out.display(),
                "this address is a connection pooler; set 'source' in the mapping to PostgreSQL's own host and port");
  }
  // The lock timeout is below the default deadlock_timeout, so the mirror gives way before a migration can fail.
  HF_TRY(const auto version,
         out.run_script(
             "SET DateStyle = 'ISO'; SET IntervalStyle = 'iso_8601'; SET TimeZone = 'UTC'; SET bytea_output = 'hex';"
             "SET extra_float_digits = 3; SET row_security = off; SET jit = off; SET lock_timeout = '500ms';"
             "SET default_transaction_isolation = 'read committed';"
             "SELECT set_config(name, '0', false) FROM pg_settings WHERE name IN ('statement_timeout', "
             "'transaction_timeout', "
             "'idle_in_transaction_session_timeout', 'idle_session_timeout'); SHOW server_version_num"));
  if (to_number(version.at(0).at(0)) >= 130000) return Connection(std::move(out));
  return fail(Code::invalid, "mirror.prerequisites", out.display(), "the mirror needs PostgreSQL 13 or later");
}

Result<Connection> PostgresEngine::connect(const Mapping& mapping) const { return connect_to_postgres(mapping, {}); }

Result<Catalogue> PostgresEngine::read_catalogue(Connection& source, const Mapping& mapping) const {
  Catalogue out;
  for (const CollectionMapping& collection : mapping.collections) {
    for (const std::string& name : collection.tables()) out[name];
  }
  std::string names = "{}";
  for (const auto& [name, table] : out) append_to_array(names, name);
  HF_TRY(const auto rows, source.query(kCatalogueQuery, {names, mapping.name}));
  for (const auto& row : rows) {
    const auto text = [&row](std::size_t i) { return row[i].value_or(""); };
    const auto number = [&row](std::size_t i) { return static_cast<std::uint32_t>(to_number(row[i])); };
    Table& table = out[text(0)];
    if (table.oid == 0)
      table = {number(1), text(2), text(3), text(4), text(5), text(6), row[7] == "t", {}, {}, text(14), row[15] == "t"};
    table.columns.push_back({text(8), text(9), number(10), number(11), row[12] == "t", number(13)});
    if (row[13]) table.key.push_back(table.columns.back());
  }
  return out;
}

Result<std::vector<std::string>> PostgresEngine::table_names(Connection& source) const {
  HF_TRY(const auto rows, source.query(R"(
    SELECT format('%s.%I', relnamespace::regnamespace, relname) FROM pg_class
    WHERE relkind IN ('r', 'p', 'm', 'f') AND relpersistence <> 't' AND oid >= 16384
      AND oid NOT IN (SELECT inhrelid FROM pg_inherits) ORDER BY 1)"));
  std::vector<std::string> out;
  out.reserve(rows.size());
  for (const Row& row : rows) out.push_back(row[0].value_or(""));
  return out;
}

Result<std::string> PostgresEngine::list_tables(Connection& source, const std::string& publication) const {
  // OIDs ascend.
  HF_TRY(const auto rows, source.query(fmt::format("SELECT ARRAY(SELECT name FROM ({}) t WHERE oid < ALL "
                                                   "(SELECT oid FROM pg_publication WHERE pubname = $1))",
                                                   kAppTables),
                                       {publication}));
  return rows.at(0)[0].value_or("{}");
}

Result<std::vector<Row>> PostgresEngine::read_new_columns(Connection& source, const std::string& known,
                                                          const Catalogue& catalogue) const {
  std::string mapped = "{}";
  for (const auto& [name, table] : catalogue) append_to_array(mapped, std::to_string(table.oid));
  return source.query(fmt::format(kNewColumns, kAppTables), {known, mapped});
}

Result<void> PostgresEngine::check_conditions(Connection&, const Catalogue&, const CollectionMapping&) const {
  return {};
}

Result<std::string> PostgresEngine::read_write_version(Connection& source) const {
  HF_TRY(const auto rows, source.query("SELECT pg_catalog.pg_current_snapshot()::text"));
  return rows.at(0).at(0).value_or("");
}

std::string PostgresEngine::protect_ids(Connection& source, const Table& table, const Column& column, std::int64_t last,
                                        bool may_move) const {
  // The query fails if the ids are not numbers, and no sequence hands those out.
  const auto found =
      source.query(fmt::format("SELECT s, has_sequence_privilege(s, 'UPDATE') FROM pg_get_serial_sequence($1, $2) s "
                               "WHERE s IS NOT NULL AND NOT EXISTS (SELECT FROM {} t WHERE t.{} >= $3::bigint)",
                               table.name, quote_identifier(column.name)),
                   {table.name, column.name, std::to_string(last)});
  if (!found || found->empty()) return "";
  const std::string sequence = found->front()[0].value_or("");
  if (may_move && found->front()[1] == "t" &&
      source.query("SELECT setval($1::regclass, $2::bigint) WHERE nextval($1::regclass) < $2::bigint",
                   {sequence, std::to_string(last)}))
    return "";
  return "the sequence " + sequence;
}

}  // namespace holdfast::mirror
