#include "importer/draft/import_query.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "importer/draft/revisions.h"
#include "importer/draft/sql_text.h"
#include "importer/draft/words.h"

namespace holdfast::importer::draft {
namespace {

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

  /// Call it before any other member.
  void select_rows_of(const ProposedCollection& collection) {
    if (!collection.where.empty()) filters_.push_back("(" + collection.where + ")");
    const SourceTable& table = source_.tables[root_.table];
    if (!collection.has_revisions || !table.revisions) return;
    first_join_ = is_revision_sql(table, *table.revisions);
    // The person's own revisions are in the table's main collection already. But the mirror takes a row for an orphan
    // only if the join's columns have values, so an optional author must stay out of the join.
    const std::size_t author = collection.rows.path[1].columns.back();
    if (table.columns[author].required)
      first_join_ += fmt::format(" AND {} <> {}", sql_column(table, author), sql_column(table, author, "t1"));
  }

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
    select_rows_of(collection);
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
    std::string out = id_condition(path);
    for (auto each = joined_.rbegin(); each != joined_.rend(); ++each) {
      out = fmt::format("EXISTS (SELECT {}FROM {} {} WHERE {} AND {})", source_.is_mysql() ? "1 " : "", each->table,
                        each->alias, each->on, out);
    }
    return out;
  }

  /// MySQL refuses a subquery on the table that a statement changes (its error 1093), but accepts a join.
  PersonRows rows(const Path& path) {
    std::string where = source_.is_mysql() ? id_condition(path) : condition(path);
    return {sql_name(source_.tables[root_.table]) + " t" + (source_.is_mysql() ? joins_ : ""), std::move(where)};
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
    return sql_column(source_.tables[alias.table], at, alias.name);
  }
  std::string column_text(const Alias& alias, std::size_t at) const {
    return sql_column_text(source_.tables[alias.table], at, alias.name);
  }

  /// Dollar quotes keep an import's command readable inside the shell's single quotes. `text` has no dollar sign.
  std::string literal(std::string_view text) const {
    return source_.is_mysql() ? fmt::format("'{}'", text) : fmt::format("$${}$$", text);
  }

  std::string id_condition(const Path& path) {
    checks_people_ = true;
    std::string out = unprefixed_id(path, "JOIN") + " = $1";
    const SourceTable& table = source_.tables[last_.table];
    if (!source_.is_mysql() || id_columns_.size() > 1 || table.columns[id_columns_.front()].sql_type != "bytea")
      return out;
    // Without an index, InnoDB would lock every row of the table.
    return fmt::format("{} = unhex($1) AND {}", column(last_, id_columns_.front()), out);
  }

  std::string key_value(const ProposedKey& key) {
    std::string value = key.columns.empty() ? whole_row() : composite(root_, key.columns);
    if (!key.is_hashed) return value;
    return source_.is_mysql() ? fmt::format("left(sha2({}, 256), 32)", value)
                              : fmt::format("md5({}{})::uuid", value, key.columns.size() > 1 ? "" : "::text");
  }

  std::string field_value(const ProposedField& field) {
    if (field.is_reference()) return person(field.person, "LEFT JOIN");
    // MySQL sends a BIT in bytes or in digits, depending on the query around it.
    const bool is_bit = source_.is_mysql() && source_.tables[root_.table].columns[field.column].sql_type == "bit";
    return sql_value(source_.tables[root_.table], field.column, root_.name) + (is_bit ? " + 0" : "");
  }

  void add_output(const std::string& value, const std::string& name) {
    const std::string own = sql_identifier(Engine::postgres, name);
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
      values.push_back(source_.is_mysql() ? column_text(root_, at) : column(root_, at));
      note_printed(table.columns[at]);
    }
    return fmt::format("{}({})", source_.is_mysql() ? "json_array" : "ROW", fmt::join(values, ", "));
  }

  /// The columns with colons between them, or NULL if one is. Text is escaped, so that different rows stay different.
  std::string composite(const Alias& alias, const Columns& columns) {
    std::vector<std::string> parts;
    for (const std::size_t at : columns) {
      const SourceColumn& own = source_.tables[alias.table].columns[at];
      note_printed(own);
      const bool is_text = own.sql_type == "text";
      // MySQL would give a zero date as null, and cannot concatenate texts of different collations.
      const bool is_cast = source_.is_mysql() ? columns.size() > 1 || !is_listed(own.sql_type, "text integer uuid")
                                              : columns.size() > 1 && !(is_text && at != columns.back());
      const std::string value = is_cast ? column_text(alias, at) : column(alias, at);
      parts.push_back(is_text && at != columns.back()
                          ? fmt::format("replace(replace({}, {}, {}), {}, {})", value, literal("%"), literal("%25"),
                                        literal(":"), literal("%3A"))
                          : value);
    }
    return fmt::format("{}", fmt::join(parts, fmt::format(" || {} || ", literal(":"))));
  }

  Alias join(const Alias& from, const ForeignKey& key, std::string_view kind) {
    Alias to{key.target, fmt::format("t{}", ++aliases_)};
    std::vector<std::string> conditions;
    for (std::size_t i = 0; i < key.columns.size(); ++i) {
      const std::size_t own = key.columns[i], other = key.target_columns[i];
      const SourceColumn &one = source_.tables[from.table].columns[own], &two = source_.tables[to.table].columns[other];
      // --owner may name a column of another type. MySQL would read any text that is no number as 0.
      const bool differs = !key.declared && (one.sql_type != two.sql_type || one.collation != two.collation);
      conditions.push_back(differs ? column_text(to, other) + " = " + column_text(from, own)
                                   : column(to, other) + " = " + column(from, own));
    }
    if (key.kind) conditions.push_back(sql_equals(source_.tables[from.table], *key.kind, from.name));
    if (joined_.empty() && !first_join_.empty()) conditions.push_back(first_join_);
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
    return !key.kind && holds_id(source_, key);
  }

  std::string unprefixed_id(const Path& path, std::string_view join_kind) {
    last_ = root_;
    for (const ForeignKey& key : path) {
      if (&key == &path.back() && can_skip(last_, key)) return composite(last_, id_columns_ = key.columns);
      last_ = join(last_, key, join_kind);
    }
    return composite(last_, id_columns_ = source_.tables[last_.table].primary_key);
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
  Alias last_{};        ///< where person() found the id
  Columns id_columns_;  ///< of `last_`
  unsigned aliases_ = 0;
  std::vector<std::string> outputs_, filters_;
  std::string joins_;
  std::string first_join_;  ///< a further condition of it
  std::vector<MirrorQuery::Join> joined_;
  bool checks_people_ = false;
  bool prints_times_ = false, prints_others_ = false;
};

QueryBuilder build_query(const Source& source, const Proposal& proposal, const ProposedCollection& collection,
                         std::span<const ProposedField> fields) {
  QueryBuilder query(source, proposal, collection.rows.table);
  query.select_rows_of(collection);
  query.add_subject(collection.rows.path);
  if (collection.key) query.add_key(*collection.key);
  for (const ProposedField& field : fields) query.add_field(field);
  return query;
}

}  // namespace

MirrorQuery mirror_query(const Source& source, const Proposal& proposal, const ProposedCollection& collection) {
  return QueryBuilder(source, proposal, collection.rows.table).for_mirror(collection);
}

std::string person_condition(const Source& source, const Proposal& proposal, std::size_t table, const Path& path) {
  return QueryBuilder(source, proposal, table).condition(path);
}

PersonRows person_rows(const Source& source, const Proposal& proposal, std::size_t table, const Path& path) {
  return QueryBuilder(source, proposal, table).rows(path);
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
  return has_subject && has_key && collection.where.empty() && std::ranges::none_of(table.columns, has_comma) &&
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
