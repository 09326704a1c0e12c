#include "workload/databases/databases.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "workload/databases/mysql_commands.h"
#include "workload/databases/postgres.h"

namespace holdfast::workload {
namespace {

using Variables = std::map<std::string, std::string>;
using Words = std::initializer_list<std::string_view>;

bool contains_any(std::string_view text, Words parts) {
  return std::ranges::any_of(parts, [text](std::string_view part) { return text.find(part) != text.npos; });
}

bool is_within(const std::string& path, const std::string& folder) { return (path + "/").starts_with(folder + "/"); }

/// The writable volume that has the path.
std::string volume_at(const sealed::ContainerSpec& container, const std::string& path) {
  std::string out;
  for (const auto& [target, name] : container.volumes) {
    if (is_within(path, target)) out = container.read_only.contains(target) ? "" : name;
  }
  return out;
}

/// A service for backups or setup often has the server's image, but another command.
bool is_server_command(const std::vector<std::string>& command, Words programs) {
  if (command.size() > 1 && contains_any(command[0], {"entrypoint"}) && command[1].starts_with('-')) return true;
  std::istringstream words(fmt::format("{}", fmt::join(command, " ")));
  for (std::string word, before; words >> word; before = word) {
    const bool is_program = before.empty() || before == "exec" || before == "-c" || before == "&&" ||
                            contains_any(before, {"entrypoint"}) || before == command[0];
    if (is_program && std::ranges::count(programs, word.substr(word.rfind('/') + 1)) > 0) return true;
  }
  return false;
}

bool starts_server(const sealed::ContainerSpec& container, Words programs) {
  return !container.is_task() && (container.command.empty() || is_server_command(container.command, programs));
}

/// True if the container's settings give `host` as a server to connect to.
bool connects_to(const sealed::ContainerSpec& container, const std::string& host) {
  std::istringstream words(fmt::format("{}", fmt::join(container.command, " ")));
  for (std::string word, before; words >> word; before = word) {
    if ((word == host && (before == "-h" || before == "--host")) || word == "--host=" + host) return true;
  }
  return std::ranges::any_of(container.environment, [&host](const auto& each) {
    return (each.second == host && contains_any(each.first, {"HOST", "SERVER"})) ||
           contains_any(each.second, {"@" + host + "/", "@" + host + ":"});
  });
}

/// Stock images also read NAME from the file in NAME_FILE.
std::string stock_setting(Variables& variables, Words prefixes, const std::string& name) {
  for (const std::string_view prefix : prefixes) {
    const std::string variable = std::string(prefix) + name;
    if (!variables[variable].empty()) return "$" + variable;
    if (!variables[variable + "_FILE"].empty()) return fmt::format("$(cat ${}_FILE)", variable);
  }
  return "";
}

std::optional<Database> find_postgres(const sealed::WorkloadSpec& spec, const sealed::ContainerSpec& container,
                                      const std::string& image, Variables& variables) {
  const auto setting = [&variables](const char* name) { return stock_setting(variables, {"POSTGRES_"}, name); };
  Database out{Database::Engine::postgres,
               Database::Evidence::mount,
               container.name,
               "",
               setting("USER"),
               setting("PASSWORD"),
               setting("DB")};
  for (const sealed::VolumeSpec& each : spec.volumes) {
    if (each.container != container.name || !is_postgres(each)) continue;
    out.evidence = Database::Evidence::declared;
    out.volume = each.name;
    return out;
  }
  std::string stock_volume;
  for (const auto& [path, name] : container.volumes) {
    if (stock_volume.empty() && is_within(path, "/var/lib/postgresql")) stock_volume = volume_at(container, path);
  }
  const std::string data = variables["PGDATA"];
  out.volume = volume_at(container, data.starts_with('/') ? data : "/var/lib/postgresql/data");
  // An env_file can give PGDATA to every service, and an app's image can bring a PostgreSQL without the stock
  // variables.
  const bool has_server =
      variables.contains("PG_MAJOR") || contains_any(image, {"postg", "pg", "timescale"}) || !stock_volume.empty();
  if (!out.volume.empty() && has_server && starts_server(container, {"postgres"}))
    out.evidence = Database::Evidence::command;
  if (out.volume.empty() || (!has_server && data.empty())) out.volume = stock_volume;
  if (out.volume.empty()) return {};
  return out;
}

std::optional<Database> find_mysql(const sealed::WorkloadSpec& spec, const sealed::ContainerSpec& container,
                                   Variables& variables) {
  const auto declared = std::ranges::find_if(spec.volumes, [&container](const sealed::VolumeSpec& each) {
    return each.container == container.name && is_mysql(each);
  });
  const bool is_declared = declared != spec.volumes.end();
  if (!is_declared && !container.volumes.contains("/var/lib/mysql")) return {};
  const auto setting = [&variables](const char* name) {
    return stock_setting(variables, {"MARIADB_", "MYSQL_"}, name);
  };
  const bool has_root =
      setting("RANDOM_ROOT_PASSWORD").empty() &&
      !(setting("ROOT_PASSWORD") + setting("ALLOW_EMPTY_PASSWORD") + setting("ALLOW_EMPTY_ROOT_PASSWORD")).empty();
  return Database{Database::Engine::mysql,
                  is_declared                                        ? Database::Evidence::declared
                  : starts_server(container, {"mysqld", "mariadbd"}) ? Database::Evidence::command
                                                                     : Database::Evidence::mount,
                  container.name,
                  is_declared ? declared->name : volume_at(container, "/var/lib/mysql"),
                  has_root ? "root" : setting("USER"),
                  setting(has_root ? "ROOT_PASSWORD" : "PASSWORD"),
                  setting("DATABASE")};
}

/// A backup tool's image is often built on the server's, and so inherits its variables and its volume.
bool is_client(const Database& found, const std::vector<Database>& all, const sealed::WorkloadSpec& spec,
               const ImageHints& image) {
  const auto container_of = [&spec](const Database& each) -> const sealed::ContainerSpec& {
    return *std::ranges::find(spec.containers, each.container, &sealed::ContainerSpec::name);
  };
  const sealed::ContainerSpec& own = container_of(found);
  if (found.evidence == Database::Evidence::declared ||
      is_server_command(own.command.empty() ? image.command : own.command, {"postgres", "mysqld", "mariadbd"}))
    return false;
  // An image that is built on the server's inherits its variables and its volume, but runs another program. A start
  // script can hide a server, whose data somebody would have given a volume.
  if (image.has_only_own_volumes && !image.command.empty()) return true;
  // Without its image, the workload file's 'volumes' say which container is the server.
  const auto is_declared = [&found](const Database& other) {
    return other.engine == found.engine && other.evidence == Database::Evidence::declared;
  };
  if (image.command.empty() && own.command.empty() && std::ranges::any_of(all, is_declared) &&
      std::ranges::any_of(spec.volumes, [&found](const sealed::VolumeSpec& each) {
        return each.name == found.volume && each.method != sealed::VolumeSpec::Method::command;
      }))
    return true;
  if (contains_any(own.name + " " + image.name, {"backup", "dump", "backrest"})) return true;
  // If a server has its own name as a host too, that comes from an env_file that all services share.
  return std::ranges::any_of(all, [&](const Database& other) {
    return other.engine == found.engine && connects_to(own, other.container) &&
           !connects_to(container_of(other), other.container);
  });
}

}  // namespace

std::vector<Database> find_databases(const sealed::WorkloadSpec& spec,
                                     const std::map<std::string, ImageHints>& images) {
  std::vector<Database> out;
  for (const sealed::ContainerSpec& each : spec.containers) {
    if (each.runs_once) continue;
    const ImageHints image = images.contains(each.name) ? images.at(each.name) : ImageHints();
    Variables variables = each.environment;
    variables.insert(image.environment.begin(), image.environment.end());
    for (const auto& found : {find_postgres(spec, each, image.name, variables), find_mysql(spec, each, variables)}) {
      if (found) out.push_back(*found);
    }
  }
  std::erase_if(out, [&, all = out](const Database& each) {
    return is_client(each, all, spec, images.contains(each.container) ? images.at(each.container) : ImageHints());
  });
  return out;
}

std::vector<std::string> server_containers(const sealed::WorkloadSpec& spec, Database::Engine engine) {
  std::vector<std::string> out;
  for (const Database& each : find_databases(spec)) {
    if (each.engine == engine &&
        !std::ranges::find(spec.containers, each.container, &sealed::ContainerSpec::name)->is_task())
      out.push_back(each.container);
  }
  return out;
}

}  // namespace holdfast::workload
