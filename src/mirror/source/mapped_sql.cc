#include "mirror/source/mapped_sql.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <ranges>

#include "base/plain.h"

namespace holdfast::mirror {

/// The line feed ends a comment.
std::string enclosed(std::string_view sql) { return fmt::format("({}\n)", sql); }

std::string text_sql(const CollectionMapping& mapped, std::string_view sql) {
  return as_text(mapped.engine, enclosed(sql));
}

bool is_column(std::string_view sql, const Column& column) {
  if (sql.starts_with("t.")) sql.remove_prefix(2);
  return sql == column.name || sql == quote_identifier(column.name) || sql == "`" + column.name + "`";
}

bool has_word(std::string_view sql, std::string_view word) {
  const auto is_letter = [sql](std::size_t at) {
    return at < sql.size() && (std::isalnum(static_cast<unsigned char>(sql[at])) != 0 || sql[at] == '_');
  };
  for (std::size_t at = 0; at + word.size() <= sql.size(); ++at) {
    if (!is_letter(at - 1) && (word.ends_with('(') || !is_letter(at + word.size())) &&
        ::strncasecmp(&sql[at], word.data(), word.size()) == 0)
      return true;
  }
  return false;
}

std::string joins_sql(const Catalogue& catalogue, const CollectionMapping& mapped) {
  std::string out;
  for (const Join& join : mapped.joins) {
    out += fmt::format(" LEFT JOIN {} {} ON {}", catalogue.at(join.table).name, quote_identifier(join.alias),
                       enclosed(join.on));
  }
  return out;
}

Result<std::string> from_sql(const Catalogue& catalogue, const CollectionMapping& mapped) {
  for (const std::string& name : mapped.tables()) {
    if (catalogue.at(name).oid == 0)
      return fail(Code::invalid, "mirror.mapping", "",
                  "the database has no table " + to_plain(name) + "; correct the mapping");
  }
  return catalogue.at(mapped.table).name + " t" + joins_sql(catalogue, mapped);
}

std::string is_kept_sql(const CollectionMapping& mapped) {
  return fmt::format("({} OR {}) IS NOT TRUE", enclosed(mapped.deleted_when),
                     mapped.is_people ? enclosed(mapped.anonymised_when) : "false");
}

std::string is_attributed_sql(const CollectionMapping& mapped) {
  return fmt::format("({} IS TRUE AND {} IS NOT TRUE)", enclosed(mapped.where), enclosed(mapped.anonymised_when));
}

std::string is_orphan_sql(const Catalogue& catalogue, const CollectionMapping& mapped) {
  const std::vector<std::string> tables = mapped.tables();
  std::string dangling = "false";
  for (std::size_t joined = 1; joined < tables.size(); ++joined) {
    std::string on = mapped.joins[joined - 1].on;
    std::erase(on, '"');
    std::erase(on, '`');
    dangling += " OR true";
    for (std::size_t table = 0; table <= joined; ++table) {
      for (const Column& column : catalogue.at(tables[table]).columns) {
        if (!has_word(on, (table == 0 ? "t" : mapped.joins[table - 1].alias) + "." + column.name)) continue;
        dangling += fmt::format(" AND {}.{} IS {}NULL", alias_of(mapped, table), quote_identifier(column.name),
                                table == joined ? "" : "NOT ");
      }
    }
  }
  return fmt::format("{} IS NULL AND {} IS NOT TRUE AND ({})", enclosed(mapped.subject),
                     enclosed(mapped.anonymised_when), dangling);
}

std::string alias_of(const CollectionMapping& mapped, std::size_t table) {
  return table == 0 ? "t" : quote_identifier(mapped.joins[table - 1].alias);
}

std::string key_columns_sql(const Table& table, std::string_view alias) {
  std::string out;
  for (const Column& column : table.key)
    out += fmt::format("{}{}.{}", out.empty() ? "" : ", ", alias, quote_identifier(column.name));
  return out;
}

std::string key_order_sql(const Table& table) {
  std::map<std::uint32_t, std::string> columns;
  for (const Column& column : table.key) columns[column.key_position] = "t." + quote_identifier(column.name);
  return fmt::format("{}", fmt::join(std::views::values(columns), ", "));
}

std::string add_parameter(Parameters& parameters, std::string_view value) {
  parameters.emplace_back(value);
  return fmt::format("${}", parameters.size());
}

FieldExpressions fields_sql(const Mapping& mapping, const Catalogue& catalogue, const CollectionMapping& mapped,
                            const agreement::Collection& collection) {
  const bool has_prefixes =
      std::ranges::any_of(mapping.people(), [](const auto& each) { return !each.id_prefix.empty(); });
  FieldExpressions out;
  for (const agreement::Field& field : collection.fields) {
    const auto named = std::ranges::find(mapped.fields, field.name, &std::pair<std::string, std::string>::first);
    if (named != mapped.fields.end()) {
      if (!named->second.empty()) out.emplace_back(&field, named->second);
    } else if (!field.is_file() && !(field.is_reference() && has_prefixes) &&
               std::ranges::count(catalogue.at(mapped.table).columns, field.name, &Column::name) > 0) {
      out.emplace_back(&field, "t." + quote_identifier(field.name));
    }
  }
  return out;
}

/// Apps often give a deleted account a placeholder, which is not the person's.
std::string location_sql(const CollectionMapping& mapped, const FileMapping& file) {
  return fmt::format("CASE WHEN {} AND {} THEN nullif({}, {}) END", is_attributed_sql(mapped), is_kept_sql(mapped),
                     text_sql(mapped, file.sql), file.is_prefix ? "NULL" : "''");
}

static std::string own_text_sql(const CollectionMapping& mapped, const std::string& sql) {
  return fmt::format("CASE WHEN {} AND {} THEN {} END", is_attributed_sql(mapped), is_kept_sql(mapped),
                     text_sql(mapped, sql));
}

bool has_distinctive_category(const agreement::Field& field) {
  const auto categories = {"user.contact.email", "user.contact.phone_number", "user.government_id"};
  return is_text(field.type) &&
         std::ranges::any_of(categories, [&](const char* category) { return field.category.starts_with(category); });
}

std::vector<std::string> distinctive_sql(const CollectionMapping& mapped, const FieldExpressions& fields) {
  std::vector<std::string> out;
  for (const auto& [field, sql] : fields) {
    if (has_distinctive_category(*field)) out.push_back(sql);
  }
  out = mapped.distinctive.value_or(out);
  for (std::string& sql : out) sql = own_text_sql(mapped, sql);
  return out;
}

/// A collection with several rows for a person can have other people's names, as in an address book.
std::vector<NameSql> names_sql(const CollectionMapping& mapped, const FieldExpressions& fields) {
  std::vector<NameSql> out;
  std::string first, last;
  for (const auto& [field, sql] : fields) {
    if (!is_text(field->type)) continue;
    const bool is_user_name = field->category == "user.account.username";
    if (is_user_name || (field->category == "user.name" && mapped.key.empty()))
      out.push_back({own_text_sql(mapped, sql), is_user_name && mapped.key.empty()});
    if (field->category == "user.name.first" && first.empty()) first = sql;
    if (field->category == "user.name.last" && last.empty()) last = sql;
  }
  if (!first.empty() && !last.empty() && mapped.key.empty())
    out.push_back({own_text_sql(mapped, text_sql(mapped, first) + " || ' ' || " + text_sql(mapped, last))});
  return out;
}

}  // namespace holdfast::mirror
