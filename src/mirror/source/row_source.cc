#include "mirror/source/row_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <numeric>
#include <ranges>

#include "base/plain.h"
#include "importer/draft/nouns.h"
#include "importer/ingest/rows.h"

namespace holdfast::mirror {
namespace {

/// The import's advice names its options.
Error about_mapping(Error error) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 6> kWords{{
      {"--query", "the mapping"},
      {"--timezone", "'timezone' in the mapping"},
      {" with --only or --map", ""},
      {"--null=NaN,Infinity,-Infinity", "NULLIF in the mapping"},
      {"--null=infinity,-infinity", "NULLIF in the mapping"},
      {", or pass --row-security to import only the rows that this role sees", ""},
  }};
  for (const auto& [option, term] : kWords) {
    if (const std::size_t at = error.what.find(option); at != std::string::npos)
      error.what.replace(at, option.size(), term);
  }
  return error;
}

}  // namespace

std::string take_row_id(std::span<Cell>& cells, std::size_t columns) {
  std::string id;
  for (std::size_t i = 0; i < columns; ++i) append_to_row_id(id, i == 0, cells[i].text);
  cells = cells.subspan(columns);
  return id;
}

void append_to_row_id(std::string& id, bool is_first, std::string_view value) {
  if (!is_first) id += '\t';
  for (const char c : value) {
    if (c == '\\' || c == '\t' || c == '\n') id += '\\';
    id += c == '\t' ? 't' : c == '\n' ? 'n' : c;
  }
}

bool is_intermediate(const CollectionMapping& mapped, const Table& table) {
  return !mapped.is_people && mapped.after_erasure != AfterErasure::handed_over && table.key.size() == 1 &&
         importer::draft::is_identity_noun(importer::draft::table_noun(table.name));
}

std::string display_row_id(std::string id) {
  std::ranges::replace(id, '\t', ',');
  return to_plain(id);
}

Result<const agreement::Collection*> find_collection(const agreement::Plan& plan, const CollectionMapping& mapped) {
  const auto index = plan.find_collection(mapped.name);
  // A parent that moves to another person is removed and created again. The mirror would not notice its lost children.
  if (index && plan.collections[*index].parent) {
    return fail(Code::invalid, "mirror.agreement", mapped.name,
                "a mirrored collection cannot have a 'parent', because the database decides which rows exist; remove "
                "it from the agreement, and use ON DELETE CASCADE");
  }
  if (index && plan.mirrored_by && plan.collections[*index].has_depositor(plan.mirrored_by->party))
    return &plan.collections[*index];
  return fail(Code::invalid, "mirror.agreement", mapped.name,
              "the agreement in force has no such collection with the mirror's party in 'from'; change the agreement, "
              "or remove the collection from the mapping");
}

Result<void> RowSource::find_tables(const Catalogue& catalogue) {
  HF_TRY(from_, from_sql(catalogue, *mapped_));
  for (const std::string& name : mapped_->tables()) {
    const Table& table = *tables_.emplace_back(&catalogue.at(name));
    if (table.is_followed()) continue;
    why_polled_ =
        fmt::format("{} {}: {}", table.engine == Engine::postgres ? "replication does not carry" : "no checksum covers",
                    tables_.size() == 1 ? "the table" : table.name,
                    table.obstacle.empty() ? "it is not published" : table.obstacle);
  }
  return {};
}

bool RowSource::copies(const FileMapping& file) const {
  return std::ranges::any_of(collection_->fields,
                             [&](const auto& field) { return field.is_file() && field.name == file.copy_to; });
}

std::vector<std::string> RowSource::stored_fields() const {
  std::vector<std::string> out = fields_;
  for (const FileMapping& file : mapped_->files) {
    if (copies(file)) out.push_back(file.copy_to);
  }
  return out;
}

Result<void> RowSource::describe(Connection& source, const Mapping& mapping, const FieldExpressions& fields) {
  using importer::postgres::TypeKind;
  std::vector<std::pair<std::string, std::string>> outputs;
  for (const auto& [field, sql] : fields) outputs.emplace_back(fields_.emplace_back(field->name), sql);
  outputs.emplace_back("subject", mapped_->subject);
  if (collection_->key) outputs.emplace_back(*collection_->key, mapped_->key);
  std::string list;
  for (const auto& [name, sql] : outputs) list += (list.empty() ? "" : ", ") + enclosed(sql);
  auto columns = source.describe(fmt::format("SELECT {} FROM {}", list, from_));
  if (!columns) return std::unexpected(about_mapping(std::move(columns).error()));
  if (columns->size() != outputs.size())
    return fail(Code::invalid, "mirror.mapping", "", "each expression must give one value");
  for (std::size_t i = 0; i < outputs.size(); ++i) {
    auto& [name, sql] = outputs[i];
    auto& column = (*columns)[i];
    const bool is_field = i < fields.size();
    if (!is_field && column.kind == TypeKind::bytea && !column.has_casts)
      return fail(Code::invalid, "mirror.mapping", "", "the subject or the key is binary; convert it, as in HEX(t.id)");
    // An expression need not work on the rows that the mapping leaves out.
    if (is_field && sql != "t." + quote_identifier(name))
      sql = fmt::format("CASE WHEN {} AND {} THEN {} END", enclosed(mapped_->where), is_kept_sql(*mapped_),
                        enclosed(sql));
    column.name = name;
    column.sql = enclosed(sql);
    column.printed_sql = is_field ? engine().printed_sql(column) : column.sql;
  }
  has_integer_subject_ = (*columns)[fields.size()].kind == TypeKind::integer;
  importer::MappingOptions options;
  options.writing.zone = mapping.zone;
  auto converter = importer::postgres::RowConverter::create(*collection_, *columns, options);
  if (!converter) return std::unexpected(about_mapping(std::move(converter).error()));
  converter_ = *std::move(converter);
  return {};
}

Result<RowSource> RowSource::create(Connection& source, const Catalogue& catalogue, const Mapping& mapping,
                                    const CollectionMapping& mapped, const agreement::Collection& collection) {
  RowSource out;
  out.mapped_ = &mapped;
  out.collection_ = &collection;
  out.timezone_ = mapping.timezone;
  HF_CHECK(out.find_tables(catalogue));
  if (mapped.key.empty() == collection.key.has_value())
    return fail(Code::invalid, "mirror.mapping", "",
                "the mapping needs a 'key' exactly if the agreement's collection has one");
  const FieldExpressions fields = fields_sql(mapping, catalogue, mapped, collection);
  out.distinctive_ = distinctive_sql(mapped, fields);
  out.names_ = names_sql(mapped, fields);
  HF_CHECK(out.describe(source, mapping, fields));

  std::string flags = fmt::format("{} IS TRUE, {}, {} IS TRUE", enclosed(mapped.where), is_kept_sql(mapped),
                                  enclosed(mapped.anonymised_when));
  for (const FileMapping& file : mapped.files) flags += ", " + location_sql(mapped, file);
  for (const FileMapping& file : mapped.files) flags += ", " + enclosed(file.name_sql);
  std::string all_sql = fmt::format("{} {} {} {}", mapped.subject, mapped.key, out.from_, flags);
  for (const auto& [field, sql] : fields) all_sql += " " + sql;
  if (has_word(all_sql, "select"))
    out.why_polled_ = fmt::format("{} cannot follow a subquery; use 'joins'",
                                  mapped.engine == Engine::postgres ? "replication" : "a checksum");
  for (const char* const clock :
       {"now(", "age(", "current_date", "current_timestamp", "localtimestamp", "clock_timestamp", "statement_timestamp",
        "transaction_timestamp", "curdate(", "sysdate(", "utc_date", "utc_timestamp", "unix_timestamp()"}) {
    if (has_word(all_sql, clock)) out.why_polled_ = "an expression depends on the time";
  }
  out.write_queries(flags);
  // Only running it checks the privileges.
  HF_CHECK(out.read(source, {"false"}, {}));
  HF_CHECK(out.engine().check_conditions(source, catalogue, mapped));
  return out;
}

void RowSource::write_queries(const std::string& flags) {
  identity_ = is_polled() ? "polled" : key_sql(0);
  std::string head = "SELECT " + flags;
  for (std::size_t i = 0; i < tables_.size() && !is_polled(); ++i) head += ", " + key_sql(i);
  std::vector<std::string> cells = converter_.expressions();
  const auto select = [&] { return fmt::format("{}, {} FROM {} WHERE ", head, fmt::join(cells, ", "), from_); };
  for (auto name = names_.rbegin(); name != names_.rend(); ++name) cells.insert(cells.begin(), name->sql);
  cells.insert(cells.begin(), distinctive_.begin(), distinctive_.end());
  select_ = select();
  const auto subject = std::fill_n(cells.begin(), distinctive_.size() + names_.size(), "NULL");
  std::fill(subject + 1, cells.end() - (collection_->key ? 1 : 0), "NULL");
  select_without_fields_ = select();
}

std::string RowSource::key_sql(std::size_t table) const {
  return key_columns_sql(*tables_[table], alias_of(*mapped_, table));
}

std::string RowSource::hash_sql() const {
  return engine().hash_sql(std::array{enclosed(mapped_->subject), collection_->key ? enclosed(mapped_->key) : "0"});
}

bool RowSource::uses(const Column& column) const { return has_word(select_, column.name); }

std::string RowSource::format() const {
  std::string out = header();
  for (const agreement::Field& field : collection_->fields) {
    if (std::ranges::count(fields_, field.name) > 0)
      out += fmt::format("{} {};", to_string(field.type), static_cast<int>(field.on_erasure));
  }
  return out;
}

std::vector<std::string> RowSource::unfilled_fields() const {
  std::vector<std::string> out;
  for (const agreement::Field& field : collection_->fields) {
    if (!field.is_file() && std::ranges::count(fields_, field.name) == 0 &&
        std::ranges::count(mapped_->fields, field.name, &std::pair<std::string, std::string>::first) == 0)
      out.push_back(field.name);
  }
  return out;
}

std::string RowSource::basis(bool with_storage) const {
  std::string out = fmt::format("{}{} {} {} {}", select_, format(), timezone_, mapped_->is_people, mapped_->id_prefix);
  if (mapped_->after_erasure == AfterErasure::handed_over) out += " handed over";
  if (is_intermediate(*mapped_, *tables_.front())) out += " with ids";
  for (const FileMapping& file : mapped_->files) out += file.definition + (copies(file) ? file.copy_to : "");
  for (const Table* const table : tables_) {
    if (with_storage) out += table->storage;
    for (const Column& column : table->columns) {
      if (uses(column)) out += fmt::format(" {} {} {}", column.number, column.name, column.type);
    }
  }
  return out;
}

Selection RowSource::by_rows(std::size_t table, std::span<const std::string> ids) const {
  return select_by_key(*tables_[table], alias_of(*mapped_, table), ids);
}

bool RowSource::are_too_many(std::span<const std::string> ids) const {
  std::size_t bytes = 0;
  for (const std::string& id : ids) bytes += id.size() + 8;
  return mapped_->engine == Engine::mysql && ids.size() > 1 && bytes > kListBytesMax;
}

Selection RowSource::by_subjects(std::span<const std::string> ids) const {
  std::vector<std::string> own;
  for (const std::string& id : ids) {
    if (id.starts_with(mapped_->id_prefix)) own.push_back(id.substr(mapped_->id_prefix.size()));
  }
  return engine().select_by_id(enclosed(mapped_->subject), has_integer_subject_, own);
}

void RowSource::restrict_to_after(std::optional<std::string> id, Selection& selection) const {
  std::vector<Cell> cells;
  if (!id || !split_copy_line(*id, cells) || cells.size() != tables_.front()->key.size()) return;
  selection.where += " AND " + engine().is_after_sql(*tables_.front(), cells, selection.parameters);
}

Selection RowSource::in_key_order(std::optional<std::string> id, std::size_t count) const {
  Selection out;
  restrict_to_after(std::move(id), out);
  out.where += fmt::format(" ORDER BY {} {}", key_order_sql(*tables_.front()), engine().first_rows_sql(count));
  return out;
}

std::vector<Selection> RowSource::all_rows(const FailingRows& failing) const {
  std::vector<Selection> out(1);
  if (!failing.empty())
    out.front().where = fmt::format("{} NOT IN ({})", hash_sql(), fmt::join(std::views::keys(failing), ", "));
  for (const auto& [hash, why] : failing) out.push_back({fmt::format("{} = {}", hash_sql(), hash), {}, why});
  return out;
}

std::string RowSource::link_to(std::size_t table, std::string_view id) const {
  return fmt::format("\n{} {} {}", tag(), table, id);
}

void RowSource::name_row(SourceRow& row, std::span<Cell> cells) const {
  row.subject.clear();
  if (!cells.front().text.empty()) row.subject.append(mapped_->id_prefix).append(cells.front().text);
  row.key = collection_->key ? cells.back().text : "";
  row.cells = cells;
  if (!is_polled()) return;
  append_to_row_id(row.id, true, row.subject);
  if (collection_->key) append_to_row_id(row.id, false, row.key);
}

Result<void> RowSource::read(Connection& source, const Selection& selection,
                             const std::function<Result<void>(SourceRow&)>& take) const {
  constexpr std::size_t kPageRows = 4096;
  if (selection.where != "true" || is_polled() || !engine().needs_short_reads())
    return read_at_once(source, selection, take);
  std::optional<std::string> last;
  for (std::size_t count = kPageRows; count >= kPageRows;) {
    Selection page = in_key_order(last, kPageRows);
    page.failure = selection.failure;
    count = 0;
    HF_CHECK(read_at_once(source, page, [&](SourceRow& row) { return ++count, last = row.id, take(row); }));
  }
  return {};
}

Result<void> RowSource::read_at_once(Connection& source, const Selection& selection,
                                     const std::function<Result<void>(SourceRow&)>& take) const {
  SourceRow row;
  row.failure = selection.failure;
  const std::string& select = row.failure.empty() ? select_ : select_without_fields_;
  const std::string sql = (select + selection.where).insert(std::string_view("SELECT ").size(), checksum_sql_);
  auto read = source.stream(sql, selection.parameters, [&](std::span<Cell> cells) -> Result<void> {
    row.checksum = cells.first(checksum_sql_.empty() ? 0 : 2);
    cells = cells.subspan(row.checksum.size());
    const bool passes = is_true(cells[0].text), is_kept = is_true(cells[1].text);
    row.is_live = is_kept && passes;
    row.is_filtered = is_kept && !passes;
    row.is_anonymised = is_true(cells[2].text);
    row.files = cells.subspan(3, mapped_->files.size());
    row.file_names = cells.subspan(3 + row.files.size(), row.files.size());
    cells = cells.subspan(3 + 2 * row.files.size());
    row.joined.clear();
    row.id = take_row_id(cells, is_polled() ? 0 : tables_.front()->key.size());
    for (std::size_t i = 1; i < tables_.size() && !is_polled(); ++i)
      row.joined.push_back(link_to(i, take_row_id(cells, tables_[i]->key.size())));
    row.distinctive = cells.first(distinctive_.size());
    row.names = cells.subspan(distinctive_.size(), names_.size());
    name_row(row, cells.subspan(distinctive_.size() + names_.size()));
    return is_polled() && row.subject.empty() ? Result<void>() : take(row);
  });
  return read ? read : std::unexpected(about_mapping(std::move(read).error()));
}

Result<void> RowSource::read_ids(Connection& source, const Selection& selection,
                                 const std::function<void(const std::string&)>& take) const {
  return source.stream(
      fmt::format("SELECT {} FROM {} WHERE {}", key_sql(0),
                  selection.parameters.empty() ? tables_.front()->name + " t" : from_, selection.where),
      selection.parameters,
      [&](std::span<Cell> cells) { return take(take_row_id(cells, cells.size())), Result<void>(); });
}

Result<void> RowSource::read_keys(Connection& source, const Selection& selection, bool with_subject,
                                  const std::function<void(std::string id, std::string_view subject)>& take) const {
  const std::string sql =
      fmt::format("SELECT {}, {} FROM {} WHERE {}", key_sql(0), with_subject ? enclosed(mapped_->subject) : "NULL",
                  with_subject ? from_ : tables_.front()->name + " t", selection.where);
  return source.stream(sql, selection.parameters, [&](std::span<Cell> cells) {
    const std::string_view subject = cells.back().text;
    take(take_row_id(cells, cells.size() - 1), subject);
    return Result<void>();
  });
}

/// Only PostgreSQL's catalogue lists partitions. The role may read only the partitioned table, so the partition's
/// constraint selects the rows.
Result<void> RowSource::read_partition_ids(Connection& source, std::size_t table, const std::string& partition,
                                           const std::function<void(const std::string&)>& take) const {
  HF_TRY(const auto found, source.query("SELECT pg_get_partition_constraintdef($1)", {partition}));
  const std::string constraint = found.at(0)[0].value_or("true");
  if (table == 0) return read_ids(source, {constraint}, take);
  const std::string keys = fmt::format("SELECT {} FROM {} {} WHERE {}", key_sql(table), tables_[table]->name,
                                       alias_of(*mapped_, table), constraint);
  HF_TRY(const auto any, source.query(keys + " LIMIT 1"));
  return read_ids(source, {fmt::format("$1 AND ({}) IN ({})", key_sql(table), keys), {any.empty() ? "f" : "t"}}, take);
}

Result<void> RowSource::find_failing(Connection& source, FailingRows& out, std::int64_t first,
                                     std::int64_t last) const {
  const std::string range = fmt::format("{} BETWEEN {} AND {}", hash_sql(), first, last);
  Result<void> outcome = read(source, {range}, [](SourceRow&) { return Result<void>(); });
  if (!is_bad_value(outcome) || out.size() >= kFailingRowsMax) return outcome;
  if (first == last) {
    out[first] = outcome.error().what;
    return {};
  }
  HF_TRY(const auto bounds,
         source.query(fmt::format("SELECT min({0}), max({0}) FROM {1} WHERE {2}", hash_sql(), from_, range)));
  const std::int64_t low = to_number(bounds.at(0)[0]), high = to_number(bounds.at(0)[1]);
  const std::int64_t middle = std::midpoint(low, high);
  HF_CHECK(find_failing(source, out, low, middle));
  return middle < high ? find_failing(source, out, middle + 1, high) : Result<void>();
}

RowSource::Fate RowSource::resolve_references(SourceRow& row,
                                              const std::function<bool(const std::string&)>& has_records) const {
  Fate out = Fate::stored;
  for (const auto& [cell, on_erasure] : converter_.references()) {
    if (row.cells[cell].text.empty() || has_records(std::string(row.cells[cell].text))) continue;
    row.cells[cell] = {{}, true};
    if (on_erasure == agreement::OnErasure::keep) out = std::max(out, Fate::frozen);
    if (on_erasure == agreement::OnErasure::remove) out = Fate::removed;
  }
  return out;
}

Result<std::vector<Error>> RowSource::convert_leniently(SourceRow& row, std::string& line, bool checks_values) {
  std::vector<Error> omitted;
  while (true) {
    Result<void> converted = convert(row, line);
    if (converted && checks_values) {
      const auto parser = ingest::RowReader::csv(
          *collection_, [](ingest::IncomingRow&&) {},
          [&](std::uint64_t, const Error& error) { converted = std::unexpected<Error>(error); },
          ingest::NoValue::left_out, ingest::QuotedEmpty::value);
      HF_CHECK(parser->feed(header() + "-" + line));
      HF_CHECK(parser->finish());
    }
    if (converted) return omitted;
    // The cell of a reference must stay, because an erasure finds the record by it.
    const std::vector<std::string> names = converter_.fields();
    const auto field = std::ranges::find(collection_->fields, converted.error().where, &agreement::Field::name);
    const auto cell = static_cast<std::size_t>(std::ranges::find(names, converted.error().where) - names.begin());
    if (field == collection_->fields.end() || field->is_reference() || cell == names.size() || row.cells[cell].is_null)
      return std::unexpected<Error>(converted.error());
    row.cells[cell] = {{}, true};
    omitted.push_back(converted.error());
  }
}

Result<void> RowSource::convert(SourceRow& row, std::string& line) {
  line.clear();
  if (!row.failure.empty() && mapped_->engine == Engine::mysql)
    return fail(Code::invalid, "cli.mysql.value", "", std::string(row.failure));
  if (!row.failure.empty()) return fail(Code::invalid, "cli.postgres.value", "", std::string(row.failure));
  row.cells.front().text = "-";
  std::vector<Error> faults = converter_.append(row.cells, line);
  if (!faults.empty()) return std::unexpected(about_mapping(std::move(faults.front())));
  line.erase(0, 1);
  return {};
}

}  // namespace holdfast::mirror
