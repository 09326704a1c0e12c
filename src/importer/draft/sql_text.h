// Names and values as each engine's SQL writes them.
#pragma once

#include <string>
#include <string_view>

#include "importer/draft/source.h"

namespace holdfast::importer::draft {

std::string sql_identifier(Engine engine, std::string_view name);
std::string sql_name(const SourceTable& table);
/// As in "t.email".
std::string sql_column(const SourceTable& table, std::size_t column, std::string_view alias = "t");
/// The same for a field, which gets a text as the app means it.
std::string sql_value(const SourceTable& table, std::size_t column, std::string_view alias = "t");
/// The column's value as a text. MySQL gives bytes as hexadecimal digits, and compares the text byte for byte.
std::string sql_column_text(const SourceTable& table, std::size_t column, std::string_view alias = "t");
/// The same, so that PostgreSQL too compares it byte for byte.
std::string sql_exact_text(const SourceTable& table, std::size_t column);
std::string sql_literal(Engine engine, std::string_view text);
/// The column, or its text if it cannot be compared with a literal.
std::string sql_comparable(const SourceTable& table, std::size_t column, std::string_view alias = "t");
std::string sql_equals(const SourceTable& table, const ColumnValue& wanted, std::string_view alias = "t");
/// The operator that matches a regular expression.
std::string_view sql_matches(const SourceTable& table);

}  // namespace holdfast::importer::draft
