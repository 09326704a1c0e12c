#include "workload/client/released_mapping.h"

#include <fmt/format.h>
#include <strings.h>

#include <algorithm>

#include "importer/postgres/url.h"
#include "mirror/source/mapped_sql.h"
#include "workload/client/confined_mirror.h"
#include "workload/databases/databases.h"

namespace holdfast::cli {
namespace {

std::string source_container(const sealed::WorkloadSpec& spec, const std::string& host) {
  const std::vector<std::string> servers = workload::postgres_containers(spec);
  if (host == "localhost" || host == "::1" || host.starts_with("127."))
    return servers.size() == 1 ? servers.front() : "";
  const auto is_it = [&host](const std::string& name) { return sealed::dns_name(name) == sealed::dns_name(host); };
  for (const sealed::ContainerSpec& each : spec.containers) {
    if (is_it(each.name) || is_it(each.hostname) || std::ranges::any_of(each.network.aliases, is_it)) return each.name;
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
    const auto file = each.files.find(kConfinedMappingPath);
    if (file == each.files.end()) continue;
    Result<mirror::Mapping> mapping = mirror::parse_mapping_without_zone(file->second.data, kConfinedMappingPath);
    if (!mapping) continue;
    const auto parameters = importer::postgres::parse_url(mapping->source).value_or(importer::postgres::Parameters());
    std::map<std::string, std::string> source(parameters.begin(), parameters.end()), environment = each.environment;
    ReleasedMapping out{*std::move(mapping), source_container(spec, source["host"]), ""};
    // libpq takes the first of these that is set (PostgreSQL manual, "Parameter Key Words").
    for (const std::string& name :
         {source["dbname"], environment["PGDATABASE"], source["user"], environment["PGUSER"]}) {
      if (out.database.empty()) out.database = name;
    }
    // A name that comes from a secret is unknown here.
    if (out.database.find("${") == std::string::npos) return out;
  }
  return std::nullopt;
}

workload::SchemaCheck schema_check_of(const sealed::WorkloadSpec& spec) {
  const std::optional<ReleasedMapping> released = find_released_mapping(spec);
  if (!released) return {};
  workload::SchemaCheck out{released->container, released->database, {}};
  for (const mirror::CollectionMapping& mapped : released->mapping.collections) {
    out.statements.emplace_back("the collection " + mapped.name, reading_statement(mapped));
    std::size_t number = 0;
    for (const auto* const statements : {&mapped.erase.before, &mapped.erase.statements, &mapped.clean_up}) {
      for (const std::string& sql : *statements) {
        ++number;
        // A procedure's call cannot be prepared.
        if (::strncasecmp(sql.c_str(), "call ", 5) != 0)
          out.statements.emplace_back(fmt::format("statement {} of {}", number, mapped.name), sql);
      }
    }
  }
  return out;
}

}  // namespace holdfast::cli
