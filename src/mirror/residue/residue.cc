#include "mirror/residue/residue.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/plain.h"
#include "mirror/residue/links.h"
#include "mirror/source/catalogue.h"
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

/// For each column with text or bytes: what to select from, the table to report, the column, whether the role can read
/// it, and whether it has bytes.
constexpr const char* kResidueColumns = R"(
  WITH RECURSIVE types(attnum, attname, type) AS (
    SELECT attnum, attname, atttypid FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped
    UNION
    SELECT attnum, attname, (SELECT greatest(typbasetype, typelem) FROM pg_type WHERE oid = type) FROM types
    WHERE type <> 0)
  SELECT DISTINCT concat(CASE WHEN c.relkind <> 'p' THEN 'ONLY ' END, c.oid::regclass),
         coalesce(pg_partition_root(c.oid), c.oid::regclass), attname,
         c.relkind <> 'f' AND has_schema_privilege(c.relnamespace, 'USAGE')
           AND has_column_privilege(c.oid, attnum, 'SELECT') AND NOT row_security_active(c.oid),
         t.typname = 'bytea'
  FROM types JOIN pg_type t ON t.oid = type, pg_class c
  WHERE c.oid = $1 AND c.relispopulated
    AND (t.typcategory IN ('S', 'C') OR t.typname IN ('json', 'jsonb', 'xml', 'hstore', 'tsvector', 'bytea')))";

/// The same for each column that can hold an id, but with whether it is a number, the table that it references,
/// whether it is the primary key, and whether it is a UUID.
constexpr const char* kIdColumns = R"(
  SELECT concat(CASE WHEN c.relkind <> 'p' THEN 'ONLY ' END, c.oid::regclass),
         coalesce(pg_partition_root(c.oid), c.oid::regclass), attname,
         c.relkind <> 'f' AND has_schema_privilege(c.relnamespace, 'USAGE')
           AND has_column_privilege(c.oid, attnum, 'SELECT') AND NOT row_security_active(c.oid),
         t.typname IN ('int2', 'int4', 'int8'),
         (SELECT min(coalesce(pg_partition_root(confrelid), confrelid::regclass)::text) FROM pg_constraint
          WHERE contype = 'f' AND conrelid = c.oid AND conkey = ARRAY[attnum]),
         EXISTS (SELECT FROM pg_constraint WHERE contype = 'p' AND conrelid = c.oid AND conkey = ARRAY[attnum]),
         t.typname = 'uuid'
  FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
       JOIN pg_type d ON d.oid = atttypid JOIN pg_type t ON t.oid = coalesce(nullif(d.typbasetype, 0), d.oid)
  WHERE c.oid = $1 AND c.relispopulated
    AND (t.typcategory = 'S' OR t.typname IN ('int2', 'int4', 'int8', 'numeric', 'uuid')))";

/// The search path makes every table's name qualified. Text in SQL_ASCII is sent unchecked only to a client of that
/// encoding.
constexpr const char* kResidueSettings = R"(
  SET default_transaction_read_only = on; SET search_path = pg_catalog; SET max_parallel_workers_per_gather = 0;
  SET bytea_output = hex;
  SELECT set_config('client_encoding', 'SQL_ASCII', false) WHERE current_setting('server_encoding') = 'SQL_ASCII')";

/// A number with more digits may not fit a bigint.
bool is_small_integer(std::string_view id) {
  if (id.starts_with('-')) id.remove_prefix(1);
  return !id.empty() && id.size() <= 18 && id.find_first_not_of("0123456789") == std::string_view::npos;
}

bool is_uuid(std::string_view id) { return id.size() == 36 && std::ranges::count(id, '-') == 4; }

class ResiduePass {
 public:
  ResiduePass(const Mapping& mapping, const SearchScope& scope, const std::vector<SearchedPerson>& people,
              ResidueMatcher& matcher, const std::function<void(std::uint64_t)>& progress)
      : mapping_(mapping), scope_(scope), people_(people), matcher_(matcher), progress_(progress) {
    for (std::uint32_t at = 0; at < people.size(); ++at) {
      if (!people[at].table.empty()) ids_[people[at].table].emplace(people[at].id, at);
      for (const auto& [table, id] : people[at].identifiers.intermediates) ids_[table].emplace(id, at);
    }
  }

  Result<Residue> run() {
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
    for (const IdColumn& link : loose_links_) HF_CHECK(search_orphans(link));
    return result();
  }

 private:
  using Kind = ResidueMatcher::Kind;
  struct Counts {
    std::array<std::int64_t, 4> by_kind{};
    std::int64_t& operator[](Kind kind) { return by_kind.at(static_cast<std::size_t>(kind)); }
  };
  using RowsByPerson = std::unordered_map<std::uint32_t, Counts>;
  struct TextColumn {
    std::string name;
    bool has_bytes = false;
  };
  struct IdColumn {
    std::string from, table, name;
    bool is_integer = false;
    bool operator<(const IdColumn& other) const { return std::tie(from, name) < std::tie(other.from, other.name); }
  };
  static constexpr int kAttemptsIfLocked = 8, kAttemptsIfChanged = 3;
  static constexpr std::chrono::milliseconds kRetryStep{250}, kWorkTime{80}, kRestTime{20};
  static constexpr std::size_t kBytesPerClockRead = 64u << 10;

  Residue result() {
    // A name in a table of people has gone to another account, unless the person still has theirs.
    std::set<std::uint32_t> renamed;
    for (auto& [place, counts] : found_) {
      const Kind of_word = holds_user_names(place.second) ? Kind::name : Kind::possible;
      for (auto& [person, rows] : counts) {
        rows[of_word] += rows[Kind::word];
        const bool is_gone = people_[person].account == SearchedPerson::Account::gone;
        if (is_gone && rows[Kind::name] > 0 && scope_.people_tables.contains(place.first)) renamed.insert(person);
      }
    }
    Residue out{std::vector<Residue::OfPerson>(people_.size()), {unsearched_.begin(), unsearched_.end()}, orphans_};
    for (auto& [place, counts] : found_) {
      const auto& [table, column] = place;
      const bool is_unrelated = mapping_.ignores(table, column);
      for (auto& [person, rows] : counts) {
        rows[renamed.contains(person) ? Kind::possible : Kind::value] += rows[Kind::name];
        if (rows[Kind::value] > 0) {
          out.people[person].matches.push_back({table, column, rows[Kind::value]});
        } else if (!is_unrelated) {
          out.people[person].possible.push_back({table, column, rows[Kind::possible]});
        }
      }
    }
    return out;
  }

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
      return matcher_.is_empty() ? Result<void>() : search_texts(source, oid, name);
    });
    if (outcome && !ids_.empty())
      outcome = with_retries([&](Connection& source) { return search_ids(source, oid, name); });
    if (progress_) progress_(rows_);
    if (outcome || name.empty() || outcome.error().code == Code::unavailable) return outcome;
    unsearched_.insert(name);  // One damaged table must not hide the matches in the others.
    return {};
  }

  Result<void> search_texts(Connection& source, const std::string& oid, std::string& name) {
    HF_TRY(const auto rows, source.query(kResidueColumns, {oid}));
    if (rows.empty()) return {};  // It has no text, or has been dropped.
    name = to_plain(rows[0][1].value_or(""));
    std::vector<TextColumn> readable;
    std::vector<std::string> denied;
    for (const auto& row : rows) {
      if (row[3] == "t") readable.push_back({row[2].value_or(""), row[4] == "t"});
      // The privilege is NULL for a table that is being dropped.
      if (row[3] == "f") denied.push_back(row[2].value_or(""));
    }
    if (!readable.empty()) HF_CHECK(scan(source, rows[0][0].value_or(""), name, readable));
    texts_[rows[0][0].value_or("")] = readable;
    for (const std::string& column : denied)
      unsearched_.insert(readable.empty() ? name : name + '.' + to_plain(column));
    return {};
  }

  /// The counts are kept only if all columns were read.
  Result<void> search_ids(Connection& source, const std::string& oid, std::string& name) {
    HF_TRY(const auto rows, source.query(kIdColumns, {oid}));
    std::map<std::string, RowsByPerson> counts;
    for (const auto& row : rows) {
      LinkColumn column{row[1].value_or(""), row[2].value_or(""), row[5].value_or(""), row[6] == "t"};
      name = to_plain(column.table);
      if (row[3] == "t") note_id_column(column, row[0].value_or(""), row[4] == "t", row[7] == "t");
      if (scope_.followed_links.contains({column.table, column.name}) || mapping_.ignores(column.table, column.name))
        continue;
      for (const auto& [table, ids] : ids_) {
        const bool is_of_people = scope_.people_tables.contains(table);
        column.has_uuids = is_uuid(ids.begin()->first) && (row[7] == "t" || (row[4] != "t" && names_id(column.name)));
        const LinkKind kind = link_kind(column, table, scope_.people_tables);
        if (kind == LinkKind::none || (!is_of_people && column.table == table && column.is_primary_key)) continue;
        if (row[3] == "f" && !unsearched_.contains(name)) unsearched_.insert(name + '.' + to_plain(column.name));
        if (row[3] != "t") continue;
        HF_TRY(const auto groups, count_ids(source, row[0].value_or(""), column.name, row[4] == "t", ids));
        for (const auto& [person, count] : groups) {
          // An anonymised account keeps its id by design, and a persona may have gone to somebody else.
          const bool is_sure = is_of_people && kind == LinkKind::certain &&
                               people_[person].account != SearchedPerson::Account::anonymised;
          counts[to_plain(column.name)][person][is_sure ? Kind::value : Kind::possible] += count;
        }
      }
    }
    for (const auto& [column, rows_by_person] : counts) keep(name, column, rows_by_person);
    return {};
  }

  void note_id_column(const LinkColumn& column, const std::string& from, bool is_integer, bool has_uuids) {
    const IdColumn noted{from, column.table, column.name, is_integer};
    if (column.is_primary_key) primary_keys_.insert(noted);
    if (column.target.empty() && (is_integer || has_uuids || names_id(column.name)) &&
        !scope_.mapped_tables.contains(column.table) && !mapping_.ignores(column.table, column.name))
      loose_links_.insert(noted);
  }

  /// A name such as "item_id" can fit several tables, so an orphan's value must be missing in each.
  Result<void> search_orphans(const IdColumn& link) {
    const char* const cast = link.is_integer ? "" : "::text";
    const std::string value = "c." + quote_identifier(link.name) + cast;
    std::string is_missing, has_text;
    bool leads_to_mapped_table = false;
    for (const IdColumn& key : primary_keys_) {
      if (key.is_integer != link.is_integer || !names_row_of(link.name, key.table)) continue;
      if (scope_.people_tables.contains(key.table)) return {};  // The search for the person's id has covered it.
      leads_to_mapped_table = leads_to_mapped_table || scope_.mapped_tables.contains(key.table);
      is_missing += fmt::format(" AND NOT EXISTS (SELECT 1 FROM {} p WHERE p.{}{} = {})", key.from,
                                quote_identifier(key.name), cast, value);
    }
    for (const TextColumn& column : texts_[link.from]) {
      if (!names_id(column.name)) has_text += fmt::format(" OR c.{}::text <> ''", quote_identifier(column.name));
    }
    if (!leads_to_mapped_table || has_text.empty()) return {};
    const Result<void> outcome = with_retries([&](Connection& source) -> Result<void> {
      HF_TRY(const auto rows,
             source.query(fmt::format("SELECT count(*) FROM {} c WHERE {} {} AND (false{}){}", link.from, value,
                                      link.is_integer ? "> 0" : "<> ''", has_text, is_missing)));
      if (const std::int64_t count = to_number(rows.at(0)[0]); count > 0)
        orphans_.push_back({to_plain(link.table), to_plain(link.name), count});
      return {};
    });
    if (outcome || outcome.error().code == Code::unavailable) return outcome;
    unsearched_.insert(to_plain(link.table));
    return {};
  }

  static Result<std::map<std::uint32_t, std::int64_t>> count_ids(Connection& source, const std::string& from,
                                                                 const std::string& column, bool is_integer,
                                                                 const std::map<std::string, std::uint32_t>& ids) {
    std::string array = "{}";
    for (const auto& [id, person] : ids) {
      if (!is_integer || is_small_integer(id)) append_to_array(array, id);
    }
    HF_TRY(const auto groups, source.query(fmt::format("SELECT {0}::text, count(*) FROM {1} WHERE {0}{2} GROUP BY 1",
                                                       quote_identifier(column), from,
                                                       is_integer ? " IN (SELECT unnest($1::bigint[]))"
                                                                  : "::text IN (SELECT unnest($1::text[]))"),
                                           {array}));
    std::map<std::uint32_t, std::int64_t> out;
    for (const auto& group : groups) {
      if (const auto person = ids.find(group[0].value_or("")); person != ids.end())
        out[person->second] += to_number(group[1]);
    }
    return out;
  }

  void keep(const std::string& table, const std::string& column, const RowsByPerson& counts) {
    for (const auto& [person, rows] : counts) {
      Counts& kept = found_[{table, column}][person];
      std::ranges::transform(kept.by_kind, rows.by_kind, kept.by_kind.begin(), std::plus());
    }
  }

  /// Bytes arrive as a backslash, an x and hexadecimal digits. An array of them stays as it is.
  std::string_view as_text(std::string_view cell, bool has_bytes) {
    if (!has_bytes || !cell.starts_with("\\x")) return cell;
    decoded_ = from_hex(cell.substr(2)).value_or("");
    return decoded_;
  }

  /// The counts are kept only if the whole table was read.
  Result<void> scan(Connection& source, const std::string& from, const std::string& name,
                    const std::vector<TextColumn>& columns) {
    std::string list;
    for (const TextColumn& column : columns) list += (list.empty() ? "" : ", ") + quote_identifier(column.name);
    std::vector<RowsByPerson> counts(columns.size());
    std::vector<Cell> cells;
    bool is_understood = true;
    HF_CHECK(source.copy(fmt::format("SELECT {} FROM {}", list, from), [&](char* line, std::size_t size) {
      is_understood = importer::postgres::split_copy_line({line, size}, cells) && cells.size() == counts.size();
      for (std::size_t i = 0; is_understood && i < cells.size(); ++i) {
        for (const auto& [person, kind] : matcher_.find(as_text(cells[i].text, columns[i].has_bytes)))
          ++counts[i][person][kind];
      }
      ++rows_;
      throttle(size + 1);
      return is_understood;
    }));
    if (!is_understood)
      return fail(Code::corrupt, "mirror.residue", name,
                  "PostgreSQL sent a malformed row, so this table was not searched");
    for (std::size_t i = 0; i < columns.size(); ++i) keep(name, to_plain(columns[i].name), counts[i]);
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
  const SearchScope& scope_;
  const std::vector<SearchedPerson>& people_;
  ResidueMatcher& matcher_;
  const std::function<void(std::uint64_t)>& progress_;
  std::unique_ptr<Connection> source_;
  std::unique_ptr<Watchdog> watchdog_;
  std::map<std::pair<std::string, std::string>, RowsByPerson> found_;  ///< by table and column
  std::map<std::string, std::map<std::string, std::uint32_t>> ids_;    ///< the people's indexes, by table and id
  std::set<IdColumn> primary_keys_, loose_links_;  ///< the latter are in unmapped tables, and have no foreign key
  std::map<std::string, std::vector<TextColumn>> texts_;  ///< by what to select from
  std::vector<ResidueMatch> orphans_;
  std::set<std::string> unsearched_;
  std::string decoded_;
  std::uint64_t rows_ = 0, bytes_ = 0;
  std::chrono::steady_clock::time_point rested_at_ = std::chrono::steady_clock::now();
};

}  // namespace

Result<Residue> search_residue(const Mapping& mapping, const SearchScope& scope,
                               const std::vector<SearchedPerson>& people,
                               const std::function<void(std::uint64_t rows)>& progress) {
  std::vector<Identifiers> identifiers;
  std::ranges::transform(people, std::back_inserter(identifiers), &SearchedPerson::identifiers);
  ResidueMatcher matcher(identifiers);
  return ResiduePass(mapping, scope, people, matcher, progress).run();
}

}  // namespace holdfast::mirror
