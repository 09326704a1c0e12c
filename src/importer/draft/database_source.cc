#include "importer/draft/database_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <optional>
#include <span>
#include <utility>

#include "base/plain.h"
#include "disclosure/unicode.h"
#include "disclosure/value.h"
#include "importer/draft/administrators.h"
#include "importer/draft/catalogues.h"
#include "importer/draft/categories.h"
#include "importer/draft/key_values.h"
#include "importer/draft/links.h"
#include "importer/draft/nouns.h"
#include "importer/draft/people.h"
#include "importer/draft/revisions.h"
#include "importer/draft/sql_text.h"
#include "importer/draft/uploads.h"
#include "importer/postgres/source.h"

namespace holdfast::importer::draft {
namespace {

constexpr std::size_t kTableRowsSampled = 200, kCharactersSampled = 200;

/// A value that MySQL cannot convert to UTF-8 gives a warning, which does not matter in a sample.
Result<std::vector<Row>> select(sql::Connection& connection, const std::string& query) {
  return connection.engine() == Engine::mysql ? connection.mysql().query_leniently(query) : connection.query(query);
}

/// The first characters of the column's text, which compare byte for byte.
std::string start_of(const SourceTable& table, std::size_t column) {
  return fmt::format("left({}, {})", sql_exact_text(table, column), kCharactersSampled);
}

bool fits_decimal(std::string value) {
  if (value.find('.') != std::string::npos) value.resize(value.find_last_not_of('0') + 1);
  if (value.ends_with('.')) value.pop_back();
  return disclosure::Decimal::parse(value).has_value();
}

void fit_type_to_sample(SourceColumn& column) {
  const auto any = [&column](const auto& test) {
    return std::ranges::any_of(column.sample, [&](const std::string& value) { return !value.empty() && test(value); });
  };
  const auto keep_as_text = [&column](std::string_view why) {
    column.type = FieldType::text;
    column.needs_zone = false;
    column.type_doubt = fmt::format("it stays text, because {}", why);
  };
  // The snapshot writes intervals as in ISO 8601, in which an M before the T means months.
  const auto is_calendar_span = [](const std::string& value) {
    return value.find_first_of("YM") < value.find('T') || value.find('-') != std::string::npos;
  };
  const auto is_off_calendar = [](const std::string& value) {
    return value.ends_with("infinity") || value.ends_with("BC");
  };
  const auto has_zero_part = [](const std::string& value) {
    return value.starts_with("0000-") || value.substr(0, value.find(' ')).find("-00") != std::string::npos;
  };
  const auto exceeds_integer = [](const std::string& value) {
    std::int64_t number = 0;
    return std::from_chars(value.data(), value.data() + value.size(), number).ec == std::errc::result_out_of_range;
  };
  const bool is_on_calendar = column.type == FieldType::date || column.type == FieldType::time;
  // The mirror reads MySQL's zero dates as null.
  for (std::string& value : column.sample) {
    if (is_on_calendar && value.starts_with("0000-00-00")) value.clear();
  }
  if (is_on_calendar && any(has_zero_part)) keep_as_text("some dates have a zero for their year, month or day");
  if (column.type == FieldType::integer && any(exceeds_integer))
    keep_as_text("some values do not fit a signed 64-bit integer");
  // MySQL's boolean is a tinyint(1), which holds other numbers too.
  if (column.type == FieldType::boolean && column.sql_type == "integer" &&
      any([](const std::string& value) { return !is_listed(value, "0 1"); }))
    column.type = FieldType::integer;
  if (column.sql_type == "numeric" && any([](const std::string& value) { return !fits_decimal(value); }))
    keep_as_text("some values do not fit the 18 digits of a decimal");
  if (column.type == FieldType::duration && any(is_calendar_span))
    keep_as_text("some intervals are negative or have months");
  if (is_on_calendar && any(is_off_calendar)) keep_as_text("some values are infinity or BC");
  if (column.type == FieldType::float_ &&
      any([](const std::string& value) { return value == "NaN" || value.ends_with("Infinity"); }))
    keep_as_text("some values are NaN or infinite");
  if (column.type == FieldType::text_list &&
      any([](const std::string& value) { return value.starts_with("{{") || value.find("NULL") != std::string::npos; }))
    column.type = FieldType::json;
  // As a time, a date of birth could move to the day before.
  const auto category = category_by_name(column.name, column.type, false);
  const auto is_midnight = [](const std::string& value) { return value.ends_with(" 00:00:00"); };
  if (column.needs_zone && category && category->name == "user.demographic.date_of_birth" && any(is_midnight) &&
      !any(std::not_fn(is_midnight))) {
    column.type = FieldType::date;
    column.needs_zone = false;
    column.type_reason += ", always midnight";
  }
}

/// Chooses between text and bytes, or leaves the column out if the import could not read its objects.
Result<void> sample_large_objects(sql::Connection& connection, const SourceTable& table, SourceColumn& column) {
  const std::string name = "t." + postgres::quote_identifier(column.name);
  HF_CHECK(connection.query("SAVEPOINT before_objects"));
  const auto rows =
      connection.query(fmt::format("SELECT {} FROM {} t WHERE {} IS NOT NULL LIMIT {}",
                                   postgres::large_object_sql(name), sql_name(table), name, kTableRowsSampled));
  if (!rows && rows.error().code != Code::refused) return std::unexpected<Error>(rows.error());
  if (!rows) {
    column.unusable = "this role may not read its large objects";
    HF_CHECK(connection.query("ROLLBACK TO before_objects"));
    return {};
  }
  bool has_objects = rows->empty();
  for (const Row& row : *rows) {
    const std::optional<Bytes> content = from_hex(text_at(row, 0));
    if (!content) continue;
    has_objects = true;
    if (!is_utf8(*content) || content->find('\0') != Bytes::npos) column.type = FieldType::bytes;
    if (content->size() > disclosure::kValueBytesMax)
      column.unusable = "its large objects have over 64 KiB, so they need a field of type file";
  }
  if (!has_objects) column.unusable = "its type is oid, but its values name no large objects";
  return {};
}

Result<void> sample_table(sql::Connection& connection, SourceTable& table) {
  std::vector<SourceColumn*> sampled;
  std::vector<std::string> values;
  for (SourceColumn& column : table.columns) {
    const Columns alone{static_cast<std::size_t>(&column - table.columns.data())};
    const bool is_key =
        alone == table.primary_key || std::ranges::count(table.foreign_keys, alone, &ForeignKey::columns) > 0;
    if (column.sql_type == "oid" && column.unusable.empty() && !is_key) {
      HF_CHECK(sample_large_objects(connection, table, column));
      continue;
    }
    if (!column.unusable.empty() || column.type == FieldType::bytes) continue;
    sampled.push_back(&column);
    values.push_back(start_of(table, alone.front()));
  }
  if (sampled.empty()) return {};
  HF_TRY(const std::vector<Row> rows,
         select(connection, fmt::format("SELECT {} FROM {} t LIMIT {}", fmt::join(values, ", "), sql_name(table),
                                        kTableRowsSampled)));
  table.sample_is_whole = rows.size() < kTableRowsSampled;
  for (std::size_t at = 0; at < sampled.size(); ++at) {
    for (const Row& row : rows) sampled[at]->sample.push_back(text_at(row, at));
    fit_type_to_sample(*sampled[at]);
  }
  return {};
}

/// The ids are compared here, because a query that contained sampled values could put them in the database's log.
Result<void> read_person_ids(sql::Connection& connection, SourceTable& table) {
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    SourceColumn& column = table.columns[at];
    if (column.sample.empty() || !is_listed(column.sql_type, "text uuid") || !table.is_unique({at}) ||
        is_secret(category_of(table, at, true).name))
      continue;
    HF_TRY(const std::vector<Row> rows,
           select(connection,
                  fmt::format("SELECT {} FROM {} t LIMIT {}", start_of(table, at), sql_name(table), kSortedIdsMax)));
    for (const Row& row : rows) column.sorted_ids.push_back(text_at(row, 0));
    std::ranges::sort(column.sorted_ids);
  }
  return {};
}

/// A sample has a table's first rows, which usually refer to the lowest ids.
Result<void> read_lowest_ids(sql::Connection& connection, SourceTable& table, std::size_t count) {
  if (table.sample_is_whole || table.primary_key.size() != 1) return {};
  SourceColumn& column = table.columns[table.primary_key.front()];
  if (column.sql_type != "integer" || !column.unusable.empty()) return {};
  HF_TRY(const std::vector<Row> rows,
         select(connection, fmt::format("SELECT {0} FROM {1} t WHERE {0} IS NOT NULL ORDER BY 1 LIMIT {2}",
                                        sql_column(table, table.primary_key.front()), sql_name(table), count)));
  for (const Row& row : rows) column.sorted_numbers.push_back(std::strtoll(text_at(row, 0).c_str(), nullptr, 10));
  column.has_all_numbers = rows.size() < count;
  return {};
}

/// Every kind of find-by rejects a value of only spaces or invisible characters, so all rows are checked.
Result<void> mark_lookup_columns(sql::Connection& connection, SourceTable& table) {
  constexpr std::size_t kSuspectsMax = 100000;
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    SourceColumn& column = table.columns[at];
    constexpr std::string_view kLogins = "email mail emailaddress username login";
    const bool is_login = is_listed(joined(split_words(column.name)), kLogins) ||
                          is_listed(joined(bare_words(table, at)), kLogins) ||
                          (table.is_unique({at}) && category_by_name(column.name, column.type, true));
    if (!is_login || column.sql_type != "text" || !column.unusable.empty()) continue;
    // A value with a visible ASCII character is never blank.
    HF_TRY(
        const std::vector<Row> suspects,
        select(connection, fmt::format("SELECT {} FROM {} t WHERE {} {} '^[^!-~]+$' LIMIT {}", start_of(table, at),
                                       sql_name(table), sql_exact_text(table, at), sql_matches(table), kSuspectsMax)));
    const auto is_blank = [](const Row& row) { return disclosure::trimmed(text_at(row, 0)).empty(); };
    column.suits_lookup = suspects.size() < kSuspectsMax && std::ranges::none_of(suspects, is_blank);
  }
  return {};
}

/// Administrators are few, so a sample would miss them.
Result<void> read_role_values(sql::Connection& connection, SourceTable& table) {
  constexpr std::size_t kRolesMax = 20;
  constexpr const char* kLabelsQuery = R"(
    SELECT enumlabel FROM pg_enum JOIN pg_attribute ON atttypid = enumtypid
    WHERE attrelid = $1::regclass AND attname = $2)";
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    SourceColumn& column = table.columns[at];
    if (!column.unusable.empty() || column.all_values || !needs_role_values(table, at)) continue;
    HF_TRY(
        const std::vector<Row> rows,
        column.sql_type == "enum"
            ? connection.query(kLabelsQuery, {sql_name(table), column.name})
            : select(connection, fmt::format("SELECT DISTINCT {} FROM {} t WHERE {} IS NOT NULL LIMIT {}",
                                             start_of(table, at), sql_name(table), sql_column(table, at), kRolesMax)));
    if (rows.size() >= kRolesMax) continue;
    std::vector<std::string>& values = column.all_values.emplace();
    for (const Row& row : rows) values.push_back(text_at(row, 0));
  }
  return {};
}

/// The start of a list shows only its first file.
Result<void> sample_lists(sql::Connection& connection, SourceTable& table, const KeyValueColumns& columns) {
  constexpr std::size_t kKeysMax = 10, kCharactersMax = 65536;
  std::size_t keys = 0;
  for (SampledKey& key : table.sampled_keys) {
    if (!is_identifier(key.name) || !seems_to_list_files(key) || ++keys > kKeysMax) continue;
    HF_TRY(const std::vector<Row> rows,
           select(connection,
                  fmt::format("SELECT left({}, {}) FROM {} t WHERE {} LIMIT {}", sql_exact_text(table, columns.value),
                              kCharactersMax, sql_name(table), has_key_among(table, {key.name}), kTableRowsSampled)));
    for (const Row& row : rows) key.lists.push_back(text_at(row, 0));
  }
  return {};
}

/// The first rows have only the keys of the first few people.
Result<void> sample_keys(sql::Connection& connection, SourceTable& table) {
  constexpr std::size_t kRowsMax = 1'000'000, kKeysMax = 1000;
  const std::optional<KeyValueColumns> columns = key_value_columns(table);
  if (!columns) return {};
  HF_TRY(
      const std::vector<Row> rows,
      select(connection,
             fmt::format(
                 "SELECT k, count(*), min(v), max(v) FROM (SELECT {} AS k, nullif({}, '') AS v FROM {} t LIMIT {}) s "
                 "GROUP BY k ORDER BY 2 DESC, 1 LIMIT {}",
                 start_of(table, columns->key), start_of(table, columns->value), sql_name(table), kRowsMax, kKeysMax)));
  for (const Row& row : rows) {
    SampledKey& key = table.sampled_keys.emplace_back(
        SampledKey{text_at(row, 0), std::strtoull(text_at(row, 1).c_str(), nullptr, 10)});
    if (row.at(2)) key.values.push_back(text_at(row, 2));
    if (row.at(3) != row.at(2)) key.values.push_back(text_at(row, 3));
  }
  // The first rows can show a secret that is neither the least nor the greatest value.
  const std::vector<std::string>& values = table.columns[columns->value].sample;
  for (std::size_t row = 0; row < values.size(); ++row) {
    const std::string& name = table.columns[columns->key].sample[row];
    const auto known = std::ranges::find(table.sampled_keys, name, &SampledKey::name);
    SampledKey& key = known != table.sampled_keys.end() ? *known : table.sampled_keys.emplace_back(SampledKey{name, 1});
    if (!values[row].empty()) key.values.push_back(values[row]);
  }
  return sample_lists(connection, table, *columns);
}

/// At least three in four revisions must have their parent in the same table.
Result<void> find_revisions(sql::Connection& connection, SourceTable& table) {
  const std::optional<Revisions> columns = revision_columns(table);
  if (!columns) return {};
  HF_TRY(const std::vector<Row> parents,
         select(connection,
                fmt::format("SELECT {0} FROM {1} t LEFT JOIN {1} t1 ON {0} = {2} WHERE {3} LIMIT {4}",
                            sql_column(table, table.primary_key.front(), "t1"), sql_name(table),
                            sql_column(table, columns->parent), is_revision_sql(table, *columns), kTableRowsSampled)));
  const auto found = std::ranges::count_if(parents, [](const Row& row) { return row.front().has_value(); });
  if (found > 0 && 4 * found >= 3 * std::ssize(parents)) table.revisions = columns;
  return {};
}

}  // namespace

Result<Source> read_catalogue(sql::Connection& connection, const std::string& url,
                              const std::vector<std::string>& schemas) {
  Source source;
  source.name = to_plain(connection.database());
  source.url = url;
  HF_CHECK(connection.engine() == Engine::mysql ? read_mysql_tables(connection, source)
                                                : read_postgres_tables(connection.postgres(), schemas, source));
  return source;
}

Result<void> sample_tables(sql::Connection& connection, Source& source,
                           const std::function<void(std::uint64_t done, std::uint64_t total)>& progress) {
  constexpr std::size_t kNumbersMax = 10'000'000;
  std::uint64_t done = 0;
  for (SourceTable& table : source.tables) {
    progress(done++, source.tables.size());
    if (!table.unusable.empty()) continue;
    HF_CHECK(sample_table(connection, table));
    HF_CHECK(sample_keys(connection, table));
    HF_CHECK(find_revisions(connection, table));
    HF_CHECK(read_lowest_ids(connection, table, std::min(kSortedIdsMax, kNumbersMax / source.tables.size())));
    if (!table.is_of_people && person_noun(table_noun(table.name)) == PersonNoun::none && !describes_persons(table))
      continue;
    HF_CHECK(read_person_ids(connection, table));
    HF_CHECK(mark_lookup_columns(connection, table));
    HF_CHECK(read_role_values(connection, table));
  }
  return {};
}

}  // namespace holdfast::importer::draft
