#include "workload/client/released_mapping.h"

#include <fmt/format.h>
#include <strings.h>

#include "base/address.h"
#include "importer/mysql/statement.h"
#include "importer/sql/connection.h"
#include "mirror/erasure/erase_hook.h"
#include "mirror/source/mapped_sql.h"
#include "workload/client/confined_mirror.h"
#include "workload/databases/databases.h"

namespace holdfast::workload {
namespace {

std::string source_container(const sealed::WorkloadSpec& spec, const importer::sql::Address& source) {
  using Engine = Database::Engine;
  const std::string& host = source.host;
  const std::vector<std::string> servers =
      server_containers(spec, source.engine == importer::sql::Engine::mysql ? Engine::mysql : Engine::postgres);
  if (is_loopback(host)) return servers.size() == 1 ? servers.front() : "";
  for (const sealed::ContainerSpec& each : spec.containers) {
    if (answers_to(each, host)) return each.name;
  }
  return "";
}

std::string reading_statement(const mirror::CollectionMapping& mapped) {
  std::string out = "SELECT " + mirror::enclosed(mapped.subject);
  const auto add = [&out](const std::string& sql) { out += sql.empty() ? "" : ", " + mirror::enclosed(sql); };
  add(mapped.key);
  for (const auto& [field, sql] : mapped.fields) add(sql);
  for (const mirror::FileMapping& file : mapped.files) add(file.sql);
  out += fmt::format(" FROM {} t", mapped.table);
  for (const mirror::Join& join : mapped.joins) {
    out += fmt::format(" LEFT JOIN {} {} ON {}", join.table, mirror::quote_identifier(join.alias),
                       mirror::enclosed(join.on));
  }
  return fmt::format("{} WHERE {} AND {}", out, mirror::enclosed(mapped.where), mirror::is_kept_sql(mapped));
}

}  // namespace

std::optional<ReleasedMapping> find_released_mapping(const sealed::WorkloadSpec& spec) {
  for (const sealed::ContainerSpec& each : spec.containers) {
    const auto file = each.files.find(sealed::kMirrorMappingPath);
    if (file == each.files.end()) continue;
    Result<mirror::Mapping> mapping = mirror::parse_mapping_without_zone(file->second.data, sealed::kMirrorMappingPath);
    if (!mapping) continue;
    const auto source = importer::sql::parse_address(mapping->source).value_or(importer::sql::Address());
    std::map<std::string, std::string> environment = each.environment;
    ReleasedMapping out{*std::move(mapping), source_container(spec, source), ""};
    // libpq takes the first of these that is set (PostgreSQL manual, "Parameter Key Words").
    for (const std::string& name : {source.database, environment["PGDATABASE"], source.user, environment["PGUSER"]}) {
      if (out.database.empty()) out.database = name;
    }
    // A name that comes from a secret is unknown here.
    if (out.database.find("${") == std::string::npos) return out;
  }
  return std::nullopt;
}

SchemaCheck schema_check_of(const sealed::WorkloadSpec& spec) {
  const std::optional<ReleasedMapping> released = find_released_mapping(spec);
  if (!released) return {};
  SchemaCheck out{released->container, released->database, {}};
  for (const mirror::CollectionMapping& mapped : released->mapping.collections) {
    out.statements.emplace_back("the collection " + mapped.name, reading_statement(mapped));
    std::size_t number = 0;
    for (const std::string& sql : mirror::numbered_statements(mapped)) {
      ++number;
      // A procedure's call cannot be prepared.
      if (::strncasecmp(sql.c_str(), "call ", 5) != 0)
        out.statements.emplace_back(fmt::format("statement {} of {}", number, mapped.name), sql);
    }
  }
  // MySQL infers no types, so a statement fits with any text for $1.
  if (importer::mysql::is_url(released->mapping.source)) {
    for (auto& [name, sql] : out.statements) sql = importer::mysql::bind_parameters(sql, std::array{std::string("0")});
  }
  return out;
}

}  // namespace holdfast::workload
