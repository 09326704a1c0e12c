#include "importer/draft/corrections.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>

#include "agreement/taxonomy.h"
#include "base/ascii.h"
#include "base/near.h"
#include "importer/draft/uploads.h"
#include "importer/table/column_names.h"

namespace holdfast::importer::draft {
namespace {

struct Named {
  SourceTable* table;
  std::optional<std::size_t> column;
};
enum class Wanted : std::uint8_t { table, column, either };

Result<Named> find_named(Source& source, const std::string& given, Wanted wanted, std::string_view option) {
  std::vector<Named> exact, near;
  std::vector<std::string> known;
  const std::string name = folded(given);
  for (SourceTable& table : source.tables) {
    const auto look = [&](const std::string& suffix, std::optional<std::size_t> column) {
      known.push_back(table.label + suffix);
      if (known.back() == given) exact.push_back({&table, column});
      const auto is_it = [&](const std::string& start) { return folded(start + suffix) == name; };
      if (is_it(table.label) || is_it(table.name) || is_it(table.path) || is_it(table.schema + "." + table.name)) {
        near.push_back({&table, column});
      }
    };
    if (wanted != Wanted::column) look("", std::nullopt);
    for (std::size_t i = 0; wanted != Wanted::table && i < table.columns.size(); ++i)
      look("." + table.columns[i].name, i);
  }
  if (exact.size() == 1) return exact.front();
  if (near.size() == 1) return near.front();
  const std::string where = fmt::format("{} {}", option, given);
  if (!near.empty()) {
    return fail(Code::invalid, "cli.draft.name", where,
                "several tables have this name; prefix it with the schema or folder");
  }
  const std::vector<std::string_view> views(known.begin(), known.end());
  const std::string_view what = wanted == Wanted::table    ? "table"
                                : wanted == Wanted::column ? "TABLE.COLUMN"
                                                           : "table or TABLE.COLUMN";
  return fail(Code::invalid, "cli.draft.name", where,
              fmt::format("there is no such {}{}", what, did_you_mean(given, views)));
}

Result<void> mark_people(Source& source, const std::string& given) {
  const auto [name, column] = split_pair(given);
  HF_TRY(const Named named, find_named(source, name, Wanted::table, "--people"));
  named.table->is_of_people = true;
  if (given.find('=') == std::string::npos) return {};
  HF_TRY(const Named id, find_named(source, named.table->label + "." + column, Wanted::column, "--people"));
  if (!named.table->primary_key.empty()) named.table->unique_keys.push_back(named.table->primary_key);
  named.table->primary_key = {id.column.value_or(0)};
  return {};
}

Result<void> mark_owner(Source& source, const std::string& given) {
  // A column's own name can contain an equals sign.
  const std::size_t equals = find_named(source, given, Wanted::column, "--owner") ? std::string::npos : given.find('=');
  HF_TRY(const Named named, find_named(source, given.substr(0, equals), Wanted::column, "--owner"));
  named.table->owner_column = named.column;
  if (equals == std::string::npos) return {};
  HF_TRY(const Named target, find_named(source, given.substr(equals + 1), Wanted::column, "--owner"));
  const ForeignKey key{.columns = {named.column.value_or(0)},
                       .target = static_cast<std::size_t>(target.table - source.tables.data()),
                       .target_columns = {target.column.value_or(0)},
                       .declared = false,
                       .is_given = true};
  const auto refuse = [&](const std::string& why) {
    return fail(Code::invalid, "cli.draft.people", "--owner " + given, why);
  };
  if (source.is_database() && !target.table->is_unique(key.target_columns))
    return refuse("a row could have several owners; name a primary key or a unique column after the '='");
  std::vector<ForeignKey>& keys = named.table->foreign_keys;
  const auto known = std::ranges::find(keys, key.columns, &ForeignKey::columns);
  if (known == keys.end()) {
    keys.push_back(key);
  } else if (known->target != key.target || known->target_columns != key.target_columns) {
    return refuse("this column has a foreign key to another column; omit the '=' and what follows it");
  }
  return {};
}

Result<void> set_fate(Source& source, const std::string& given) {
  constexpr std::array<std::string_view, 5> kWords{"", "delete", "detach", "keep", "unrelated"};
  const std::size_t equals = given.rfind('=');
  const auto* const word = std::ranges::find(kWords.begin() + 1, kWords.end(), given.substr(equals + 1));
  if (equals == std::string::npos || word == kWords.end())
    return fail(Code::invalid, "cli.draft.answer", "--erase " + given,
                "expected TABLE=delete, detach, keep or unrelated");
  const auto fate = static_cast<Fate>(word - kWords.begin());
  HF_TRY(const Named named, find_named(source, given.substr(0, equals), Wanted::either, "--erase"));
  if (named.column) {
    named.table->columns[*named.column].fate = fate;
    return {};
  }

  named.table->is_readable = named.table->is_readable || named.table->unusable.empty();
  named.table->fate = fate;
  if (fate == Fate::unrelated) named.table->unusable = "it is declared unrelated";
  return {};
}

std::string ambiguous_charset(const SourceColumn& column) {
  const std::string name = column.collation.substr(0, column.collation.find('_'));
  const bool is_plain = name.starts_with("utf") || is_listed(name, "ucs2 ascii binary");
  return is_plain || column.sql_type != "text" || column.bytes != SourceColumn::Bytes::plain ? "" : name;
}

Result<void> set_encoding(Source& source, const std::string& given) {
  const bool is_utf8 = is_listed(ascii_lower(given), "utf-8 utf8 utf8mb4");
  for (SourceTable& table : source.tables) {
    for (SourceColumn& column : table.columns) {
      const std::string own = ambiguous_charset(column);
      if (own.empty()) continue;
      if (!is_utf8 && ascii_lower(given) != "declared" && ascii_lower(given) != own) {
        return fail(Code::invalid, "cli.draft.answer", "--encoding " + given,
                    fmt::format("expected utf-8, or {} as {}.{} declares, or 'declared' for each column's own", own,
                                table.label, column.name));
      }
      column.bytes = is_utf8 ? SourceColumn::Bytes::as_utf8 : SourceColumn::Bytes::as_declared;
    }
  }
  return {};
}

Result<void> set_category(Source& source, const std::string& given) {
  const std::size_t equals = given.rfind('=');
  const std::string category = equals == std::string::npos ? "" : given.substr(equals + 1);
  const agreement::Taxonomy known(agreement::fideslang_categories());
  if (!known.has(category)) {
    return fail(Code::invalid, "cli.draft.category", "--category " + given,
                fmt::format("expected TABLE.COLUMN=CATEGORY, with a category that 'holdfast agreement terms' lists{}",
                            did_you_mean(category, known.keys())));
  }
  HF_TRY(const Named named, find_named(source, given.substr(0, equals), Wanted::column, "--category"));
  named.table->columns[named.column.value_or(0)].category = category;
  return {};
}

}  // namespace

std::vector<std::string> ambiguous_texts(const Source& source) {
  std::vector<std::string> out;
  for (const SourceTable& table : source.tables) {
    for (std::size_t at = 0; at < table.columns.size() && table.unusable.empty(); ++at) {
      if (!ambiguous_charset(table.columns[at]).empty()) out.push_back(table.label_of(at));
    }
  }
  return out;
}

Result<void> apply_corrections(Source& source, const Corrections& corrections) {
  for (const std::string& given : corrections.fates) HF_CHECK(set_fate(source, given));
  if (!corrections.encoding.empty()) HF_CHECK(set_encoding(source, corrections.encoding));
  for (const std::string& given : corrections.people) HF_CHECK(mark_people(source, given));
  for (const std::string& given : corrections.categories) HF_CHECK(set_category(source, given));
  for (const std::string& given : corrections.owners) HF_CHECK(mark_owner(source, given));
  for (const std::string& given : corrections.excluded) {
    HF_TRY(const Named named, find_named(source, given, Wanted::either, "--exclude"));
    (named.column ? named.table->columns[*named.column].unusable : named.table->unusable) = "--exclude names it";
  }
  return {};
}

Result<void> add_upload_folders(Source& source, const std::vector<std::string>& folders) {
  for (const std::string& given : folders) {
    auto [name, folder] = split_pair(given);
    while (folder.ends_with('/')) folder.pop_back();
    HF_TRY(const Named named, find_named(source, name, Wanted::column, "--files"));
    const std::vector<UploadColumn> uploads = upload_columns(*named.table);
    const auto upload = std::ranges::find(uploads, named.column.value_or(0), &UploadColumn::column);
    if (!folder.starts_with('/') || upload == uploads.end() || !upload->key.empty()) {
      return fail(Code::invalid, "cli.draft.answer", "--files " + given,
                  "expected TABLE.COLUMN=/FOLDER, for a column that seems to name uploads; map others under 'files' in "
                  "the mapping");
    }
    if (!is_decided(*named.table, *upload))
      named.table->seen_uploads.push_back({folder, upload->path, false, {upload->column}, {}});
  }
  return {};
}

}  // namespace holdfast::importer::draft
