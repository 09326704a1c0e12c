// The mapping file: which rows become which records. docs/move-in/mirror.md describes its terms.
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "importer/sql/connection.h"
#include "importer/table/options.h"
#include "mirror/stores/file_store.h"

namespace holdfast::mirror {

using importer::sql::Engine;

struct Join {
  std::string alias, table, on;
};

/// A program that gets a person's values as its arguments.
struct Program {
  std::vector<std::string> words;  ///< its path, then its arguments
  std::string container{};         ///< of the app, in which it runs; empty: beside the mirror
  bool empty() const { return words.empty(); }
};

/// How the app erases a person. Without statements, a URL or a program, somebody does it by hand.
struct EraseHook {
  std::vector<std::string> statements;
  std::string url, method = "POST", token_file;
  std::string token_header;         ///< empty for a bearer token
  std::vector<std::string> before;  ///< statements that commit before the call
  Program program;

  bool is_by_hand() const { return statements.empty() && !calls_app(); }
  /// True if the mirror can neither predict nor undo what the hook does.
  bool calls_app() const { return !url.empty() || !program.empty(); }
};

/// Where a row's files are.
struct FileMapping {
  std::string store, sql;
  bool is_prefix = false, is_report_only = false;
  std::string variants;           ///< what follows the file's name, without its extension, in those of its thumbnails
  std::string copy_to;            ///< a `file` field
  std::string name_sql = "NULL";  ///< for the copy
  std::string definition;         ///< all that decides which locations a person gets
  /// For a list: the keys that lead to its names, of which "*" stands for any.
  std::vector<std::string> steps;

  bool is_list() const { return !steps.empty(); }
};

/// Who is an administrator of the app, and the statements that change it for the id in $1.
struct StaffMapping {
  std::string when;
  std::vector<std::string> grant, revoke;
};

/// What the app does by design with a collection's rows when it deletes their person.
enum class AfterErasure : std::uint8_t { removed, kept, handed_over };

/// The expressions are SQL, in which the table is called `t`.
struct CollectionMapping {
  std::string name, table, subject, key;
  Engine engine = Engine::postgres;
  std::vector<Join> joins;
  std::string where = "true", deleted_when = "false", anonymised_when = "false";
  /// By field. An empty expression leaves the field out.
  std::vector<std::pair<std::string, std::string>> fields;
  bool is_people = false;  ///< each row is a person, and deleting it erases them
  std::string id_prefix;
  EraseHook erase;
  std::vector<std::string> clean_up;       ///< statements that run after the app's own deletion
  std::vector<Program> clean_up_programs;  ///< They run after those statements.
  std::optional<StaffMapping> staff;
  AfterErasure after_erasure = AfterErasure::removed;
  std::vector<std::string> fillers;  ///< the texts that the mapping's SQL assigns, such as "(erased)"
  std::vector<FileMapping> files;
  /// The values for the search for residue. Without it, the fields' categories decide.
  std::optional<std::vector<std::string>> distinctive;

  bool has_clean_up() const { return !clean_up.empty() || !clean_up_programs.empty(); }
  /// Its own table, then the joined ones.
  std::vector<std::string> tables() const;
};

struct Mapping {
  std::string source;             ///< a URL, which may contain a password
  std::string name = "holdfast";  ///< of the slot and the publication
  std::string timezone;
  std::optional<importer::Zone> zone;
  std::int64_t erasures_per_hour = 100;
  std::chrono::seconds poll{60};
  std::vector<CollectionMapping> collections;  ///< those of people come first
  std::set<std::string> ignored_tables;        ///< "table" or "table.column", without quotes, perhaps with a schema
  std::vector<std::string> ignored_volumes;
  std::vector<StoreAddress> stores;
  /// Not from the file: the workload's saved volumes of files that no store is in, as its gateway lists them.
  std::vector<std::string> unmapped_volumes;

  Engine engine() const { return importer::sql::engine_of_url(source).value_or(Engine::postgres); }
  std::span<const CollectionMapping> people() const;
  bool has_staff() const;
  /// True if the mapping declares the column or its table unrelated to people. `table` has its schema.
  bool ignores(const std::string& table, const std::string& column) const {
    return ignores(table) || ignores(table + "." + column);
  }
  /// The same for exactly this table, or "table.column".
  bool ignores(std::string table) const;
};

/// Call it before there are threads, because it loads a time zone. Errors: of read_file; invalid "mirror.mapping".
Result<Mapping> read_mapping(const std::string& path);
/// `path` is for messages.
Result<Mapping> parse_mapping(std::string text, const std::string& path);
/// For a program that only inspects the mapping. It leaves the process's time zone as it is.
Result<Mapping> parse_mapping_without_zone(std::string text, const std::string& path);

}  // namespace holdfast::mirror
