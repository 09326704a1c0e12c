// pg_dump begins each statement on a new line. It writes keywords in upper case, and names in lower case or in quotes.
#include <fmt/format.h>

#include <algorithm>

#include "workload/load/postgres_dump.h"

namespace holdfast::workload {
namespace {

bool starts_with_any(ByteView line, std::initializer_list<std::string_view> starts) {
  return std::ranges::any_of(starts, [line](std::string_view each) { return line.starts_with(each); });
}

bool is_name_byte(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return std::isalnum(byte) != 0 || c == '_' || byte >= 0x80;
}

std::vector<std::string_view> sql_words(ByteView line) {
  std::vector<std::string_view> out;
  char quote = 0;
  for (std::size_t start = 0, i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == '"' || c == '\'') {
      quote = c;
    } else if (c == ' ' || c == ',' || c == ';' || c == '\n') {
      if (i > start) out.push_back(line.substr(start, i - start));
      start = i + 1;
    }
  }
  return out;
}

std::string unquoted_name(std::string_view word) {
  if (!starts_with_any(word, {"\"", "'"})) return std::string(word);
  std::string out;
  for (std::size_t i = 1; i + 1 < word.size(); i += word[i] == word.front() ? 2U : 1U) out += word[i];
  return out;
}

/// The names that follow the first `keyword`.
std::vector<std::string_view> names_after(const std::vector<std::string_view>& words, std::string_view keyword) {
  auto first = std::ranges::find(words, keyword);
  if (first != words.end()) ++first;
  return {first, std::find_if(first, words.end(), [](auto each) { return each[0] >= 'A' && each[0] <= 'Z'; })};
}

}  // namespace

std::string postgres_literal(std::string_view text) {
  std::string out = "E'";
  for (const char c : text) out += is_name_byte(c) ? std::string(1, c) : fmt::format("\\x{:02x}", int{c});
  return out + "'";
}

void PostgresScript::note_comment(ByteView line) {
  if (line.starts_with("-- Name: ")) is_before_objects_ = false;
  if (!starts_with_any(line, {"-- PostgreSQL database dump", "-- PostgreSQL database cluster dump"})) return;
  open_dumps_ += line.find(" complete") == ByteView::npos ? 1 : -1;
  is_before_objects_ = line == "-- PostgreSQL database dump\n";
}

void PostgresScript::note_statement(ByteView line, const Words& words) {
  const auto note_roles = [&](std::string_view keyword) {
    for (const std::string_view each : names_after(words, keyword)) found_.used_roles.insert(unquoted_name(each));
  };
  const bool sets_owner = line.starts_with("ALTER ") && std::ranges::count(words, "OWNER") > 0;
  if (sets_owner || line.starts_with("CREATE POLICY ")) note_roles("TO");
  if (starts_with_any(line, {"GRANT ", "REVOKE ", "ALTER DEFAULT PRIVILEGES "})) {
    for (const char* keyword : {"TO", "FROM", "ROLE"}) note_roles(keyword);
  }
  if (line.starts_with("SET SESSION AUTHORIZATION ")) note_roles("AUTHORIZATION");
  if (line.starts_with("CREATE USER MAPPING ")) note_roles("FOR");
  if (line.starts_with("ALTER ROLE ")) note_roles("ROLE");
  if (line.starts_with("CREATE ROLE ") && words.size() > 2) found_.created_roles.insert(unquoted_name(words[2]));
  found_.has_owners |= sets_owner || line.starts_with("SET SESSION AUTHORIZATION ");
  found_.has_tables |= starts_with_any(line, {"CREATE TABLE ", "CREATE UNLOGGED TABLE "});
  found_.has_rows |= starts_with_any(line, {"COPY ", "INSERT "});
  found_.creates_public_schema |= starts_with_any(line, {"CREATE SCHEMA public;", "CREATE SCHEMA \"public\";"});
  found_.creates_publication |= line.starts_with("CREATE PUBLICATION ");
}

/// \restrict would forbid the commands that adapt() adds, and an older psql lacks it.
Result<void> PostgresScript::add_psql_command(ByteView line) {
  if (starts_with_any(line, {"\\restrict", "\\unrestrict"})) return sink_("\n");
  if (line.starts_with("\\encoding ")) return sink_(keeps_databases_ ? line : "\n");
  if (!line.starts_with("\\connect ") || !line.ends_with('\n')) return cut_input("this dump");
  std::string name = unquoted_name(sql_words(line).back());
  if (name.starts_with("dbname=")) name = unquoted_name(name.substr(name.find('=') + 1));
  found_.databases.insert(std::move(name));
  return sink_(keeps_databases_ ? line : "\n");
}

bool PostgresScript::is_unwanted(ByteView line, const Words& words) const {
  // --clean removes objects that a new database does not have.
  if (starts_with_any(line, {"DROP ", "UPDATE pg_catalog.pg_database "})) return true;
  if (is_before_objects_ && starts_with_any(line, {"ALTER ", "CREATE OR REPLACE VIEW ", "SELECT pg_catalog.lo_unlink"}))
    return true;
  // The first is unknown before PostgreSQL 17, and the second names a folder of the former machine.
  if (starts_with_any(line, {"SET transaction_timeout ", "SET default_tablespace "})) return true;
  if (words.size() < 4 || words[1] != "DATABASE") return false;
  if (!keeps_databases_) return words[0] == "CREATE" || words[3] == "OWNER";
  return words[0] == "CREATE" && (unquoted_name(words[2]) == "postgres" || unquoted_name(words[2]) == "template1");
}

std::string PostgresScript::adapt(ByteView line, const Words& words) const {
  std::string out(line);
  if (words.size() < 3) return out;
  const auto offset_of = [line](std::string_view word) { return static_cast<std::size_t>(word.data() - line.data()); };
  // A role that the image has created keeps its password, which the app has among its secrets.
  const bool creates_role = line.starts_with("CREATE ROLE ");
  if (creates_role || (line.starts_with("ALTER ROLE ") && words.size() > 3 && words[3] == "WITH")) {
    out = fmt::format("\\if :is_new_role \\\\ {} \\endif\n", line.substr(0, line.size() - 1));
    if (!creates_role) return out;
    return fmt::format("SELECT to_regrole({}) IS NULL AS is_new_role \\gset {}", postgres_literal(words[2]), out);
  }
  // Since PostgreSQL 16, the former server's superuser cannot be the grantor.
  if (const auto by = std::ranges::find(words, "GRANTED"); words[0] == "GRANT" && by != words.end())
    return out.substr(0, offset_of(*by)) + ";\n";
  const Words names = names_after(words, "DATABASE");
  if (names.empty()) return out;
  if (!keeps_databases_) return out.replace(offset_of(names[0]), names[0].size(), ":\"DBNAME\"");
  return words[0] == "CREATE" ? fmt::format("DROP DATABASE IF EXISTS {} (FORCE); {}", names[0], line) : out;
}

/// pg_dump doubles a quote inside quotes, and never escapes it with a backslash.
void PostgresScript::follow_quotes(ByteView text) {
  for (std::size_t i = 0; i < text.size();) {
    if (!closing_quote_.empty()) {
      i = text.find(closing_quote_, i);
      if (i == ByteView::npos) return;
      i += std::exchange(closing_quote_, {}).size();
      continue;
    }
    const char c = text[i];
    if (c == '-' && text.substr(i).starts_with("--")) return;
    if (c != ' ' && c != '\n') has_semicolon_ = c == ';';
    if (c == '\'' || c == '"') closing_quote_ = c;
    if (c == '$' && (i == 0 || !is_name_byte(text[i - 1]))) {
      std::size_t end = i + 1;
      while (end < text.size() && is_name_byte(text[end])) ++end;
      if (text.substr(end).starts_with('$')) closing_quote_ = text.substr(i, end + 1 - i);
    }
    i += std::max<std::size_t>(1, closing_quote_.size());
  }
}

Result<void> PostgresScript::add(DumpLine line) {
  const ByteView text = line.text;
  if (place_ == Place::rows) {
    if (line.is_start && text == "\\.\n") place_ = Place::between;
    return sink_(text);
  }
  std::string adapted;
  if (place_ == Place::between) {
    if (!line.is_start || text.find_first_not_of(" \n") == ByteView::npos) return sink_(text);
    if (text.starts_with('\\')) return add_psql_command(text);
    if (text.starts_with("--")) {
      note_comment(text);
      return sink_(text);
    }
    const Words words = text.starts_with("INSERT ") ? Words() : sql_words(text);
    is_copy_ = text.starts_with("COPY ");
    place_ = is_unwanted(text, words) ? Place::skipped_statement : Place::statement;
    if (place_ == Place::statement) note_statement(text, words);
    adapted = adapt(text, words);
  }
  HF_CHECK(sink_(place_ == Place::skipped_statement ? ByteView("\n") : adapted.empty() ? text : ByteView(adapted)));
  follow_quotes(text);
  if (has_semicolon_ && text.ends_with('\n')) place_ = is_copy_ ? Place::rows : Place::between;
  return {};
}

bool is_postgres_script(ByteView start) { return start.find("\n-- PostgreSQL database ") != ByteView::npos; }

Result<PostgresDump> copy_postgres_script(InputFile& in, bool keeps_databases, const ByteSink& sink) {
  PostgresDump out;
  PostgresScript script(keeps_databases, out, sink);
  HF_CHECK(for_each_dump_line(in, [&script](DumpLine line) { return script.add(line); }));
  if (!script.is_complete()) return cut_input("this dump lacks its last lines, so it");
  return out;
}

}  // namespace holdfast::workload
