// MySQL and MariaDB. docs/move-in/mysql.md describes what differs for users.
#pragma once

#include <set>

#include "mirror/source/engine.h"

namespace holdfast::mirror::mysql {

class MysqlEngine final : public SourceEngine {
 public:
  Result<Connection> connect(const Mapping& mapping) const override;
  Result<Catalogue> read_catalogue(Connection& source, const Mapping& mapping) const override;
  std::unique_ptr<ChangeFeed> create_feed(const FeedSetup& setup) const override;
  Result<std::vector<std::string>> table_names(Connection& source) const override;
  Result<std::string> list_tables(Connection& source, const std::string& publication) const override;
  Result<std::vector<Row>> read_new_columns(Connection& source, const std::string& known,
                                            const Catalogue& catalogue) const override;
  Result<void> check_conditions(Connection& source, const Catalogue& catalogue,
                                const CollectionMapping& mapped) const override;
  Result<std::string> read_write_version(Connection& source) const override;
  std::string protect_ids(Connection& source, const Table& table, const Column& column, std::int64_t last,
                          bool may_move) const override;
  Result<SessionName> name_session(Connection& watched) const override;
  Result<SessionState> inspect_session(Connection& other, const SessionName& session,
                                       bool counts_row_locks) const override;
  Result<void> end_session(Connection& other, const SessionName& session) const override;
  Selection select_by_key(const Table& table, std::string_view alias, std::span<const std::string> ids) const override;
  std::string is_after_sql(const Table& table, std::span<const Cell> key, Parameters& parameters) const override;
  std::string first_rows_sql(std::size_t count) const override;
  Result<void> prefer_key_index(Connection& source, bool prefers) const override;
  bool needs_short_reads() const override;
  std::string is_among_sql(std::span<const ValueList> lists, Parameters& parameters) const override;
  Selection select_by_id(const std::string& id_sql, bool is_integer, std::span<const std::string> ids) const override;
  std::string is_id_sql(const std::string& id_sql) const override;
  Result<std::vector<Row>> group_by_id(Connection& source, const std::string& from, const std::string& id_sql,
                                       const Row& ids, const std::vector<std::string>& columns) const override;
  std::string hash_sql(std::span<const std::string> values) const override;
  std::string printed_sql(const importer::postgres::SourceColumn& column) const override;
  Result<void> check_statement(Connection& source, const std::string& statement) const override;
  Result<std::vector<bool>> find_irreversible(Connection& source,
                                              std::span<const std::string> statements) const override;
  Result<std::string> confine_to_person(const SqlErasure& erasure, const std::string& statement) const override;
  Result<void> begin_writes(Connection& source, Snapshot snapshot, std::chrono::seconds timeout) const override;
  Result<void> run_deferring(Connection& source, std::span<const std::string> statements,
                             const std::string& id) const override;
  Result<void> lock_account(const SqlErasure& erasure) const override;
  Result<bool> run_if_only_own_row(const SqlErasure& erasure) const override;
  Result<void> rehearse(const SqlErasure& erasure, Preview& out) const override;
  Result<void> prepare_search(Connection& source) const override;
  Result<std::vector<std::string>> searched_tables(Connection& source) const override;
  std::string searched_name(const Connection& source, const Table& table) const override;
  Result<std::vector<SearchedColumn>> text_columns(Connection& source, const std::string& table) const override;
  Result<std::vector<SearchedColumn>> id_columns(Connection& source, const std::string& table) const override;
  Result<void> scan(Connection& source, const std::string& table, std::span<const SearchedColumn> columns,
                    const std::function<void(std::span<const Cell>)>& take) const override;
};

// ---- The catalogue. A `name` is as the server gives it.
/// Its `oid` is 0 if there is no such table.
Result<Table> read_table(Connection& source, const std::string& name);
Result<std::vector<std::string>> list_base_tables(Connection& source);
Result<std::vector<std::pair<Column, SearchedColumn>>> read_columns(Connection& source, const std::string& name);
/// The table's AUTO_INCREMENT; 0 if it has none.
Result<std::int64_t> read_counter(Connection& source, const Table& table);
std::string bare_name(const Connection& source, const Table& table);
bool is_integer_type(const Column& column);

/// Those of MyISAM, Aria, MEMORY and the like.
Result<std::set<std::string>> list_tables_without_rollback(Connection& source);

// ---- Checksums and ranges of the rows `t`
/// One of 4,096 groups. Neighbours in an integer key share one.
std::string bucket_sql(const Table& table);
std::string column_for_hash(const Column& column, std::string_view alias);
/// The keys after `lower`, up to `upper`. An empty one sets no bound.
struct KeyRange {
  Row lower, upper;
};
/// The range of this many rows after `lower`.
Result<KeyRange> next_range(Connection& source, const Table& table, Row lower, std::size_t rows);
Selection select_range(const Table& table, const KeyRange& range);

// ---- Privileges
/// False if the user lacks SELECT on the whole database. The catalogue then hides tables.
Result<bool> sees_all_tables(Connection& source);
/// Errors: invalid "mirror.prerequisites", which lists what an administrator must do.
Result<void> check_server(Connection& source, const Mapping& mapping, bool is_first_run);
/// The connection's account, as GRANT names it.
Result<std::string> read_account(Connection& source);

}  // namespace holdfast::mirror::mysql
