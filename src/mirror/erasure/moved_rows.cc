#include "mirror/erasure/moved_rows.h"

#include <fmt/format.h>

#include "mirror/source/content.h"
#include "mirror/source/file_list.h"

namespace holdfast::mirror {
namespace {

/// Without an agreement, the table's texts stand for the fields.
agreement::Collection collection_or_texts(const LiveRows& live, const CollectionMapping& mapped) {
  if (const auto index = live.plan ? live.plan->find_collection(mapped.name) : std::nullopt)
    return live.plan->collections[*index];
  agreement::Collection out;
  for (const Column& column : live.catalogue.at(mapped.table).columns) {
    if (has_word(mapped.subject + " " + mapped.key, column.name)) continue;
    const bool is_text = column.is_text() || column.type.starts_with("json");
    out.fields.push_back({column.name, is_text ? agreement::FieldType::text : agreement::FieldType::integer, "user"});
  }
  return out;
}

std::string key_text_sql(const CollectionMapping& mapped) {
  return text_sql(mapped, mapped.key.empty() ? "''" : mapped.key);
}

Selection select_former(const LiveRows& live, const RowIds& rows) {
  const CollectionMapping& mapped = *rows.mapped;
  if (!rows.is_polled) return select_by_key(live.catalogue.at(mapped.table), "t", rows.ids);
  ValueList subjects{text_sql(mapped, mapped.subject), {}}, keys{key_text_sql(mapped), {}};
  std::vector<Cell> cells;
  for (std::string id : rows.ids) {
    if (!split_copy_line(id, cells) || cells.empty()) continue;
    subjects.values.emplace_back(cells[0].text);
    keys.values.emplace_back(cells.size() > 1 ? cells[1].text : "");
  }
  return has_own_key(mapped) ? select_among(mapped.engine, {keys}) : select_among(mapped.engine, {subjects, keys});
}

Result<void> add_moved_rows(const LiveRows& live, const std::string& subject, const CollectionMapping& mapped,
                            Selection selection, MovedRows& out) {
  const agreement::Collection collection = collection_or_texts(live, mapped);
  HF_TRY(const std::string from, from_sql(live.catalogue, mapped));
  if (!subject.empty()) {
    selection.where += fmt::format(" AND ({} = {}) IS NOT TRUE", text_sql(mapped, mapped.subject),
                                   add_parameter(selection.parameters, subject));
  }
  std::string head = fmt::format("{} IS TRUE, {}", enclosed(mapped.anonymised_when), key_text_sql(mapped)), fields;
  for (const FileMapping& file : mapped.files)
    head += fmt::format(", TRIM(TRAILING '/' FROM {})", text_sql(mapped, file.sql));
  std::vector<FieldValue> values;
  for (const auto& [field, sql] : fields_sql(live.mapping, live.catalogue, mapped, collection)) {
    values.push_back({field, {}});
    fields += ", " + enclosed(sql);
  }
  std::int64_t count = 0;
  const auto read = [&](bool with_fields) {
    count = 0;
    const std::string sql =
        fmt::format("SELECT {}{} FROM {} WHERE {}", head, with_fields ? fields : "", from, selection.where);
    return live.database.stream(sql, selection.parameters, [&](std::span<Cell> cells) {
      auto cell = cells.begin() + 2;
      for (const FileMapping& file : mapped.files) {
        const Cell& named = *cell++;
        if (named.is_null) continue;
        for (const std::string& path : locations_in(file, named.text)) out.files[file.store][path] = &mapped;
      }
      for (auto value = values.begin(); cell != cells.end(); ++cell, ++value)
        value->text = cell->is_null ? "" : cell->text;
      if (!is_true(cells[0].text) && (!with_fields || has_content(mapped, cells[1].text, values))) ++count;
      return Result<void>();
    });
  };
  Result<void> outcome = read(true);
  // A field need not work outside `where`. Such rows cannot be shown to be blank.
  if (is_bad_value(outcome) && !live.database.is_in_transaction()) outcome = read(false);
  if (count > 0) out.counts[&mapped] += count;
  return outcome;
}

}  // namespace

const CollectionMapping* MovedRows::holder_of(const std::string& store, const std::string& path) const {
  const auto named = files.find(store);
  if (named == files.end()) return nullptr;
  std::vector<std::string> locations = folders_of(path);
  locations.push_back(path);
  for (const std::string& location : locations) {
    if (const auto found = named->second.find(location); found != named->second.end()) return found->second;
  }
  return nullptr;
}

Result<MovedRows> read_moved_rows(const LiveRows& live, const std::string& subject, std::span<const RowIds> former) {
  MovedRows out;
  for (const RowIds& rows : in_parts(former)) {
    if (!is_under_hold(live.plan, *rows.mapped))
      HF_CHECK(add_moved_rows(live, subject, *rows.mapped, select_former(live, rows), out));
  }
  return out;
}

Result<std::vector<const CollectionMapping*>> find_moved_parts(const LiveRows& live, const std::string& subject,
                                                               std::span<const RowIds> former) {
  MovedRows parts;
  const std::vector<RowIds> parted = in_parts(former);
  for (const CollectionMapping& mapped : live.mapping.collections) {
    if (mapped.after_erasure != AfterErasure::removed || is_under_hold(live.plan, mapped)) continue;
    for (const Join& join : mapped.joins) {
      const Table& parent = live.catalogue.at(join.table);
      for (const RowIds& rows : parted) {
        if (!rows.is_polled && live.catalogue.at(rows.mapped->table).oid == parent.oid)
          HF_CHECK(add_moved_rows(live, subject, mapped, select_by_key(parent, join.alias, rows.ids), parts));
      }
    }
  }
  std::vector<const CollectionMapping*> out;
  out.reserve(parts.counts.size());
  for (const auto& [mapped, count] : parts.counts) out.push_back(mapped);
  return out;
}

}  // namespace holdfast::mirror
