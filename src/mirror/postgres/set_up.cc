#include "mirror/postgres/set_up.h"

#include <cstdlib>
#include <map>
#include <sstream>

#include "base/plain.h"

namespace holdfast::mirror {

Result<void> store_slot_settings(Connection& source) {
  if (source.engine() != Engine::postgres) return {};
  constexpr const char* kStatements = R"(
    SELECT 'ALTER SYSTEM SET wal_level = logical' WHERE 'logical' IS DISTINCT FROM (
      SELECT setting FROM pg_file_settings WHERE name = 'wal_level' ORDER BY seqno DESC LIMIT 1)
    UNION ALL SELECT 'ALTER SYSTEM SET max_slot_wal_keep_size = ''10GB''' FROM pg_settings
      WHERE name = 'max_slot_wal_keep_size' AND source = 'default')";
  HF_TRY(const auto is_superuser, source.query("SHOW is_superuser"));
  if (is_superuser.at(0).at(0) != "on") return {};
  HF_TRY(const auto statements, source.query(kStatements));
  for (const auto& row : statements) HF_CHECK(source.postgres().run_script(row[0].value_or("")));
  if (!statements.empty()) HF_CHECK(source.query("SELECT pg_reload_conf()"));
  return {};
}

void add_psql_command(Error& error, const Mapping& mapping, const std::string& psql) {
  if (mapping.engine() != Engine::postgres) return;
  const auto given = importer::postgres::parse_url(mapping.source).value_or(importer::postgres::Parameters());
  std::map<std::string, std::string> url(given.begin(), given.end());
  if (const char* const database = std::getenv("PGDATABASE")) url.emplace("dbname", database);
  const std::string command = url["dbname"].empty() ? psql : psql + " -d " + shell_word(url["dbname"]);
  if (error.slug == "cli.postgres.login" && !url["user"].empty()) {
    const std::string role = importer::postgres::quote_identifier(url["user"]);
    error.what += "\nIf the role is missing, create it and enter that password: " + command + " -c " +
                  shell_word("CREATE ROLE " + role + " LOGIN REPLICATION") + " -c " + shell_word("\\password " + role) +
                  "\n";
  }
  if (error.slug != "mirror.prerequisites") return;
  std::string options;
  std::istringstream lines(error.what);
  for (std::string line; std::getline(lines, line);) {
    // Each is an option of its own, because psql runs one option in one transaction, which ALTER SYSTEM refuses.
    if (line.starts_with("ALTER ") || line.starts_with("CREATE ") || line.starts_with("GRANT ") ||
        line.starts_with("SELECT "))
      options += " -c " + shell_word(line.substr(0, line.rfind(';')));
  }
  if (!options.empty()) error.what += "To apply it: " + command + options + "\n";
  if (options.find("ALTER SYSTEM") != std::string::npos)
    error.what += "To restart a workload: sudo systemctl restart holdfast-workload@NAME\n";
}

}  // namespace holdfast::mirror
