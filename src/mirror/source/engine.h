// What differs between database engines. An engine reads, writes and reports; it decides nothing about people.
#pragma once

#include <memory>

#include "mirror/source/mapped_sql.h"

namespace holdfast::mirror {

class ChangeFeed;
struct FeedSetup;
struct Preview;
struct SqlErasure;

/// A column that the search for residue may read.
struct SearchedColumn {
  std::string from;   ///< what to select it from
  std::string table;  ///< what to report
  std::string name;
  std::optional<bool> is_readable;  ///< nothing if its table is being dropped
  bool has_bytes = false, is_integer = false, is_uuid = false, is_primary_key = false;
  std::string target{};     ///< of its foreign key
  bool is_inexact = false;  ///< The database may take two spellings of a text for the same.
};

/// An expression and the values that it may have.
struct ValueList {
  std::string sql;  ///< from as_text, unless the values are integers
  std::vector<std::string> values;
  bool are_integers = false;
};

/// It has no state, so all threads share one. Errors: those of Connection.
class SourceEngine {
 public:
  virtual ~SourceEngine() = default;

  // ---- Sessions and the catalogue
  /// Opens a session in which values print in one way, no row is hidden, and no statement waits long for a lock.
  virtual Result<Connection> connect(const Mapping& mapping) const = 0;
  virtual Result<Catalogue> read_catalogue(Connection& source, const Mapping& mapping) const = 0;
  virtual std::unique_ptr<ChangeFeed> create_feed(const FeedSetup& setup) const = 0;
  /// All that store rows of the app, named as in Table.
  virtual Result<std::vector<std::string>> table_names(Connection& source) const = 0;
  /// The tables that the mapping's author could know, as a text for read_new_columns. With `publication`, they are
  /// those that PostgreSQL created before it.
  virtual Result<std::string> list_tables(Connection& source, const std::string& publication) const = 0;
  /// For each column of the other unmapped tables: the table, the column, and whether it references a mapped table.
  virtual Result<std::vector<Row>> read_new_columns(Connection& source, const std::string& known,
                                                    const Catalogue& catalogue) const = 0;
  /// Fails if `deleted-when` or `anonymised-when` could take a living person's row for a deleted one.
  virtual Result<void> check_conditions(Connection& source, const Catalogue& catalogue,
                                        const CollectionMapping& mapped) const = 0;
  /// Changes whenever a transaction that wrote has ended.
  virtual Result<std::string> read_write_version(Connection& source) const = 0;
  /// Returns what can still hand out ids up to `last`, or nothing. With `may_move`, it first tries to move that on.
  virtual std::string protect_ids(Connection& source, const Table& table, const Column& column, std::int64_t last,
                                  bool may_move) const = 0;

  // ---- The watchdog
  using SessionName = std::vector<std::string>;
  struct SessionState {
    bool is_in_the_way = false;
    std::optional<Error> replication_hazard{};
  };
  virtual Result<SessionName> name_session(Connection& watched) const = 0;
  virtual Result<SessionState> inspect_session(Connection& other, const SessionName& session,
                                               bool counts_row_locks) const = 0;
  virtual Result<void> end_session(Connection& other, const SessionName& session) const = 0;

  // ---- Selections
  /// Each id is a line in COPY's text format.
  virtual Selection select_by_key(const Table& table, std::string_view alias,
                                  std::span<const std::string> ids) const = 0;
  /// A condition on the rows `t` that follow this key, whose cells are in the order of Table::key.
  virtual std::string is_after_sql(const Table& table, std::span<const Cell> key, Parameters& parameters) const = 0;
  /// What follows ORDER BY to end after this many rows.
  virtual std::string first_rows_sql(std::size_t count) const = 0;
  virtual Result<void> prefer_key_index(Connection& source, bool prefers) const = 0;
  /// True if a statement that reads a whole table can block the app's writes.
  virtual bool needs_short_reads() const = 0;
  /// True for a row that has the n-th value of every list, for some n.
  virtual std::string is_among_sql(std::span<const ValueList> lists, Parameters& parameters) const = 0;
  /// The rows in which `id_sql` is one of these ids. An id that does not fit its type matches none, or is a bad value.
  virtual Selection select_by_id(const std::string& id_sql, bool is_integer,
                                 std::span<const std::string> ids) const = 0;
  /// The same for the id in $1.
  virtual std::string is_id_sql(const std::string& id_sql) const = 0;
  /// For each id and each combination of `columns`: the id's position, the number of rows, and the columns.
  virtual Result<std::vector<Row>> group_by_id(Connection& source, const std::string& from, const std::string& id_sql,
                                               const Row& ids, const std::vector<std::string>& columns) const = 0;
  /// A signed 64-bit hash.
  virtual std::string hash_sql(std::span<const std::string> values) const = 0;
  /// Selects a field's value as RowConverter reads it.
  virtual std::string printed_sql(const importer::postgres::SourceColumn& column) const = 0;

  // ---- A mapping's statements, in which $1 is a person's id
  /// Checks the names and privileges without running it.
  virtual Result<void> check_statement(Connection& source, const std::string& statement) const = 0;
  /// For each statement, whether a rollback would leave its changes behind. Errors: invalid "mirror.prerequisites" if
  /// that cannot be told.
  virtual Result<std::vector<bool>> find_irreversible(Connection& /*source*/,
                                                      std::span<const std::string> statements) const {
    return std::vector<bool>(statements.size());
  }
  /// Returns such a statement in a form that cannot remove another person. Errors: conflict "mirror.erase.guard" if it
  /// would do so as it is written.
  virtual Result<std::string> confine_to_person(const SqlErasure& /*erasure*/, const std::string& statement) const {
    return statement;
  }
  enum class Snapshot : std::uint8_t { per_statement, one };
  virtual Result<void> begin_writes(Connection& source, Snapshot snapshot, std::chrono::seconds timeout) const = 0;
  /// Keeps the app from restoring the account unnoticed until the transaction ends. It precedes every read.
  virtual Result<void> lock_account(const SqlErasure& erasure) const = 0;
  /// Deferred triggers wait for run_deferred.
  virtual Result<void> run_deferring(Connection& source, std::span<const std::string> statements,
                                     const std::string& id) const = 0;
  /// The transaction defers nothing afterwards.
  virtual Result<void> run_deferred(Connection& /*source*/) const { return {}; }
  /// The same, but it fails after a second. Later statements have `timeout`.
  virtual Result<void> run_deferred_briefly(Connection& /*source*/, std::chrono::seconds /*timeout*/) const {
    return {};
  }
  /// All their triggers have run afterwards.
  Result<void> run_statements(Connection& source, std::span<const std::string> statements,
                              const std::string& id) const {
    HF_CHECK(run_deferring(source, statements, id));
    return run_deferred(source);
  }
  /// Runs the erasure if the engine can prove without a census that it removes nobody else, and returns true with the
  /// transaction open. Otherwise it leaves no change.
  virtual Result<bool> run_if_only_own_row(const SqlErasure& erasure) const = 0;
  /// Adds the rows that the erasure would write, or its obstacle. It leaves the transaction open, with the changes if
  /// the statements succeed.
  virtual Result<void> rehearse(const SqlErasure& erasure, Preview& out) const = 0;

  // ---- The search for residue. A table is named as searched_tables names it.
  virtual Result<void> prepare_search(Connection& source) const = 0;
  virtual Result<std::vector<std::string>> searched_tables(Connection& source) const = 0;
  virtual std::string searched_name(const Connection& source, const Table& table) const = 0;
  /// Those with text or bytes.
  virtual Result<std::vector<SearchedColumn>> text_columns(Connection& source, const std::string& table) const = 0;
  /// Those that can hold an id.
  virtual Result<std::vector<SearchedColumn>> id_columns(Connection& source, const std::string& table) const = 0;
  /// Streams these columns of all rows. Errors: also corrupt "mirror.residue".
  virtual Result<void> scan(Connection& source, const std::string& table, std::span<const SearchedColumn> columns,
                            const std::function<void(std::span<const Cell>)>& take) const = 0;
};

const SourceEngine& engine_of(Engine engine);
inline const SourceEngine& engine_of(const Connection& source) { return engine_of(source.engine()); }

inline Result<Connection> connect_to_source(const Mapping& mapping) {
  return engine_of(mapping.engine()).connect(mapping);
}
inline Result<Catalogue> read_catalogue(Connection& source, const Mapping& mapping) {
  return engine_of(source).read_catalogue(source, mapping);
}
inline Selection select_by_key(const Table& table, std::string_view alias, std::span<const std::string> ids) {
  return engine_of(table.engine).select_by_key(table, alias, ids);
}
/// The rows in which each expression has the n-th of its values.
inline Selection select_among(Engine engine, const std::vector<ValueList>& lists) {
  Selection out;
  out.where = engine_of(engine).is_among_sql(lists, out.parameters);
  return out;
}

}  // namespace holdfast::mirror
