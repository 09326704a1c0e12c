// The tables from which an agreement is drafted, whether they come from files or from a database.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agreement/plan.h"
#include "importer/sql/connection.h"

namespace holdfast::importer::draft {

using agreement::FieldType;
using sql::Engine;
/// Positions in SourceTable::columns.
using Columns = std::vector<std::size_t>;

inline constexpr std::size_t kSortedIdsMax = 100000;

/// A table whose ids a column may hold.
struct LinkCandidate {
  std::size_t table = 0;
  std::string label;                   ///< of its id
  std::size_t found = 0, missing = 0;  ///< among the column's sampled values
};

/// What an erasure does with a person's rows of a table, as the user has decided.
enum class Fate : std::uint8_t { undecided, remove, detach, keep, unrelated };

/// What the test accounts' rows showed about a link.
enum class Seen : std::uint8_t {
  no,
  owning,   ///< the same account always made both rows
  mention,  ///< it led from one account's row to the other's
};

/// What the test accounts did with a table.
enum class Use : std::uint8_t {
  unobserved,
  not_exercised,
  unlinked,   ///< it got rows, which lead to neither account
  named,      ///< a value has an account's name or id within it
  mentioned,  ///< its rows lead to the accounts, but no owning path does
  shared,     ///< it has an owning path, but a second person may have a part in a row
  owned,
};

/// The rows that have this value in this column.
struct ColumnValue {
  std::size_t column = 0;
  std::string value;
  bool operator==(const ColumnValue&) const = default;
};

struct SourceColumn {
  std::string name;
  FieldType type = FieldType::text;
  std::string type_reason{};  ///< "varchar(40)", "the values are dates"
  std::string type_doubt{};   ///< what the user should check about the type
  std::string unusable{};     ///< why it cannot be imported; empty if it can
  bool required = false;      ///< every row has a value
  bool needs_zone = false;    ///< it holds times without a zone
  bool is_inexact = false;    ///< values with different spellings can be equal, as in citext
  std::string sql_type{};     ///< columns with the same one can be joined. It is PostgreSQL's name, if there is one
  std::string collation{};    ///< in MySQL, which refuses to compare most pairs of different ones
  std::string date_format{};  ///< for the import's --date-format
  std::string yes_no{};       ///< for the import's --boolean
  std::string category{};     ///< as the user gave it
  /// How MySQL's bytes become a text or a time, for a column that is binary or not Unicode.
  enum class Bytes : std::uint8_t { plain, as_declared, as_utf8, as_time } bytes = Bytes::plain;
  Fate fate = Fate::undecided;  ///< of other people's rows that point to a deleted one by this column
  bool has_seen_ids = false;    ///< a text has a test account's id within it
  std::string seen_category{};  ///< it holds the test accounts' user names or addresses
  /// The values of the first rows, empty where a row has none. They are personal data, and must reach no output.
  std::vector<std::string> sample{};
  /// Up to kSortedIdsMax values of a unique text or UUID column of people. Two samples of large tables rarely overlap.
  /// These must reach no output either.
  std::vector<std::string> sorted_ids{};
  /// The lowest values of an integer primary key, in ascending order.
  std::vector<std::int64_t> sorted_numbers{};
  /// Of a column that may mark administrators: all of its values but NULL, or its enum's labels. Nothing if they were
  /// not read, or are many. These must reach no output either, unless they are well-known names of roles.
  std::optional<std::vector<std::string>> all_values{};
  bool has_all_numbers = false;
  bool is_indexed = false;    ///< an index begins with it
  bool names_people = false;  ///< a sampled value has a person's user name or e-mail address, or names their table
  /// If there are any, its link is in doubt, and no drafted statement deletes by it.
  std::vector<LinkCandidate> candidates{};
  bool suits_lookup = false;  ///< people probably log in with it, and find-by accepts its values in all rows
};

/// What the database does with a row when the row that it references is deleted.
enum class OnDelete : std::uint8_t {
  refuse,  ///< NO ACTION and RESTRICT. A guessed key has this value too
  cascade,
  detach,  ///< SET NULL and SET DEFAULT
};

struct ForeignKey {
  Columns columns;
  std::size_t target = 0;  ///< position in Source::tables
  Columns target_columns;
  OnDelete on_delete = OnDelete::refuse;
  bool declared = true;       ///< false if it was guessed
  bool validated = false;     ///< the database guarantees that the target row exists
  bool by_values = false;     ///< it was guessed because sampled values occur in the target
  bool is_reversed = false;   ///< the target holds the foreign key
  bool is_given = false;      ///< --owner names its target
  bool names_target = false;  ///< without its table's prefix, the column is named like the target
  Seen seen = Seen::no;
  std::optional<ColumnValue> kind{};  ///< of a polymorphic link: the rows in which it leads to this target

  bool cascades() const { return on_delete == OnDelete::cascade; }
  bool is_guessed() const { return !declared && seen == Seen::no; }
  /// The same link from its target to `holder`, the table that has this key.
  ForeignKey reversed(std::size_t holder) const {
    return {.columns = target_columns,
            .target = holder,
            .target_columns = columns,
            .declared = declared,
            .is_reversed = true,
            .seen = seen};
  }
  bool operator==(const ForeignKey&) const = default;
};

/// A key in a table of keys and values, such as "first_name".
struct SampledKey {
  std::string name;
  std::size_t rows = 0;
  std::vector<std::string> values{};  ///< a few, which must reach no output
  bool may_be_shown = false;          ///< it is a programmer's name, and tells nothing about a person
  std::vector<std::string> lists{};   ///< whole values, if `values` seem to list files. These too must reach no output
};

/// Some rows of a table are earlier versions of others.
struct Revisions {
  std::size_t type = 0;  ///< the column that has the value "revision" in them
  std::size_t parent = 0;
};

/// An expression that gave the paths of both test accounts' files.
struct SeenUpload {
  std::string folder;  ///< as /volumes/NAME/FOLDER, or a bucket's URL
  std::string path;    ///< SQL on `t`
  bool is_prefix = false;
  Columns columns;
  std::optional<ColumnValue> kind;  ///< the only rows that name such a file
  std::string variants{};           ///< as in the mapping
};

/// What changed when a test account became an administrator.
struct SeenRole {
  /// The values are SQL, and empty if another installation would have different ones.
  struct Value {
    std::size_t column = 0;
    std::string privileged, ordinary{};
  };
  std::size_t people = 0, table = 0;
  std::optional<ForeignKey> key;  ///< from `table` to the people, unless it is theirs
  std::vector<Value> row{};       ///< what tells the row from the account's others
  std::vector<Value> changes{};   ///< If there are none, the row itself is new.
};

struct SourceTable {
  std::string name;
  std::string schema{};
  std::string label{};  ///< how messages name it: "orders", "sales.orders", "orders.csv"
  std::vector<SourceColumn> columns{};
  Columns primary_key{};
  std::vector<Columns> unique_keys{};
  std::vector<ForeignKey> foreign_keys{};
  std::string unusable{};             ///< why it is left out whatever it holds; empty if it can be used
  std::vector<std::string> doubts{};  ///< what the user should check if it is used
  Engine engine = Engine::postgres;
  Fate fate = Fate::undecided;
  bool is_readable = false;  ///< although it is unusable
  std::vector<SampledKey> sampled_keys{};
  std::optional<Revisions> revisions{};
  Use use = Use::unobserved;
  std::vector<ForeignKey> seen_owners{};  ///< the first link of the owning path; several if it is polymorphic
  std::vector<SeenUpload> seen_uploads{};

  std::string path{};                         ///< of a file
  std::vector<std::string> import_options{};  ///< what the import needs to read the file, such as --encoding
  bool sample_is_whole = false;
  /// It stands for people who are in none of the files, and whose ids other files hold.
  bool is_implied = false;
  bool is_configuration = false;  ///< it names only the one or two people who entered all its rows

  bool is_of_people = false;                  ///< as the user said, or the test accounts showed
  std::optional<std::size_t> owner_column{};  ///< as the user said

  std::string label_of(std::size_t column) const { return label + "." + columns[column].name; }
  bool is_mysql() const { return engine == Engine::mysql; }
  bool all_usable(const Columns& some) const;
  bool all_required(const Columns& some) const;
  /// True if a key says that no two rows have the same values in these columns.
  bool is_unique(const Columns& some) const;
  /// True if every sampled row has values in these columns, and no two rows have the same ones.
  bool is_unique_in_sample(const Columns& some) const;
};

/// What can follow if a remark is ignored, the worst first.
enum class Harm : std::uint8_t { wrong_people, wrong_owner, wrong_erasure, wrong_reference, other };

/// Something that the user should check, or that was left out.
struct Remark {
  std::string where;  ///< a table, or "table.column"
  std::string what;
  Harm harm = Harm::other;
};

struct Source {
  std::string name;  ///< of the database, or of the first file
  std::string url;   ///< without a password; empty for files
  std::vector<SourceTable> tables;
  std::vector<SeenRole> seen_roles{};

  /// Only the import from a database can join tables and compute ids.
  bool is_database() const { return !url.empty(); }
  bool is_mysql() const { return !tables.empty() && tables.front().is_mysql(); }
};

}  // namespace holdfast::importer::draft
