#include "mirror/erasure/live_rows.h"

#include <fmt/format.h>

#include <algorithm>

#include "mirror/source/file_list.h"
#include "mirror/source/row_source.h"

namespace holdfast::mirror {
namespace {

/// A row that the app moves from one table to another must not escape both reads.
Result<void> in_snapshot(Connection& database, const std::function<Result<void>()>& read) {
  if (database.is_in_transaction()) return read();
  HF_CHECK(database.begin_snapshot());
  Result<void> outcome = read();
  HF_CHECK(database.query("ROLLBACK"));
  return outcome;
}

/// The number of rows for each person and each combination of `columns`: the person's position, the count, the columns.
Result<std::vector<Row>> group_by_person(const LiveRows& live, const CollectionMapping& mapped,
                                         const std::string& id_sql, const std::string& prefix,
                                         std::span<const std::string> subjects,
                                         const std::vector<std::string>& columns) {
  HF_TRY(const std::string from, from_sql(live.catalogue, mapped));
  Row ids;
  for (const std::string& subject : subjects)
    ids.push_back(subject.starts_with(prefix) ? std::optional(subject.substr(prefix.size())) : std::nullopt);
  return engine_of(live.database).group_by_id(live.database, from, enclosed(id_sql), ids, columns);
}

const agreement::Collection* collection_of(const LiveRows& live, const CollectionMapping& mapped) {
  const auto index = live.plan ? live.plan->find_collection(mapped.name) : std::nullopt;
  return index ? &live.plan->collections[*index] : nullptr;
}

FieldExpressions fields_of(const LiveRows& live, const CollectionMapping& mapped) {
  const agreement::Collection* const collection = collection_of(live, mapped);
  return collection ? fields_sql(live.mapping, live.catalogue, mapped, *collection) : FieldExpressions();
}

/// True for a row that another collection mirrors as the same person's, as when keys divide a table.
Result<std::string> is_mapped_elsewhere_sql(const LiveRows& live, const CollectionMapping& mapped) {
  HF_TRY(const std::string from, from_sql(live.catalogue, mapped));
  std::string out = "false";
  for (const CollectionMapping& other : live.mapping.collections) {
    if (&other == &mapped || other.is_people || other.subject != mapped.subject || other.table != mapped.table)
      continue;
    if (from_sql(live.catalogue, other).value_or("") == from) out += " OR " + enclosed(other.where);
  }
  return enclosed(out) + " IS TRUE";
}

Result<void> count_rows(const LiveRows& live, const CollectionMapping& mapped, const std::vector<std::string>& subjects,
                        std::vector<RowsOfPerson>& out) {
  using Account = RowsOfPerson::Account;
  if (!mapped.is_people && is_under_hold(live.plan, mapped)) return {};
  HF_TRY(const std::string is_elsewhere, is_mapped_elsewhere_sql(live, mapped));
  HF_TRY(const auto groups, group_by_person(live, mapped, mapped.subject, mapped.id_prefix, subjects,
                                            {enclosed(mapped.anonymised_when) + " IS TRUE", is_kept_sql(mapped),
                                             enclosed(mapped.where) + " IS TRUE", is_elsewhere}));
  for (const Row& group : groups) {
    RowsOfPerson& person = out.at(static_cast<std::size_t>(to_number(group[0])));
    const bool is_filtered = !mapped.is_people && !is_true(group[4]);
    if (is_filtered && is_true(group[5])) continue;
    if (mapped.after_erasure == AfterErasure::kept) {
      if (!is_true(group[2])) person.kept[live.catalogue.at(mapped.table).name] += to_number(group[1]);
      continue;
    }
    if (!is_true(group[2]) && is_filtered) person.filtered_table = mapped.table;
    if (!is_true(group[2]) && !is_filtered) person.counts[mapped.table] += to_number(group[1]);
    const Account account = !is_true(group[3])  ? Account::deleted
                            : is_true(group[4]) ? Account::live
                                                : Account::filtered;
    if (!mapped.is_people || account <= person.account) continue;
    person.account = account;
    person.people = &mapped;
  }
  return {};
}

/// An expression need not work on the rows that the mapping leaves out. A plain column keeps its index.
std::string guarded(const CollectionMapping& mapped, const std::string& sql) {
  if (sql.find_first_of("(: ") == std::string::npos) return sql;
  return fmt::format("CASE WHEN {} AND {} THEN {} END", enclosed(mapped.where), is_kept_sql(mapped), enclosed(sql));
}

Result<void> count_references(const LiveRows& live, const CollectionMapping& mapped,
                              const std::vector<std::string>& subjects, std::vector<RowsOfPerson>& out) {
  for (const auto& [field, sql] : fields_of(live, mapped)) {
    if (!field->is_reference() || field->on_erasure == agreement::OnErasure::keep) continue;
    HF_TRY(const auto groups,
           group_by_person(live, mapped, guarded(mapped, sql), "", subjects, {is_attributed_sql(mapped)}));
    for (const Row& group : groups) {
      RowsOfPerson& person = out.at(static_cast<std::size_t>(to_number(group[0])));
      if (!is_true(group[2])) continue;
      // No erasure may remove another person's own row.
      if (field->on_erasure == agreement::OnErasure::remove && !mapped.is_people) {
        person.counts[mapped.table] += to_number(group[1]);
      } else {
        person.references.push_back({live.catalogue.at(mapped.table).name, field->name, to_number(group[1])});
      }
    }
  }
  return {};
}

Result<std::vector<std::string>> own_texts(const LiveRows& live, const CollectionMapping& mapped,
                                           const std::string& subject, const std::string& sql) {
  HF_TRY(const auto groups, group_by_person(live, mapped, mapped.subject, mapped.id_prefix, {&subject, 1}, {sql}));
  std::vector<std::string> out;
  for (const Row& group : groups) {
    if (const auto& text = group[2]) out.push_back(*text);
  }
  return out;
}

/// The "p.user_id" of a joined table says nothing about the table's own "user_id".
std::string without_columns_of(std::string sql, const std::string& alias) {
  const auto is_in_name = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '"' || c == '`';
  };
  for (std::size_t at = sql.find(alias + "."); at != std::string::npos; at = sql.find(alias + ".", at + 1)) {
    if (at > 0 && is_in_name(sql[at - 1])) continue;
    for (std::size_t i = at + alias.size() + 1; i < sql.size() && is_in_name(sql[i]); ++i) sql[i] = ' ';
  }
  return sql;
}

/// The SQL whose columns need no search for ids. A join gives NULL once the person's row is gone, although their id
/// stays in `t`. It therefore counts only if it leads to the subject, whose orphans are counted, or to a reference that
/// may stay.
std::string followed_links_sql(const LiveRows& live, const CollectionMapping& mapped) {
  std::string out = mapped.subject, references;
  for (const auto& [field, sql] : fields_of(live, mapped)) {
    if (field->is_reference()) (field->on_erasure == agreement::OnErasure::keep ? out : references) += " " + sql;
  }
  for (auto join = mapped.joins.rbegin(); join != mapped.joins.rend(); ++join) {
    if (has_word(out, join->alias)) out += " " + join->on;
  }
  out += references;
  for (const Join& join : mapped.joins) out = without_columns_of(std::move(out), join.alias);
  return out;
}

/// True if the join's condition only equates this column of `t` with the primary key of `joined`.
bool joins_on_key(const Join& join, const Column& column, const Table& joined) {
  if (joined.key.size() != 1) return false;
  std::string on = join.on;
  std::erase_if(on, [](char c) { return c == ' ' || c == '"' || c == '`'; });
  const std::string own = "t." + column.name, key = join.alias + "." + joined.key.front().name;
  return on == own + "=" + key || on == key + "=" + own;
}

/// Another row may spell the same place differently.
std::vector<std::string> spellings_of(const std::set<std::string>& paths, bool is_prefix) {
  std::vector<std::string> out;
  for (const std::string& path : paths) {
    for (const char* const start : {"", "/", "./"}) {
      out.push_back(start + path);
      if (is_prefix) out.push_back(start + path + "/");
    }
  }
  return out;
}

std::string plain_spelling(std::string_view path) {
  if (path.starts_with("./") || path.starts_with('/')) path.remove_prefix(path.find('/') + 1);
  if (path.ends_with('/')) path.remove_suffix(1);
  return std::string(path);
}

/// A placeholder can be named by millions of rows, so two of their owners stand for all. The rows that an erasure must
/// remove are grouped apart under `leaver`, because they count against everybody but that person.
constexpr std::string_view kClaimsOnPaths =
    "SELECT path, leaver, max(CASE WHEN may_stay THEN 1 ELSE 0 END), min(owner), max(owner) FROM {} GROUP BY 1, 2";
constexpr std::string_view kClaimingRows = R"(
  (SELECT path, owner, may_stay, CASE WHEN may_stay IS NOT TRUE AND {} THEN owner END AS leaver
   FROM (SELECT {} AS path, {} || {} AS owner, {} AS may_stay FROM {} WHERE {}) r) c)";

/// The database cannot look into a list, so this reads them all. It returns the columns of kClaimsOnPaths.
Result<std::vector<Row>> read_claims_of_lists(Connection& database, const FileMapping& file, const std::string& from,
                                              const Parameters& parameters, const std::set<std::string>& paths) {
  std::map<Row, Row> found;
  const std::string sql = "SELECT path, leaver, may_stay IS TRUE, owner FROM " + from;
  HF_CHECK(database.stream(sql, parameters, [&](std::span<Cell> cells) {
    for (const std::string& path : paths_claimed_by(file, cells[0].text, paths)) {
      const Row group{path, std::string(cells[1].text)};
      Row& row = found.try_emplace(group, Row{group[0], group[1], {}, {}, {}}).first->second;
      if (is_true(cells[2].text)) row[2] = "1";
      if (cells[3].is_null) continue;
      const std::string owner(cells[3].text);
      row[3] = std::min(row[3].value_or(owner), owner);
      row[4] = std::max(row[4].value_or(owner), owner);
    }
    return Result<void>();
  }));
  std::vector<Row> out;
  out.reserve(found.size());
  for (auto& [group, row] : found) out.push_back(std::move(row));
  return out;
}

/// By location, and then by the person for whom the claim does not count. An empty id stands for nobody.
using ClaimsByLeaver = std::map<std::string, std::map<std::string, Claim>>;
struct SharedClaims {
  ClaimsByLeaver paths, prefixes;
};

Result<void> read_claims(const LiveRows& live, const std::string& store, const std::set<std::string>& paths,
                         const std::vector<std::string>& subjects, SharedClaims& out) {
  const auto& [database, mapping, catalogue, plan] = live;
  std::set<std::string> folders;
  for (const std::string& path : paths) std::ranges::move(folders_of(path), std::inserter(folders, folders.end()));
  std::vector<std::string> owners;
  std::vector<Claim*> claims_of_owners;
  for (const CollectionMapping& mapped : mapping.collections) {
    for (const FileMapping& file : mapped.files) {
      if (file.store != store) continue;
      HF_TRY(const std::string from, from_sql(catalogue, mapped));
      // An anonymised account must not keep its picture, but an anonymised order may keep its invoice.
      const std::string may_stay = is_under_hold(plan, mapped) || mapped.after_erasure != AfterErasure::removed ? "true"
                                   : mapped.is_people ? "false"
                                                      : "NOT " + is_attributed_sql(mapped);
      const std::string path = text_sql(mapped, file.sql);
      Selection named{path + " IS NOT NULL", {}};
      if (!file.is_list())
        named = select_among(mapped.engine, {{path, spellings_of(file.is_prefix ? folders : paths, file.is_prefix)}});
      const std::string prefix = text_sql(mapped, add_parameter(named.parameters, mapped.id_prefix));
      const ValueList leavers{"owner", subjects};
      const std::string claiming =
          fmt::format(kClaimingRows, engine_of(database).is_among_sql({&leavers, 1}, named.parameters), path, prefix,
                      text_sql(mapped, mapped.subject), may_stay, from, named.where);
      auto found = file.is_list() ? read_claims_of_lists(database, file, claiming, named.parameters, paths)
                                  : database.query(fmt::format(kClaimsOnPaths, claiming), named.parameters);
      // Skipping the rows on which it fails could remove a file that one of them needs.
      if (is_bad_value(found)) {
        found.error().what = fmt::format(
            "{}: the expression of its files in {} fails on a row. It must work on all rows, "
            "also outside 'where'; give NULL for the others, with CASE",
            mapped.name, store);
      }
      HF_TRY(const auto rows, std::move(found));
      for (const Row& row : rows) {
        Claim& claim =
            (file.is_prefix ? out.prefixes : out.paths)[plain_spelling(row[0].value_or(""))][row[1].value_or("")];
        claim = std::max(claim, is_true(row[2]) ? Claim::needed : Claim::of_nobody);
        for (const auto& owner : {row[3], row[4]}) {
          if (!owner) continue;
          owners.push_back(*owner);
          claims_of_owners.push_back(&claim);
        }
      }
    }
  }
  HF_TRY(const auto people, live.rows_of(owners, true));
  for (std::size_t i = 0; i < people.size(); ++i) {
    if (!people[i].is_deleted()) *claims_of_owners[i] = Claim::needed;
  }
  return {};
}

void copy_claim(const ClaimsByLeaver& all, const std::string& location, const std::string& subject,
                std::map<std::string, Claim>& out) {
  const auto found = all.find(location);
  if (found == all.end()) return;
  for (const auto& [leaver, claim] : found->second) {
    if (leaver != subject) out[location] = std::max(out[location], claim);
  }
}

Result<std::vector<std::vector<KnownFile>>> read_files(const LiveRows& live, std::span<const std::string> subjects) {
  std::vector<std::vector<KnownFile>> out(subjects.size());
  for (const CollectionMapping& mapped : live.mapping.collections) {
    for (const FileMapping& file : mapped.files) {
      HF_TRY(const auto groups,
             group_by_person(live, mapped, mapped.subject, mapped.id_prefix, subjects, {location_sql(mapped, file)}));
      for (const Row& group : groups) {
        const auto& value = group[2];
        if (!value) continue;
        for (std::string& path : locations_in(file, *value))
          out.at(static_cast<std::size_t>(to_number(group[0])))
              .push_back(known_file(live.plan, mapped, file, std::move(path)));
      }
    }
  }
  return out;
}

}  // namespace

Result<std::vector<RowsOfPerson>> LiveRows::rows_of(const std::vector<std::string>& subjects, bool only_people) const {
  std::vector<RowsOfPerson> out(subjects.size());
  if (subjects.empty()) return out;
  const auto count_all = [&]() -> Result<void> {
    for (const CollectionMapping& mapped : only_people ? mapping.people() : std::span(mapping.collections)) {
      Result<void> counted = count_rows(*this, mapped, subjects, out);
      if (counted && !only_people) counted = count_references(*this, mapped, subjects, out);
      if (!counted) counted.error().what.insert(0, mapped.name + ": ");
      HF_CHECK(std::move(counted));
    }
    return {};
  };
  HF_CHECK(in_snapshot(database, count_all));
  return out;
}

Result<std::vector<RowIds>> LiveRows::joined_rows_of(const std::string& subject) const {
  std::vector<RowIds> out;
  for (const CollectionMapping& mapped : mapping.collections) {
    if (mapped.joins.empty() || mapped.key.empty()) continue;
    HF_TRY(const auto keys, own_texts(*this, mapped, subject, text_sql(mapped, mapped.key)));
    out.push_back({&mapped, true, {}});
    for (const std::string& key : keys) append_to_row_id(out.back().ids.emplace_back(), false, key);
  }
  return out;
}

Result<std::vector<RowIds>> LiveRows::row_ids_of(const std::string& subject) const {
  std::vector<RowIds> out;
  for (const CollectionMapping& mapped : mapping.collections) {
    std::vector<std::string> columns;
    for (const Column& column : catalogue.at(mapped.table).key) columns.push_back("t." + quote_identifier(column.name));
    if (mapped.is_people || (columns.empty() && mapped.key.empty())) continue;
    out.push_back({&mapped, columns.empty(), {}});
    if (columns.empty()) columns = {enclosed(mapped.subject), text_sql(mapped, mapped.key)};
    HF_TRY(const auto groups, group_by_person(*this, mapped, mapped.subject, "", {&subject, 1}, columns));
    for (const Row& group : groups) {
      std::string& id = out.back().ids.emplace_back();
      for (std::size_t i = 2; i < group.size(); ++i) append_to_row_id(id, i == 2, group[i].value_or(""));
    }
  }
  return out;
}

std::vector<RowIds> in_parts(std::span<const RowIds> all) {
  std::vector<RowIds> out;
  for (const RowIds& rows : all) {
    std::size_t bytes = kListBytesMax;
    for (const std::string& id : rows.ids) {
      if (bytes >= kListBytesMax) {
        out.push_back({rows.mapped, rows.is_polled, {}});
        bytes = 0;
      }
      bytes += out.back().ids.emplace_back(id).size() + 8;
    }
  }
  return out;
}

Result<void> LiveRows::add_orphans(const RowIds& rows, RowsOfPerson& out) const {
  const CollectionMapping& mapped = *rows.mapped;
  if (mapped.after_erasure == AfterErasure::kept) return {};
  if (rows.ids.empty() || is_under_hold(plan, mapped) || (rows.is_polled && mapped.key.empty())) return {};
  HF_TRY(const std::string from, from_sql(catalogue, mapped));
  std::vector<std::string> keys;
  std::vector<Cell> cells;
  for (std::string id : rows.ids) {
    if (rows.is_polled && split_copy_line(id, cells) && cells.size() > 1) keys.emplace_back(cells[1].text);
  }
  const Selection selection = [&] {
    if (rows.is_polled) return select_among(mapped.engine, {{text_sql(mapped, mapped.key), keys}});
    return select_by_key(catalogue.at(mapped.table), "t", rows.ids);
  }();
  HF_TRY(const auto count, database.query(fmt::format("SELECT count(*) FROM {} WHERE {} AND {}", from, selection.where,
                                                      is_orphan_sql(catalogue, mapped)),
                                          selection.parameters));
  if (const std::int64_t orphans = to_number(count.at(0)[0])) out.counts[mapped.table] += orphans;
  return {};
}

Result<std::vector<KnownFile>> LiveRows::files_of(const std::string& subject) const {
  return std::move(files_of_each({&subject, 1}).front());
}

std::vector<Result<std::vector<KnownFile>>> LiveRows::files_of_each(std::span<const std::string> subjects) const {
  std::vector<Result<std::vector<KnownFile>>> out;
  if (subjects.empty()) return out;
  if (auto files = read_files(*this, subjects)) {
    std::ranges::move(*files, std::back_inserter(out));
  } else if (is_bad_value(files) && subjects.size() > 1) {
    out = files_of_each(subjects.first(subjects.size() / 2));
    std::ranges::move(files_of_each(subjects.subspan(subjects.size() / 2)), std::back_inserter(out));
  } else {
    out.resize(subjects.size(), std::unexpected(files.error()));
  }
  return out;
}

Result<Identifiers> LiveRows::identifiers_of(const std::string& subject) const {
  std::set<std::string> values, user_names, names;
  std::vector<std::pair<std::string, std::string>> intermediates;
  for (const CollectionMapping& mapped : mapping.collections) {
    if (!collection_of(*this, mapped)) continue;
    const FieldExpressions fields = fields_of(*this, mapped);
    for (const std::string& sql : distinctive_sql(mapped, fields)) {
      HF_TRY(const auto texts, own_texts(*this, mapped, subject, sql));
      std::ranges::copy_if(texts, std::inserter(values, values.end()), is_distinctive);
    }
    for (const auto& [sql, is_user_name] : names_sql(mapped, fields)) {
      HF_TRY(const auto texts, own_texts(*this, mapped, subject, sql));
      (is_user_name ? user_names : names).insert(texts.begin(), texts.end());
    }
    if (const Table& table = catalogue.at(mapped.table); is_intermediate(mapped, table)) {
      HF_TRY(const auto ids,
             own_texts(*this, mapped, subject, text_sql(mapped, "t." + quote_identifier(table.key.front().name))));
      for (const std::string& id : ids) intermediates.emplace_back(table.name, id);
    }
  }
  return Identifiers{{values.begin(), values.end()},
                     {user_names.begin(), user_names.end()},
                     {names.begin(), names.end()},
                     intermediates};
}

SearchScope LiveRows::search_scope() const {
  SearchScope out;
  for (const CollectionMapping& mapped : mapping.collections) {
    const Table& table = catalogue.at(mapped.table);
    if (mapped.is_people) out.people_tables[table.name] = table.is_view;
    out.mapped_tables.insert(table.name);
    const std::string links = followed_links_sql(*this, mapped);
    for (const Column& column : table.columns) {
      if (has_word(links, column.name)) out.followed_links.emplace(table.name, column.name);
      for (const Join& join : mapped.joins) {
        const Table& joined = catalogue.at(join.table);
        if (joins_on_key(join, column, joined)) out.joined_tables[{table.name, column.name}] = joined.name;
      }
    }
  }
  return out;
}

bool LiveRows::has_user_names(const CollectionMapping& people) const {
  return std::ranges::any_of(names_sql(people, fields_of(*this, people)), &NameSql::is_user_name);
}

Result<std::vector<Claims>> LiveRows::claims_on(const std::string& store, std::span<const PathsOfPerson> people) const {
  std::set<std::string> paths;
  std::vector<std::string> subjects;
  for (const PathsOfPerson& person : people) {
    paths.insert(person.paths.begin(), person.paths.end());
    subjects.push_back(person.subject);
  }
  SharedClaims shared;
  HF_CHECK(in_snapshot(database, [&] { return read_claims(*this, store, paths, subjects, shared); }));
  std::vector<Claims> out;
  for (const auto& [subject, own] : people) {
    Claims& claims = out.emplace_back();
    for (const std::string& path : own) {
      copy_claim(shared.paths, plain_spelling(path), subject, claims.paths);
      for (const std::string& folder : folders_of(path)) copy_claim(shared.prefixes, folder, subject, claims.prefixes);
    }
  }
  return out;
}

}  // namespace holdfast::mirror
