#pragma once

#include "mirror/source/engine.h"

namespace holdfast::mirror {

class PostgresEngine final : public SourceEngine {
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
  Result<void> begin_writes(Connection& source, Snapshot snapshot, std::chrono::seconds timeout) const override;
  Result<void> run_deferring(Connection& source, std::span<const std::string> statements,
                             const std::string& id) const override;
  Result<void> run_deferred(Connection& source) const override;
  Result<void> run_deferred_briefly(Connection& source, std::chrono::seconds timeout) const override;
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

/// As PostgresEngine::connect, with further parameters for libpq.
Result<Connection> connect_to_postgres(const Mapping& mapping, const importer::postgres::Parameters& further);

/// Adds an item to the text of an array. Start with "{}".
void append_to_array(std::string& array, std::optional<std::string_view> item);

/// True if PostgreSQL may choose a connection of the mirror as a synchronous standby. The app's commits would then wait
/// for the mirror, while the mirror waits for them.
inline constexpr std::string_view kMatchesStandbyNames = R"(
  regexp_split_to_array(lower(current_setting('synchronous_standby_names')), '["(),[:space:]]+') &&
  ARRAY['*', nullif(lower(current_setting('application_name')), '')])";

struct TableWrites {
  std::string name;
  std::int64_t inserted = 0, updated = 0, deleted = 0;
};
/// By the table's OID, with cascades and triggers. A partition counts under its root.
using Writes = std::map<std::uint32_t, TableWrites>;
/// Runs the erasure's statements.
Result<Writes> count_writes(const SqlErasure& erasure);

}  // namespace holdfast::mirror
