// Reads the rows of one collection from the database, and converts them as an import does.
#pragma once

#include <map>
#include <span>

#include "importer/postgres/row_converter.h"
#include "mirror/source/engine.h"

namespace holdfast::mirror {

/// Adds one column to a row's id, which is a line in COPY's text format.
void append_to_row_id(std::string& id, bool is_first, std::string_view value);
/// For people: the columns with commas between them.
std::string display_row_id(std::string id);
/// Removes the id's cells from the front of `cells`.
std::string take_row_id(std::span<Cell>& cells, std::size_t columns);

/// It is valid during the call that gets it.
struct SourceRow {
  std::string id, subject, key;     ///< the subject is empty if the row belongs to nobody
  std::vector<std::string> joined;  ///< as RowSource::link_to names them
  bool is_live = false;             ///< it passes the filter, and is not that of a deleted or anonymised person
  bool is_filtered = false;         ///< only the filter keeps it from being live
  bool is_anonymised = false;
  std::string_view failure;  ///< as in Selection
  std::span<Cell> cells;
  std::span<Cell> files, file_names;  ///< one for each of the mapping's
  std::span<Cell> distinctive;
  std::span<Cell> names;     ///< one for each of RowSource::names
  std::span<Cell> checksum;  ///< its bucket and hash, if RowSource::select_checksum was called
};

/// Why an expression fails on a row, by the database's hash of the row's subject and key.
using FailingRows = std::map<std::int64_t, std::string>;
/// Each step of the search for them scans the table.
inline constexpr std::size_t kFailingRowsMax = 10;

class RowSource {
 public:
  /// It borrows its arguments, except the connection. Errors: those of Connection and RowConverter::create; invalid
  /// "mirror.mapping".
  static Result<RowSource> create(Connection& source, const Catalogue& catalogue, const Mapping& mapping,
                                  const CollectionMapping& mapped, const agreement::Collection& collection);

  const CollectionMapping& mapping() const { return *mapped_; }
  const agreement::Collection& collection() const { return *collection_; }
  std::int64_t tag() const { return collection_->tag; }
  /// Its own table, then the joined ones.
  const std::vector<const Table*>& tables() const { return tables_; }
  /// True if the feed cannot follow it. Its rows are then named by their subject and key.
  bool is_polled() const { return !why_polled_.empty(); }
  const std::string& why_polled() const { return why_polled_; }
  const std::vector<NameSql>& names() const { return names_; }
  const std::vector<std::string>& fields() const { return fields_; }
  /// Also those that get copies of files.
  std::vector<std::string> stored_fields() const;
  bool copies(const FileMapping& file) const;
  const std::string& header() const { return converter_.header(); }
  bool has_links() const { return tables_.size() > 1 || !converter_.references().empty(); }
  bool uses(const Column& column) const;
  /// What makes a row's id.
  const std::string& identity() const { return identity_; }
  /// Everything beside a row's line that decides what the vault stores.
  std::string format() const;
  /// If this changes, the stream does not tell all that has changed.
  std::string basis(bool with_storage = true) const;
  /// The fields that neither the mapping nor a column of the same name fills.
  std::vector<std::string> unfilled_fields() const;

  const std::string& from() const { return from_; }
  /// Has each later read select these two expressions too.
  void select_checksum(const std::string& sql) { checksum_sql_ = sql + ", "; }
  bool has_checksums() const { return !checksum_sql_.empty(); }

  /// `table` is a position in tables(), and `ids` name rows of that table.
  Selection by_rows(std::size_t table, std::span<const std::string> ids) const;
  Selection by_subjects(std::span<const std::string> ids) const;
  /// `count` rows in the order of their key, after the row `id` if it is given. Not for a polled source.
  Selection in_key_order(std::optional<std::string> id, std::size_t count) const;
  void restrict_to_after(std::optional<std::string> id, Selection& selection) const;
  /// Together these select all rows, and the failing ones without their fields.
  std::vector<Selection> all_rows(const FailingRows& failing) const;
  std::string link_to(std::size_t table, std::string_view id) const;

  Result<void> read(Connection& source, const Selection& selection,
                    const std::function<Result<void>(SourceRow&)>& take) const;
  /// True if the server may refuse a statement with all these ids.
  bool are_too_many(std::span<const std::string> ids) const;
  /// Evaluates no field, so it also works where read() fails on a value. Not for a polled source.
  Result<void> read_ids(Connection& source, const Selection& selection,
                        const std::function<void(const std::string&)>& take) const;
  /// The same for a selection by the key. Without the subject, it evaluates no join either.
  Result<void> read_keys(Connection& source, const Selection& selection, bool with_subject,
                         const std::function<void(std::string id, std::string_view subject)>& take) const;

  /// The ids of the rows that are in this partition of one of tables(), or join a row of it.
  Result<void> read_partition_ids(Connection& source, std::size_t table, const std::string& partition,
                                  const std::function<void(const std::string&)>& take) const;

  /// Adds the failing rows whose hash is in this range, by bisection. Fails as read() does if there are too many, or if
  /// the subject or the key itself fails.
  Result<void> find_failing(Connection& source, FailingRows& out, std::int64_t first = INT64_MIN,
                            std::int64_t last = INT64_MAX) const;

  /// What becomes of a row that references somebody who has no records, by the strictest `on-erasure` among them.
  enum class Fate : std::uint8_t { stored, frozen, removed };
  /// Clears the `blank` references to such people.
  Fate resolve_references(SourceRow& row, const std::function<bool(const std::string&)>& has_records) const;
  /// The row as CSV, from the comma after the subject. The error names no value.
  Result<void> convert(SourceRow& row, std::string& line);
  /// The same, but it leaves out the values that do not fit their fields, and returns why. With `checks_values`, those
  /// include what only the server would find. Errors: those of convert() that no field explains.
  Result<std::vector<Error>> convert_leniently(SourceRow& row, std::string& line, bool checks_values);

 private:
  Result<void> find_tables(const Catalogue& catalogue);
  void write_queries(const std::string& flags);
  std::string key_sql(std::size_t table) const;
  const SourceEngine& engine() const { return engine_of(mapped_->engine); }
  Result<void> read_at_once(Connection& source, const Selection& selection,
                            const std::function<Result<void>(SourceRow&)>& take) const;
  Result<void> describe(Connection& source, const Mapping& mapping, const FieldExpressions& fields);
  std::string hash_sql() const;
  void name_row(SourceRow& row, std::span<Cell> cells) const;

  const CollectionMapping* mapped_ = nullptr;
  const agreement::Collection* collection_ = nullptr;
  std::vector<const Table*> tables_;
  std::vector<std::string> fields_, distinctive_;
  std::vector<NameSql> names_;
  std::string select_, select_without_fields_, from_, identity_, why_polled_, timezone_, checksum_sql_;
  bool has_integer_subject_ = false;
  importer::postgres::RowConverter converter_;
};

/// The collection that `mapped` fills. invalid "mirror.agreement" if the agreement lacks it, or does not let the mirror
/// deposit there.
Result<const agreement::Collection*> find_collection(const agreement::Plan& plan, const CollectionMapping& mapped);

/// True for a table such as "personas", whose rows stand for people under ids of their own.
bool is_intermediate(const CollectionMapping& mapped, const Table& table);

}  // namespace holdfast::mirror
