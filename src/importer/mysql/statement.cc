#include "importer/mysql/statement.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <vector>

#include "base/ascii.h"

namespace holdfast::importer::mysql {
namespace {

using Tokens = std::vector<std::string_view>;

bool is_in_name(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == '$' ||
         (c & 0x80) != 0;
}

std::size_t end_of_quoted(std::string_view sql, std::size_t at) {
  const char quote = sql[at];
  for (++at; at < sql.size(); ++at) {
    const bool is_quote = sql[at] == quote;
    if (is_quote && !sql.substr(at + 1).starts_with(quote)) return at + 1;
    if (is_quote || (sql[at] == '\\' && quote == '\'')) ++at;
  }
  return sql.size();
}

/// Returns `at` if no comment or space begins there (MySQL Reference Manual, "Comments").
std::size_t end_of_gap(std::string_view sql, std::size_t at) {
  const std::string_view rest = sql.substr(at);
  const auto is_space = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  if (is_space(rest.front())) return at + 1;
  if (rest.starts_with('#') || (rest.starts_with("--") && (rest.size() == 2 || is_space(rest[2]))))
    return std::min(sql.find('\n', at), sql.size());
  if (!rest.starts_with("/*")) return at;
  const std::size_t end = sql.find("*/", at + 2);
  return end == std::string_view::npos ? sql.size() : end + 2;
}

/// Words, quoted texts and single signs. They point into `sql`.
Tokens tokens_of(std::string_view sql) {
  Tokens out;
  for (std::size_t at = 0, end = 0; at < sql.size(); at = end) {
    end = end_of_gap(sql, at);
    if (end > at) continue;
    if (sql[at] == '\'' || sql[at] == '"' || sql[at] == '`') end = end_of_quoted(sql, at);
    while (is_in_name(sql[at]) && end < sql.size() && is_in_name(sql[end])) ++end;
    end = std::max(end, at + 1);
    out.push_back(sql.substr(at, end - at));
  }
  return out;
}

bool is_one_of(std::string_view token, std::string_view words) {
  return words.find(" " + ascii_lower(token) + " ") != std::string_view::npos;
}

constexpr std::string_view kBeforeCondition = " where and or xor not on when having ( ";
constexpr std::string_view kAfterCondition =
    " and or xor then ) , ; limit order group having union where set join left right inner cross ";

/// The first token of the column, call or parenthesis before `sign`, if a condition begins with it.
std::optional<std::size_t> start_of_operand(const Tokens& tokens, std::size_t sign) {
  const auto is_name = [&](std::size_t at) {
    const char first = tokens[at].front();
    return (is_in_name(first) || first == '"' || first == '`') && !is_one_of(tokens[at], kBeforeCondition);
  };
  std::size_t at = sign;
  if (at > 0 && tokens[at - 1] == ")") {
    for (int depth = 0; at > 0 && (at == sign || depth > 0);) {
      --at;
      depth += static_cast<int>(tokens[at] == ")") - static_cast<int>(tokens[at] == "(");
    }
  }
  if (at > 0 && is_name(at - 1)) --at;
  while (at > 1 && tokens[at - 1] == "." && is_name(at - 2)) at -= 2;
  if (at == sign || at == 0 || !is_one_of(tokens[at - 1], kBeforeCondition)) return std::nullopt;
  const std::span<const std::string_view> operand = std::span(tokens).subspan(at, sign - at);
  return std::ranges::count(operand, "$1") > 0 ? std::nullopt : std::optional(at);
}

std::unexpected<Error> refusal(const std::string& why) { return fail(Code::invalid, "cli.mysql.query", "", why); }

}  // namespace

std::string quote_literal(std::string_view text) {
  std::string out = "'";
  for (const char c : text) {
    if (c == '\\' || c == '\'' || c == '\0') out += '\\';
    out += c == '\0' ? '0' : c;
  }
  return out + '\'';
}

std::string bind_parameters(std::string_view sql, std::span<const std::string> parameters) {
  if (parameters.empty()) return std::string(sql);
  std::string out;
  const char* copied = sql.begin();
  for (const std::string_view token : tokens_of(sql)) {
    std::size_t number = 0;
    if (token.front() != '$' || std::from_chars(token.begin() + 1, token.end(), number).ptr != token.end()) continue;
    if (number == 0 || number > parameters.size()) continue;
    out.append(copied, token.begin()).append(quote_literal(parameters[number - 1]));
    copied = token.end();
  }
  return out.append(copied, sql.end());
}

bool is_integer(std::string_view text) {
  constexpr std::size_t kDigitsMax = 20;
  if (text == "0") return true;
  if (text.starts_with('-')) text.remove_prefix(1);
  return !text.empty() && text.size() <= kDigitsMax && text.front() != '0' &&
         text.find_first_not_of("0123456789") == std::string_view::npos;
}

Result<std::string> with_exact_id(std::string_view sql, std::string_view id, std::string_view collation) {
  // MySQL compares a text with a number as floats, which have this many digits.
  constexpr std::size_t kExactDigitsMax = 15;
  const Tokens tokens = tokens_of(sql);
  // Others can commit (MySQL Reference Manual, "Statements That Cause an Implicit Commit"), and so can a procedure.
  if (tokens.empty() || !is_one_of(tokens.front(), " delete update insert replace with select "))
    return refusal("a rollback may not undo this statement; use DELETE, UPDATE or INSERT");
  if (std::ranges::count(tokens, "$1") == 0)
    return refusal("the statement would affect everybody; use $1 for the person's id, without quotes");
  std::string out;
  const char* copied = sql.begin();
  for (std::size_t at = 1; at < tokens.size(); ++at) {
    if (tokens[at] != "$1") continue;
    const std::string_view next = at + 1 < tokens.size() ? tokens[at + 1] : ";";
    const auto start =
        tokens[at - 1] == "=" && is_one_of(next, kAfterCondition) ? start_of_operand(tokens, at - 1) : std::nullopt;
    // A cast has the session's collation, which is binary.
    if (start && tokens[*start].begin() >= copied) {
      const std::string_view operand(tokens[*start].begin(), tokens[at - 2].end());
      out.append(copied, operand.begin()).append(fmt::format("({0} = $1 AND CAST({0} AS CHAR) = $1)", operand));
    } else if (id.size() > kExactDigitsMax && is_integer(id) && tokens[at - 1] != "|" && next != "|") {
      return refusal("the id has too many digits for this use of $1; compare it as in COLUMN = $1");
    } else {
      // On MariaDB 11.8, a column's collation takes precedence over that of a bare cast.
      out.append(copied, tokens[at].begin()).append(fmt::format("CAST($1 AS CHAR) COLLATE {}", collation));
    }
    copied = tokens[at].end();
  }
  return out.append(copied, sql.end());
}

}  // namespace holdfast::importer::mysql
