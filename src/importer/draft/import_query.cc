#include "importer/draft/import_query.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "importer/draft/words.h"
#include "importer/postgres/connection.h"

namespace holdfast::importer::draft {
namespace {

/// The key words that cannot name a table or column without quotes (PostgreSQL manual, appendix C).
constexpr std::string_view kReservedWords =
    "all analyse analyze and any array as asc asymmetric authorization binary both case cast check collate collation "
    "column concurrently constraint create cross current_catalog current_date current_role current_schema current_time "
    "current_timestamp current_user default deferrable desc distinct do else end except false fetch for foreign freeze "
    "from full grant group having ilike in initially inner intersect into is isnull join lateral leading left like "
    "limit localtime localtimestamp natural not notnull null offset on only or order outer overlaps placing primary "
    "references returning right select session_user similar some symmetric system_user table tablesample then to "
    "trailing true union unique user using variadic verbose when where window with";

/// Dollar quotes keep the command readable inside the shell's single quotes. `text` has no dollar sign.
std::string literal(std::string_view text) { return fmt::format("$${}$$", text); }

const std::string& id_prefix(const Proposal& proposal, std::size_t table) {
  return std::ranges::find(proposal.people, table, &PersonTable::table)->id_prefix;
}

/// True if the foreign key holds the person's id, and the database guarantees that the person exists. A citext key may
/// hold "Alice" for "alice", which would become a second subject.
bool holds_id(const Source& source, const ForeignKey& key) {
  const SourceTable& target = source.tables[key.target];
  return key.validated && key.target_columns == target.primary_key &&
         std::ranges::none_of(key.target_columns, [&](std::size_t at) { return target.columns[at].is_inexact; });
}

class QueryBuilder {
 public:
  QueryBuilder(const Source& source, const Proposal& proposal, std::size_t table)
      : source_(source), proposal_(proposal), root_{table, "t"} {}

  void add_subject(const Path& path) {
    outputs_.push_back(person(path, "JOIN") + " AS subject");
    const SourceTable& table = source_.tables[path.size() > 1 ? path[path.size() - 2].target : root_.table];
    if (path.empty() || !holds_id(source_, path.back()) || table.all_required(path.back().columns)) return;
    for (const std::size_t at : path.back().columns) filters_.push_back(column(last_, at) + " IS NOT NULL");
  }

  void add_key(const ProposedKey& key) { add_output(key_value(key), key.name); }
  void add_field(const ProposedField& field) { add_output(field_value(field), field.name); }

  MirrorQuery for_mirror(const ProposedCollection& collection) {
    const Path& path = collection.rows.path;
    MirrorQuery out;
    out.table = sql_name(source_.tables[root_.table]);
    checks_people_ = true;
    if (collection.rows.is_pointed_at && path.size() == 1 && !collection.key) {
      // Several people can share an address, and the mirror needs one row for each record.
      const ForeignKey reverse{path.front().target_columns, root_.table, path.front().columns};
      root_.table = path.front().target;
      out.table = sql_name(source_.tables[root_.table]);
      out.subject = person({}, "");
      root_ = join(root_, reverse, "");
    } else {
      out.subject = path.empty() ? composite(root_, source_.tables[root_.table].primary_key) : person(path, "");
    }
    if (collection.key) out.key = key_value(*collection.key);
    for (const ProposedField& field : collection.fields) out.fields.push_back(field_value(field));
    out.joins = joined_;
    return out;
  }

  std::string condition(const Path& path) {
    checks_people_ = true;
    std::string out = unprefixed_id(path, "") + " = $1";
    for (auto each = joined_.rbegin(); each != joined_.rend(); ++each)
      out = fmt::format("EXISTS (SELECT FROM {} {} WHERE {} AND {})", each->table, each->alias, each->on, out);
    return out;
  }

  std::string environment() const {
    return fmt::format("{}{}", prints_times_ ? "PGTZ=UTC PGDATESTYLE=ISO " : "",
                       prints_others_ ? "PGOPTIONS='-c IntervalStyle=iso_8601 -c bytea_output=hex' " : "");
  }

  std::string text() const {
    return fmt::format("SELECT {} FROM {} t{}{}{}", fmt::join(outputs_, ", "), sql_name(source_.tables[root_.table]),
                       joins_, filters_.empty() ? "" : " WHERE ", fmt::join(filters_, " AND "));
  }

 private:
  struct Alias {
    std::size_t table;
    std::string name;
  };

  std::string column(const Alias& alias, std::size_t at) const {
    return alias.name + "." + sql_identifier(source_.tables[alias.table].columns[at].name);
  }

  std::string key_value(const ProposedKey& key) {
    const std::string value = key.columns.empty() ? whole_row() : composite(root_, key.columns);
    return key.is_hashed ? fmt::format("md5({}{})::uuid", value, key.columns.size() > 1 ? "" : "::text") : value;
  }

  std::string field_value(const ProposedField& field) {
    return field.is_reference() ? person(field.person, "LEFT JOIN") : column(root_, field.column);
  }

  void add_output(const std::string& value, const std::string& name) {
    const std::string own = sql_identifier(name);
    outputs_.push_back(value == "t." + own ? value : fmt::format("{} AS {}", value, own));
  }

  void note_printed(const SourceColumn& column) {
    const auto has = [&column](std::string_view part) { return column.sql_type.find(part) != std::string::npos; };
    prints_times_ = prints_times_ || has("date") || has("timestamp") || has("tsrange") || has("tstz");
    prints_others_ = prints_others_ || has("interval") || has("bytea");
  }

  /// Without the columns that are left out, so that the hash says nothing about them.
  std::string whole_row() {
    std::vector<std::string> values;
    const SourceTable& table = source_.tables[root_.table];
    for (std::size_t at = 0; at < table.columns.size(); ++at) {
      if (!table.columns[at].unusable.empty()) continue;
      values.push_back(column(root_, at));
      note_printed(table.columns[at]);
    }
    return fmt::format("ROW({})", fmt::join(values, ", "));
  }

  /// The columns with colons between them, or NULL if one is. Text is escaped, so that different rows stay different.
  std::string composite(const Alias& alias, const Columns& columns) {
    std::vector<std::string> parts;
    for (const std::size_t at : columns) {
      const std::string value = column(alias, at);
      note_printed(source_.tables[alias.table].columns[at]);
      const bool needs_escape = source_.tables[alias.table].columns[at].sql_type == "text" && at != columns.back();
      parts.push_back(needs_escape         ? fmt::format("replace(replace({}, $$%$$, $$%25$$), $$:$$, $$%3A$$)", value)
                      : columns.size() > 1 ? value + "::text"
                                           : value);
    }
    return fmt::format("{}", fmt::join(parts, " || $$:$$ || "));
  }

  Alias join(const Alias& from, const ForeignKey& key, std::string_view kind) {
    Alias to{key.target, fmt::format("t{}", ++aliases_)};
    std::vector<std::string> conditions;
    for (std::size_t i = 0; i < key.columns.size(); ++i) {
      // --owner may name a column of another type.
      const bool differs = !key.declared && source_.tables[to.table].columns[key.target_columns[i]].sql_type !=
                                                source_.tables[from.table].columns[key.columns[i]].sql_type;
      conditions.push_back(fmt::format("{0}{2} = {1}{2}", column(to, key.target_columns[i]),
                                       column(from, key.columns[i]), differs ? "::text" : ""));
    }
    joined_.push_back(
        {to.name, sql_name(source_.tables[key.target]), fmt::format("{}", fmt::join(conditions, " AND "))});
    joins_ += fmt::format(" {} {} {} ON {}", kind, joined_.back().table, to.name, joined_.back().on);
    return to;
  }

  /// The mirror leaves out the rows of unknown people itself, so it needs no guarantee from the database.
  bool can_skip(const Alias& from, ForeignKey key) const {
    const auto has_same_type = [&](std::size_t own, std::size_t target) {
      return source_.tables[from.table].columns[own].sql_type == source_.tables[key.target].columns[target].sql_type;
    };
    key.validated =
        key.validated || (checks_people_ && std::ranges::equal(key.columns, key.target_columns, has_same_type));
    return holds_id(source_, key);
  }

  std::string unprefixed_id(const Path& path, std::string_view join_kind) {
    last_ = root_;
    for (const ForeignKey& key : path) {
      if (&key == &path.back() && can_skip(last_, key)) return composite(last_, key.columns);
      last_ = join(last_, key, join_kind);
    }
    return composite(last_, source_.tables[last_.table].primary_key);
  }

  /// The subject id of the person at the end of `path`.
  std::string person(const Path& path, std::string_view join_kind) {
    const std::size_t people = path.empty() ? root_.table : path.back().target;
    const std::string id = unprefixed_id(path, join_kind);
    const std::string& prefix = id_prefix(proposal_, people);
    return prefix.empty() ? id : fmt::format("{} || {}", literal(prefix), id);
  }

  const Source& source_;
  const Proposal& proposal_;
  Alias root_;
  Alias last_{};  ///< where person() found the id
  unsigned aliases_ = 0;
  std::vector<std::string> outputs_, filters_;
  std::string joins_;
  std::vector<MirrorQuery::Join> joined_;
  bool checks_people_ = false;
  bool prints_times_ = false, prints_others_ = false;
};

QueryBuilder build_query(const Source& source, const Proposal& proposal, const ProposedCollection& collection,
                         std::span<const ProposedField> fields) {
  QueryBuilder query(source, proposal, collection.rows.table);
  query.add_subject(collection.rows.path);
  if (collection.key) query.add_key(*collection.key);
  for (const ProposedField& field : fields) query.add_field(field);
  return query;
}

}  // namespace

std::string sql_identifier(std::string_view name) {
  const bool is_plain = !name.empty() && name.front() > '9' &&
                        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string_view::npos;
  return is_plain && !is_listed(name, kReservedWords) ? std::string(name) : postgres::quote_identifier(name);
}

MirrorQuery mirror_query(const Source& source, const Proposal& proposal, const ProposedCollection& collection) {
  return QueryBuilder(source, proposal, collection.rows.table).for_mirror(collection);
}

std::string person_condition(const Source& source, const Proposal& proposal, std::size_t table, const Path& path) {
  return QueryBuilder(source, proposal, table).condition(path);
}

std::string sql_name(const SourceTable& table) {
  return sql_identifier(table.schema) + "." + sql_identifier(table.name);
}

bool is_plain_table(const Source& source, const Proposal& proposal, const ProposedCollection& collection,
                    std::span<const ProposedField> fields) {
  const SourceTable& table = source.tables[collection.rows.table];
  const auto is_id = [&](const Path& path) {
    return path.size() == 1 && path.front().columns.size() == 1 && holds_id(source, path.front()) &&
           id_prefix(proposal, path.front().target).empty();
  };
  const Path& owner = collection.rows.path;
  const bool has_subject = owner.empty()
                               ? table.primary_key.size() == 1 && id_prefix(proposal, collection.rows.table).empty()
                               : is_id(owner) && table.all_required(owner.front().columns);
  const bool has_key = !collection.key || (collection.key->columns.size() == 1 && !collection.key->is_hashed);
  // --map splits its value at commas.
  const auto has_comma = [](const SourceColumn& column) { return column.name.find(',') != std::string::npos; };
  return has_subject && has_key && std::ranges::none_of(table.columns, has_comma) &&
         std::ranges::all_of(fields,
                             [&](const ProposedField& field) { return !field.is_reference() || is_id(field.person); });
}

std::string import_query(const Source& source, const Proposal& proposal, const ProposedCollection& collection,
                         std::span<const ProposedField> fields) {
  return build_query(source, proposal, collection, fields).text();
}

std::string query_environment(const Source& source, const Proposal& proposal, const ProposedCollection& collection,
                              std::span<const ProposedField> fields) {
  return build_query(source, proposal, collection, fields).environment();
}

}  // namespace holdfast::importer::draft
